import Kinds
import Objects
import Rewinding

/// The Secret or ConfigMap in which Helm keeps one revision of a release.
struct HelmRecord: Sendable {
    static let nameKey: String = "meta.helm.sh/release-name"
    static let namespaceKey: String = "meta.helm.sh/release-namespace"
    private static let prefix: String = "sh.helm.release.v1."
    private static let verbs: [String: String] = [
        "pending-install": "install", "pending-upgrade": "upgrade",
        "pending-rollback": "rollback", "uninstalling": "uninstall",
    ]

    let place: ObjectName
    let name: String
    let version: Int32
    let status: String

    init?(_ object: Object) {
        guard object.kind == .secret || object.kind == .configMap, object.label("owner") == "helm",
            let name: String = object.label("name"),
            let version = Int32(object.label("version") ?? ""),
            object.name == "\(Self.prefix)\(name).v\(version)"
        else { return nil }
        (place, self.name, self.version) = (ObjectName(object), name, version)
        status = object.label("status") ?? ""
    }

    /// As `namespace/name`.
    var release: String { "\(place.namespace)/\(name)" }
    /// The command that is running, if the record is not final yet.
    var verb: String? { Self.verbs[status] }
    /// What the names of all records of the release start with.
    var stem: ObjectName { sibling("") }
    var successor: ObjectName { sibling(String(Int64(version) + 1)) }

    private func sibling(_ version: String) -> ObjectName {
        ObjectName(
            place.kind, namespace: place.namespace, name: "\(Self.prefix)\(name).v\(version)")
    }

    /// The release that an object is part of, as `namespace/name`.
    static func release(of object: Object) -> String? {
        guard let name: String = object.annotation(nameKey),
            let namespace: String = object.annotation(namespaceKey)
        else { return HelmRecord(object)?.release }
        return "\(namespace)/\(name)"
    }
}
