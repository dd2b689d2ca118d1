import Basics
public import Documents
public import Keyspace
import Kinds
public import Objects
import Synchronization

/// One revision of an object: its stored bytes and the fields that indexes need.
///
/// The whole document is decoded on first use, shared by all readers, and released when idle.
/// Identity is equality.
public final class CachedObject: Sendable, Hashable {
    private struct Decoded: Sendable {
        var json: JSON?
        var wasUsed: Bool = false
    }

    private struct Fields: Sendable {
        var uid: String = ""
        var nodeName: String = ""
        var labels: JSON?
        var ownerUIDs: [String] = []
        var controllerUID: String?
    }

    public let kind: ResourceKind
    public let keyValue: KeyValue
    public let namespace: String
    public let name: String
    /// False for anything else that an etcd client wrote under the kind's prefix.
    public let isValid: Bool
    private let fields: Fields
    private let decoded: Mutex<Decoded> = Mutex(Decoded())

    /// With `nameOnly` the value is dropped, and the object has only its name and namespace.
    public init(_ keyValue: KeyValue, kind: ResourceKind, nameOnly: Bool = false) {
        let parts: [String] = keyValue.key.dropFirst(kind.prefix().start.count)
            .split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            .map { String(validating: $0, as: UTF8.self) ?? "" }
        let hasName: Bool = parts.count == (kind.isNamespaced ? 2 : 1) && !parts.contains("")
        var kept: KeyValue = keyValue
        if nameOnly { kept.value = [] }
        self.kind = kind
        self.keyValue = kept
        namespace = kind.isNamespaced && parts.count > 1 ? parts[0] : ""
        name = hasName ? parts[parts.count - 1] : ""
        if hasName, let stored: StoredValue = try? StoredValue(kept.value), !stored.isSealed {
            fields = Self.scan(stored, isPod: kind == .pod)
            isValid = true
        } else {
            fields = Fields()
            isValid = hasName && nameOnly
        }
    }

    public var revision: Int64 { keyValue.modRevision }
    public var uid: String { fields.uid }
    /// Empty unless this is a bound pod.
    public var nodeName: String { fields.nodeName }
    public var labels: JSON? { fields.labels }
    public var ownerUIDs: [String] { fields.ownerUIDs }
    public var controllerUID: String? { fields.controllerUID }

    /// Nil if the value is not an object.
    public var object: Object? {
        guard isValid else { return nil }
        var json: JSON? = decoded.withLock { decoded in
            decoded.wasUsed = true
            return decoded.json
        }
        if json == nil {
            let fresh: JSON? = decode()
            // Definitions are large and rarely read.
            if kind != .customResourceDefinition { decoded.withLock { $0.json = fresh } }
            json = fresh
        }
        return json.map { Object(kind: kind, json: $0, revision: revision) }
    }

    /// Releases the decoded document unless it was read since the previous call.
    func releaseIfIdle() {
        decoded.withLock { decoded in
            if !decoded.wasUsed { decoded.json = nil }
            decoded.wasUsed = false
        }
    }

    private func decode() -> JSON? {
        if let stored: StoredValue = try? StoredValue(keyValue.value) {
            return SharedFieldSets.decode(stored)
        }
        var metadata: JSON = ["name": .string(name)]
        if kind.isNamespaced { metadata["namespace"] = .string(namespace) }
        return ["metadata": metadata]
    }

    private static func scan(_ stored: StoredValue, isPod: Bool) -> Fields {
        let scanner: JSONScanner = JSONScanner(bytes: stored.value)
        var fields: Fields = Fields()
        scanner.members(at: stored.splicePoint - 1) { key, start in
            if scanner.isKey(key, "uid") {
                fields.uid = scanner.value(at: start)?.stringValue ?? ""
            } else if scanner.isKey(key, "labels") {
                fields.labels = scanner.value(at: start)
            } else if scanner.isKey(key, "ownerReferences") {
                let entries: [JSON] = scanner.value(at: start)?.elements ?? []
                let owners: [OwnerReference] = entries.map { OwnerReference($0) }
                fields.ownerUIDs = owners.map(\.uid)
                fields.controllerUID = owners.first(where: \.isController)?.uid
            }
            return true
        }
        if isPod, let spec: Int = scanner.member("spec", at: StoredValue.headerBytes),
            let node: Int = scanner.member("nodeName", at: spec)
        {
            fields.nodeName = scanner.value(at: node)?.stringValue ?? ""
        }
        return fields
    }

    public static func == (left: CachedObject, right: CachedObject) -> Bool { left === right }

    public func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
