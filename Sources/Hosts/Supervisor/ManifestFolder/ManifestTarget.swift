import Basics
import Documents
import Host
import Views

/// The URL path of the object that a manifest describes.
struct ManifestTarget: Sendable, Hashable {
    let path: String

    init(path: String) { self.path = path }

    /// - Parameter resources: the discovery document at the object's `root`; nil if there is none.
    init(_ object: JSON, _ resources: JSON?) throws {
        let manifest = AnyKind(object)
        let served = MetaV1.APIResourceList(resources ?? .null).resources.first {
            $0.kind == manifest.kind.ifPresent && $0.name.ifPresent?.contains("/") == false
        }
        guard let served else {
            throw HostError(
                "the kind \"\(manifest.kind)\" is not served in \(manifest.apiVersion)")
        }
        var parts: [String] = [served.name, manifest.metadata.name]
        if served.namespaced {
            parts = ["namespaces", manifest.metadata.namespace.ifPresent ?? "default"] + parts
        }
        path = try Self.root(of: object) + Self.joined(parts, "metadata.name or namespace")
    }

    /// `/api/v1` or `/apis/GROUP/VERSION`.
    static func root(of object: JSON) throws -> String {
        let parts: [String] = AnyKind(object).apiVersion
            .split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        return (parts.count == 1 ? "/api" : "/apis") + (try joined(parts, "apiVersion"))
    }

    /// The same in every version of the API, so that a change of version deletes nothing.
    var id: String {
        var parts: [Substring] = path.split(separator: "/")
        let version: Int = parts.first == "api" ? 1 : 2
        if version < parts.count { parts.remove(at: version) }
        return parts.dropFirst().joined(separator: "/")
    }

    /// The ids of the Namespace and the definition whose deletion would delete this object too.
    var containerIDs: [String] {
        let parts: [Substring] = path.split(separator: "/")
        guard parts.count >= 4 else { return [] }
        var ids: [String] = isNamespaced ? ["namespaces/\(parts[parts.count - 3])"] : []
        if parts[0] == "apis" {
            let plural: Substring = parts[parts.count - 2]
            ids.append("apiextensions.k8s.io/customresourcedefinitions/\(plural).\(parts[1])")
        }
        return ids
    }

    var isNamespaced: Bool { path.split(separator: "/").count > 5 }

    private static func joined(_ parts: [String], _ field: String) throws -> String {
        guard !parts.contains(where: { ["", ".", ".."].contains($0) || $0.utf8.contains(0x2f) })
        else { throw HostError("\(field) is missing or invalid") }
        return parts.map { "/" + PercentCoding.encode($0) }.joined()
    }
}
