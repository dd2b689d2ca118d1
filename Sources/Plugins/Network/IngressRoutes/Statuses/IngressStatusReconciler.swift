import AddressRecords
package import Basics
import Documents
import Kinds
import ObjectCache
package import Objects
package import Reconciling
import Views

/// Publishes one host's addresses, or the moving ones in their place, in the Ingresses that it
/// serves, and creates its IngressClass.
package struct IngressStatusReconciler: Reconciler {
    private typealias Address = NetworkingV1.IngressLoadBalancerIngress

    private struct Claim: Sendable {
        let source: CachedObject
        let isServed: Bool
    }

    private static let defaultAnnotation: String = "ingressclass.kubernetes.io/is-default-class"
    private static let ownClass: ObjectReference = ObjectReference(
        .ingressClass, namespace: "", name: NamespaceObjects.className)

    package let component: String = "martlet-ingress"

    private let addresses: [Address]
    /// Those that hosts announce for the ingress's Service.
    private var moving: [Address] = []
    /// Every address that `moving` has held.
    private var everMoving: Set<String> = []
    /// By namespace and name, the Ingresses that this process has served. Only their addresses are
    /// withdrawn, because another controller may publish the same address for its own.
    private var claims: [String: [String: Claim]] = [:]
    /// For each IngressClass, whether it is a default.
    private var classes: [String: Bool] = [:]
    /// Those of other controllers.
    private var foreignClasses: Set<String> = []
    private var isHostReady: Bool = true

    package init(hosts: [String], ports: [Int]) {
        addresses = Self.addresses(hosts, ports: ports)
    }

    private static func addresses(_ hosts: [String], ports: [Int]) -> [Address] {
        hosts.map { host in
            var address = Address()
            if IPAddress(host) == nil { address.hostname = host } else { address.ip = host }
            address.ports = ports.map { number in
                var port = NetworkingV1.IngressPortStatus()
                port.port = Int64(number)
                port.protocol = "TCP"
                return port
            }
            return address
        }
    }

    package var startKeys: [ObjectReference] { [Self.ownClass] }

    package var observedKinds: [ResourceKind]? { [.ingressClass] }

    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        classes[change.latest.name] = change.new.map {
            $0.annotation(Self.defaultAnnotation) == "true"
        }
        let controller: String? = change.new.map {
            NetworkingV1.IngressClass($0.json).spec.controller
        }
        if let controller, controller != NamespaceObjects.controllerName {
            foreignClasses.insert(change.latest.name)
        } else {
            foreignClasses.remove(change.latest.name)
        }
        dirty.mark(Self.ownClass)
    }

    /// It counts as unused until the classes are known.
    package var use: IngressUse {
        let serves: Bool = claims.values.contains { $0.values.contains(where: \.isServed) }
        return !serves || classes.isEmpty ? .unused : foreignClasses.isEmpty ? .sole : .shared
    }

    /// Takes routes that the proxy has, so that no status announces what it does not do yet.
    package mutating func follow(_ routes: NamespaceRoutes, dirty: inout DirtyKeys) {
        let earlier: [String: Claim] = claims.removeValue(forKey: routes.namespace) ?? [:]
        for entry in routes.entries {
            let name: String = entry.source.name
            let old: Claim? = earlier[name]
            guard entry.isServed || old?.source.uid == entry.source.uid else { continue }
            claims[routes.namespace, default: [:]][name] = Claim(
                source: entry.source, isServed: entry.isServed)
            if old?.source !== entry.source || old?.isServed != entry.isServed {
                dirty.mark(ObjectReference(.ingress, namespace: routes.namespace, name: name))
            }
        }
    }

    /// While the host's Node is not ready, no status lists its addresses.
    package mutating func setHostReady(_ isReady: Bool, dirty: inout DirtyKeys) {
        guard isReady != isHostReady else { return }
        isHostReady = isReady
        markAll(&dirty)
    }

    /// Takes the moving addresses from a view with Services. A host that publishes no address of
    /// its own leaves these to others too.
    package mutating func followService(in view: ClusterView, dirty: inout DirtyKeys) {
        var new: [Address] = []
        if let service = view.object(.service, IngressIdentity.namespace, IngressIdentity.name),
            IngressIdentity.isService(service), !addresses.isEmpty
        {
            let served = ServiceAddress.all(of: service).filter(\.isServed).compactMap(\.address)
            new = Self.addresses(
                served.map(\.description),
                ports: CoreV1.Service(service).spec.ports.map { Int($0.port) })
        }
        guard new.map(Self.summary) != moving.map(Self.summary) else { return }
        moving = new
        everMoving.formUnion(new.map(\.ip))
        markAll(&dirty)
    }

    private func markAll(_ dirty: inout DirtyKeys) {
        for (namespace, own) in claims {
            for name in own.keys {
                dirty.mark(ObjectReference(.ingress, namespace: namespace, name: name))
            }
        }
    }

    package mutating func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext)
        -> Plan
    {
        var plan = Plan()
        if key == Self.ownClass {
            if classes[key.name] == nil { plan.create(makeClass(&context)) }
            return plan
        }
        guard let claim = claims[key.namespace]?[key.name],
            let object = claim.source.transientObject
        else { return plan }
        var ingress = NetworkingV1.Ingress(object.json)
        let old: [Address] = ingress.status.loadBalancer.ingress
        var new: [Address] = old.filter { entry in
            !everMoving.contains(entry.ip)
                && !addresses.contains { $0.ip == entry.ip && $0.hostname == entry.hostname }
        }
        if claim.isServed { new += moving.isEmpty && isHostReady ? addresses : moving }
        if Set(new.map(Self.summary)) != Set(old.map(Self.summary)) {
            ingress.status.loadBalancer.ingress = new
            plan.update(object, to: ingress.json)
        } else if !claim.isServed {
            claims[key.namespace]?[key.name] = nil
        }
        return plan
    }

    private static func summary(_ address: Address) -> String {
        "\(address.ip) \(address.hostname) \(address.ports.map(\.port))"
    }

    private func makeClass(_ context: inout ReconcileContext) -> Object {
        let type: JSON = ["kind": "IngressClass", "apiVersion": "networking.k8s.io/v1"]
        var new = NetworkingV1.IngressClass(type)
        new.metadata.name = NamespaceObjects.className
        new.metadata.uid = context.uid()
        new.metadata.generation = 1
        new.metadata.creationTimestamp = context.now
        if !classes.values.contains(true) {
            new.metadata.annotations = [Self.defaultAnnotation: "true"]
        }
        new.spec.controller = NamespaceObjects.controllerName
        return Object(kind: .ingressClass, json: new.json)
    }
}
