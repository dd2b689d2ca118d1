import Basics
import Documents
import Kinds
import Objects
import Views

/// The names of a kind, and where its objects are in the store.
struct ObjectType {
    let kind: String
    let isNamespaced: Bool
    /// Nil for a custom kind.
    let builtIn: ResourceKind?
    let prefix: Bytes
    let categories: [String]
    private let group: String
    private let versions: [String]
    private let names: [String]

    init(_ kind: ResourceKind) {
        (self.kind, isNamespaced, builtIn) = (kind.kind, kind.isNamespaced, kind.storageKind)
        prefix = Bytes("/registry/\(kind.storagePath)/".utf8)
        (categories, group, versions) = (kind.categories, kind.group, [kind.version])
        names = [kind.plural, kind.singular] + kind.shortNames
    }

    init(definition: JSON) {
        let spec = APIExtensionsV1.CustomResourceDefinition(definition).spec
        (kind, isNamespaced, builtIn) = (spec.names.kind, spec.scope == "Namespaced", nil)
        prefix = Bytes("/registry/\(spec.group)/\(spec.names.plural)/".utf8)
        (categories, group, versions) = (
            spec.names.categories, spec.group, spec.versions.map(\.name)
        )
        names = [spec.names.plural, spec.names.singular, kind.lowercased()] + spec.names.shortNames
    }

    /// As in kubectl: `deploy`, `Deployment`, `deployments.apps` or `deployments.v1.apps`.
    func isNamed(_ text: String) -> Bool {
        let endings: [String] = ["", ".\(group)"] + versions.map { ".\($0).\(group)" }
        let wanted: String = text.lowercased()
        return names.contains { name in endings.contains { name + $0 == wanted } }
    }

    /// Such as `deployment.apps`.
    var label: String { kind.lowercased() + (group.isEmpty ? "" : ".\(group)") }

    /// The order of creation: first what others need, and last what could refuse them.
    var rank: Int {
        let first: [ResourceKind?] = [
            .namespace, .customResourceDefinition, .priorityClass, .runtimeClass, .storageClass,
            .persistentVolume, .serviceAccount, .secret, .configMap, .clusterRole, .role,
        ]
        return first.firstIndex(of: builtIn)
            ?? first.count + (group == "admissionregistration.k8s.io" ? 1 : 0)
    }
}
