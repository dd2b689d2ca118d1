import Basics
import CustomResources
import Kinds
import Objects
import Rewinding

/// Names the objects of the past, also those whose definition has been deleted since.
final class PastKinds {
    private let past: Past
    /// By the definition's name.
    private var lost: [String: ResourceKind] = [:]

    init(_ past: Past) { self.past = past }

    /// Nil if the key named no object at that revision.
    func name(of key: Bytes, at revision: Int64) async throws(APIError) -> ObjectName? {
        if let known = ObjectName(key: key) { return known }
        let parts: [String] = key.split(separator: UInt8(ascii: "/")).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard parts.count >= 4, parts[0] == "registry",
            let kind: ResourceKind = try await kind("\(parts[2]).\(parts[1])", at: revision)
        else { return nil }
        let name = ObjectName(kind, namespace: parts[3], name: parts[parts.count - 1])
        return name.key == key ? name : nil
    }

    /// The stored version of a definition that existed at the revision.
    func kind(_ definition: String, at revision: Int64) async throws(APIError) -> ResourceKind? {
        if let known: ResourceKind = lost[definition] { return known }
        let name = ObjectName(.customResourceDefinition, namespace: "", name: definition)
        guard let object: Object = try await past.object(name, at: revision) else { return nil }
        lost[definition] = ResourceKind.unregistered(object).first { $0.custom?.isStorage == true }
        return lost[definition]
    }
}
