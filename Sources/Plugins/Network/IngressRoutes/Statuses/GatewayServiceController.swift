package import AddressRecords
package import Basics
import Documents
import GatewayKinds
import Kinds
import ObjectCache
package import Objects
package import Reconciling

/// Keeps a LoadBalancer Service for each Gateway that needs addresses of its own. The Service holds
/// those addresses, counts against its namespace's quota and has the Gateway's `infrastructure`
/// labels and annotations. Any other Gateway with such labels gets a headless one for them. No
/// traffic passes through either.
package struct GatewayServiceController: Reconciler {
    /// Lists the labels and annotations that came from the Gateway, so that others' are kept.
    private static let keysAnnotation: String = "martlet.io/gateway-keys"

    private static let proxyLabel: String = "service.kubernetes.io/service-proxy-name"
    private static let proxyName: String = "martlet-gateway"

    package let component: String = "gateway-service-controller"

    private let source: PoolSource

    package init(_ source: PoolSource) { self.source = source }

    package func observes(_ kind: ResourceKind) -> Bool {
        let standIn: ResourceKind? = GatewayAPI.standIn(for: kind)
        return kind == .service || kind == .configMap || standIn == GatewayAPI.gateway
            || standIn == GatewayAPI.gatewayClass
    }

    package mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let standIn: ResourceKind? = GatewayAPI.standIn(for: change.kind)
        if standIn == GatewayAPI.gateway { return dirty.mark(change.reference) }
        let isService: Bool =
            change.kind == .service
            && [change.old, change.new].contains { $0?.label(Self.proxyLabel) == Self.proxyName }
        guard isService || standIn != nil || AddressPool.isStored(in: change.latest) else { return }
        for kind in view.kinds where GatewayAPI.standIn(for: kind) == GatewayAPI.gateway {
            if !isService {
                for gateway in view.all(kind) { dirty.mark(gateway) }
            } else if let owner = change.latest.controllerOwner {
                dirty.mark(
                    ObjectReference(kind, namespace: change.latest.namespace, name: owner.name))
            }
        }
    }

    /// The garbage collector deletes the Service of a Gateway that is gone.
    package func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        let view: ClusterView = context.view
        guard let gateway = view[key] else { return plan }
        let reference: ObjectReference = GatewayAddresses.service(of: gateway)
        let hasPool: Bool =
            source != .stored
            || view.object(.configMap, AddressPool.namespace, AddressPool.name) != nil
        let className: String = gateway.spec.text("gatewayClassName")
        let classes: [Object] = view.kinds
            .filter { GatewayAPI.standIn(for: $0) == GatewayAPI.gatewayClass }
            .compactMap { view.object($0, "", className) }
        // A Gateway keeps its address while its class is being made anew.
        guard !classes.isEmpty else { return plan }
        let isServed: Bool = classes.contains(where: GatewayAPI.isServed)
        let old: Object? = view[reference]
        // It goes on working on the hosts' addresses until it has one of a new pool.
        let isMoving: Bool = source == .stored && hasPool && Self.isProgrammed(gateway)
        let holdsAddresses: Bool =
            (hasPool || !GatewayAddresses.wishes(of: gateway).isEmpty)
            && (isMoving || Self.isWaiting(gateway) || old.map(ServiceAddress.isForGateway) == true)
        let isWanted: Bool = isServed && (holdsAddresses || Self.hasInfrastructure(gateway))
        if let old {
            guard old.controllerOwner?.uid == gateway.uid, !old.isBeingDeleted else { return plan }
            if isWanted, ServiceAddress.isForGateway(old) == holdsAddresses {
                plan.update(old, to: Self.completed(old, for: gateway))
            } else {
                plan.delete(old, now: context.now)
            }
        } else if isWanted, !gateway.isBeingDeleted, holdsAddresses || Self.isProgrammed(gateway) {
            let new: Object = Self.service(reference.name, of: gateway, isHeadless: !holdsAddresses)
            let json: JSON = Self.completed(new, for: gateway)
            do {
                plan.create(try context.make(.service, json, namespace: gateway.namespace))
            } catch {
                let message: String = "Error creating its Service: \(error.message)"
                plan.record(EventRecord(.warning, "FailedCreate", message, about: gateway))
                plan.fail(message)
            }
        }
        return plan
    }

    private static func isWaiting(_ gateway: Object) -> Bool {
        gateway.status.items("conditions").contains {
            $0["type"] == "Programmed" && $0.text("reason") == GatewayAddresses.waitingReason
        }
    }

    private static func isProgrammed(_ gateway: Object) -> Bool {
        GatewayAPI.condition("Programmed", in: gateway.status, of: gateway)?["status"] == "True"
    }

    private static func hasInfrastructure(_ gateway: Object) -> Bool {
        ["labels", "annotations"].contains {
            gateway.spec.path("infrastructure", $0)?.objectValue?.isEmpty == false
        }
    }

    private static func service(_ name: String, of gateway: Object, isHeadless: Bool) -> Object {
        let owner: JSON = [
            "apiVersion": .string(gateway.kind.apiVersion), "kind": .string(gateway.kind.kind),
            "name": .string(gateway.name), "uid": .string(gateway.uid), "controller": true,
        ]
        let balancer: JSON = [
            "type": "LoadBalancer", "loadBalancerClass": .string(ServiceAddress.gatewayClass),
            "allocateLoadBalancerNodePorts": false, "ipFamilyPolicy": "PreferDualStack",
        ]
        let spec: JSON = isHeadless ? ["clusterIP": "None"] : balancer
        return Object(
            kind: .service,
            json: [
                "apiVersion": "v1", "kind": "Service",
                "metadata": ["name": .string(name), "ownerReferences": [owner]], "spec": spec,
            ])
    }

    /// The Service with what depends on the Gateway's spec.
    private static func completed(_ old: Object, for gateway: Object) -> JSON {
        func given(_ field: String) -> [String: String] {
            let members = gateway.spec.path("infrastructure", field)?.objectValue?.members ?? []
            let pairs: [(String, String)] = members.map { ($0.key, $0.value.stringValue ?? "") }
            return Dictionary(pairs) { first, _ in first }
        }
        var (labels, annotations) = (given("labels"), given("annotations"))
        labels[proxyLabel] = proxyName
        if gateway.name.utf8.count <= 63 {
            labels[GatewayAPI.group + "/gateway-name"] = gateway.name
        }
        let wishes: [String] = GatewayAddresses.wishes(of: gateway)
        if !wishes.isEmpty {
            annotations[ServiceAddress.wishAnnotation] = wishes.joined(separator: ",")
        }
        var service: Object = old
        for key in (old.annotation(keysAnnotation) ?? "").split(separator: ",").map(String.init) {
            if labels[key] == nil, old.label(key) != nil { service.setLabel(key, nil) }
            if annotations[key] == nil, old.annotation(key) != nil {
                service.setAnnotation(key, nil)
            }
        }
        let keys: [String] = Set(labels.keys).union(annotations.keys).sorted()
        annotations[keysAnnotation] = keys.joined(separator: ",")
        for (key, value) in labels.sorted(by: <) { service.setLabel(key, value) }
        for (key, value) in annotations.sorted(by: <) { service.setAnnotation(key, value) }
        let ports: [JSON] = ports(of: gateway)
        if !ports.isEmpty { service.spec["ports"] = .array(ports) }
        return service.json
    }

    private static func ports(of gateway: Object) -> [JSON] {
        var names: Set<String> = []
        return gateway.spec.items("listeners").prefix(64).compactMap { listener in
            let transport: String = listener["protocol"] == "UDP" ? "UDP" : "TCP"
            guard let port = listener["port"]?.intValue, (1...65_535).contains(port),
                case let name = "\(transport.lowercased())-\(port)", names.insert(name).inserted
            else { return nil }
            return [
                "name": .string(name), "protocol": .string(transport), "port": .integer(port),
                "targetPort": .integer(port),
            ]
        }
    }
}
