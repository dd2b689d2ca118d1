import FieldManagement
import Kinds
package import Objects

/// The Secret or ConfigMap in which Helm keeps one revision of a release.
package struct HelmRecord: Sendable {
    package static let nameKey: String = "meta.helm.sh/release-name"
    package static let namespaceKey: String = "meta.helm.sh/release-namespace"
    private static let prefix: String = "sh.helm.release.v1."
    private static let verbs: [String: String] = [
        "pending-install": "install", "pending-upgrade": "upgrade",
        "pending-rollback": "rollback", "uninstalling": "uninstall",
    ]

    package let place: ObjectName
    package let name: String
    package let version: Int32
    package let status: String

    package init?(_ object: Object) {
        guard object.kind == .secret || object.kind == .configMap, object.label("owner") == "helm",
            let name: String = object.label("name"),
            let version = object.label("version").flatMap({ Int32($0) }),
            object.name == "\(Self.prefix)\(name).v\(version)"
        else { return nil }
        (place, self.name, self.version) = (ObjectName(object), name, version)
        status = object.label("status") ?? ""
    }

    /// As `namespace/name`.
    package var release: String { "\(place.namespace)/\(name)" }
    /// The command that is running, if the record is not final yet.
    package var verb: String? { Self.verbs[status] }
    /// What the names of all records of the release start with.
    package var stem: ObjectName {
        ObjectName(place.kind, namespace: place.namespace, name: "\(Self.prefix)\(name).v")
    }

    /// The release that an object is part of, as `namespace/name`.
    package static func release(of object: Object) -> String? {
        guard let name: String = object.annotation(nameKey),
            let namespace: String = object.annotation(namespaceKey)
        else { return HelmRecord(object)?.release }
        return "\(namespace)/\(name)"
    }
}

extension Object {
    /// Whether the chart tells Helm never to delete it.
    package var isKeptByHelm: Bool { annotation("helm.sh/resource-policy") == "keep" }

    /// Whether it is part of a Helm release, and its fields have other managers than in `other`.
    /// Even if all values are equal, that decides what the next upgrade may change or remove.
    package func differsInHelmOwnership(from other: Object) -> Bool {
        annotation(HelmRecord.nameKey) != nil && controllerOwner == nil
            && Ownership.differs(self, other)
    }
}
