public import Basics
import Documents
import GatewayKinds
import Kinds
import ObjectCache
public import Objects
public import Reconciling
import Views

/// Withdraws the addresses of Nodes that are not ready, or are gone, from the statuses of Martlet's
/// Ingresses and Gateways. Each host adds its own, because only it knows what it serves.
public struct AddressController: Reconciler {
    public let component: String = "ingress-address-controller"

    /// For each address, the Nodes that have it and whether they are ready.
    private var nodes: [String: [String: Bool]] = [:]
    /// For each address, the objects whose status lists it.
    private var users: [String: Set<ObjectReference>] = [:]
    /// Listed addresses that a Node had and none has now.
    private var abandoned: Set<String> = []

    public init() {}

    /// A Node that has not reported yet counts as ready.
    package static func isReady(_ node: Object) -> Bool {
        node.status.items("conditions").allSatisfy {
            $0["type"] != "Ready" || $0["status"] == "True"
        }
    }

    public func observes(_ kind: ResourceKind) -> Bool {
        kind == .node || kind == .ingress
            || GatewayAPI.standIn(for: kind) == GatewayAPI.gateway && kind.hasSubresource(.status)
    }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let (old, new) = (Self.addresses(change.old), Self.addresses(change.new))
        if change.kind == .node {
            let name: String = change.latest.name
            for address in old.union(new).sorted() {
                let wasLost: Bool = isLost(address)
                nodes[address, default: [:]][name] =
                    new.contains(address) ? change.new.map(Self.isReady) : nil
                abandoned.remove(address)
                if nodes[address]?.isEmpty == true {
                    nodes[address] = nil
                    if users[address] != nil { abandoned.insert(address) }
                }
                guard !wasLost, isLost(address) else { continue }
                for user in (users[address] ?? []).sorted() { dirty.mark(user) }
            }
            return
        }
        for address in old.subtracting(new) {
            users[address]?.remove(change.reference)
            guard users[address]?.isEmpty == true else { continue }
            users[address] = nil
            abandoned.remove(address)
        }
        for address in new { users[address, default: []].insert(change.reference) }
        if new.contains(where: isLost) { dirty.mark(change.reference) }
    }

    public func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object = context.view[key], Self.isOwn(object, context.view),
            Self.addresses(object).contains(where: isLost)
        else { return plan }
        var json: JSON = object.json
        if key.kind == .ingress {
            var ingress = NetworkingV1.Ingress(json)
            ingress.status.loadBalancer.ingress.removeAll { isLost($0.ip) }
            json = ingress.json
        } else {
            let kept: [JSON] = object.status.items("addresses").filter { !isLost($0.text("value")) }
            json.set(.array(kept), at: "status", "addresses")
        }
        plan.update(object, to: json)
        return plan
    }

    private func isLost(_ address: String) -> Bool {
        nodes[address].map { !$0.values.contains(true) } ?? abandoned.contains(address)
    }

    /// Those of a Node, or those in the status of an Ingress or a Gateway. The loopback address of
    /// `martlet up` is no Node's.
    private static func addresses(_ object: Object?) -> Set<String> {
        guard let object else { return [] }
        let all: [String] =
            object.kind == .ingress
            ? NetworkingV1.Ingress(object.json).status.loadBalancer.ingress.map(\.ip)
            : object.status.items("addresses").map {
                $0.text(object.kind == .node ? "address" : "value")
            }
        return Set(all.filter { IPAddress($0)?.isLoopback == false })
    }

    private static func isOwn(_ object: Object, _ view: ClusterView) -> Bool {
        guard object.kind == .ingress else {
            let name: String = object.spec.text("gatewayClassName")
            return view.kinds.filter { GatewayAPI.standIn(for: $0) == GatewayAPI.gatewayClass }
                .compactMap { view.object($0, "", name) }.contains(where: GatewayAPI.isServed)
        }
        guard let name = CompiledIngress.className(of: object) else { return true }
        let controller: String? = view.object(.ingressClass, "", name)?.spec.text("controller")
        return NamespaceObjects.serves(class: name, controller: controller)
    }
}
