import Kinds
import NetworkBudget
import ObjectCache
package import Objects
package import Reconciling
import Views

/// All that the routes of one namespace depend on, not yet decoded.
package struct NamespaceObjects: Sendable {
    package static let kinds: [ResourceKind] = [.ingress, .ingressClass, .service, .endpointSlice]
    static let className: String = "martlet"
    package static let controllerName: String = "martlet.io/ingress"
    static let serviceLabel: String = "kubernetes.io/service-name"

    let namespace: String
    let ingresses: [CachedObject]
    /// Whether an Ingress that restricts access is missing, for lack of memory.
    let lacksGuard: Bool
    /// What the Ingresses without a copy restrict.
    let unguarded: [MissingGuard.Place]
    let services: [CachedObject]
    let slices: [CachedObject]
    private var classes: [String: NetworkingV1.IngressClassSpec] = [:]
    private var externalNames: [String: String] = [:]

    package init(_ view: ClusterView, namespace: String) {
        self.namespace = namespace
        let listed: [CachedObject] = view.entries(.ingress, index: .namespace, key: namespace)
        ingresses = listed.filter { $0.name != MissingGuard.name }
        lacksGuard = ingresses.count < listed.count
        unguarded =
            listed.first { $0.name == MissingGuard.name }?.transientObject.map(MissingGuard.places)
            ?? []
        services = view.entries(.service, index: .namespace, key: namespace)
        slices = view.entries(.endpointSlice, index: .namespace, key: namespace)
        for object in view.all(.ingressClass) {
            classes[object.name] = NetworkingV1.IngressClass(object.json).spec
            externalNames[object.name] = object.annotation(ExternalNameRule.annotation)
        }
    }

    func serves(class name: String?) -> Bool {
        guard let name else { return true }
        return Self.serves(class: name, controller: classes[name]?.controller)
    }

    /// `controller` is nil if the class does not exist.
    static func serves(class name: String, controller: String?) -> Bool {
        controller.map { $0 == controllerName } ?? (name == className)
    }

    func externalNameRule(class given: String?) -> ExternalNameRule {
        let name: String = given ?? Self.className
        return ExternalNameRule(className: name, list: externalNames[name])
    }

    func has(class name: String) -> Bool { classes[name] != nil }

    func hasParameters(class name: String) -> Bool { classes[name]?.parameters.exists == true }
}
