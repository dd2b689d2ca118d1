import Documents
import Kinds
import Objects
import PodRules
import Views

/// What one object counts for, by the resource names of a ResourceQuota.
enum QuotaUsage {
    static let classInfix = ".storageclass.storage.k8s.io/"
    static let deviceSuffix: String = ".deviceclass.resource.k8s.io/devices"
    /// What a request for all devices counts for: the most that one claim can be given.
    private static let devicesMax: Int64 = 32
    private static let computeNames = ["cpu", "memory", "ephemeral-storage"]
    /// Kinds that are also counted under their plural, without `count/`.
    private static let plainCounts: [ResourceKind] = [
        .configMap, .secret, .service, .persistentVolumeClaim, .replicationController,
        .resourceQuota,
    ]

    /// The kind that uses a resource; nil if none does. Events are not subject to quota.
    static func kind(using name: String) -> ResourceKind? {
        if name.hasPrefix("count/") {
            let plural = String(name.dropFirst(6))
            return Kinds.registry.storedKind(qualifiedPlural: plural).flatMap {
                $0.isNamespaced && $0 != .event ? $0 : nil
            }
        }
        if let kind = plainCounts.first(where: { $0.plural == name }) { return kind }
        if name == "services.nodeports" || name == "services.loadbalancers" { return .service }
        if name == "requests.storage" || name.contains(classInfix) { return .persistentVolumeClaim }
        if name.hasSuffix(deviceSuffix) { return .resourceClaim }
        if name == "pods" || computeNames.contains(name) { return .pod }
        return ["requests.", "limits.", "hugepages-"].contains { name.hasPrefix($0) } ? .pod : nil
    }

    static func of(_ object: Object) -> ResourceList {
        var usage: ResourceList = ["count/" + object.kind.qualifiedPlural: count(1)]
        if plainCounts.contains(object.kind) { usage[object.kind.plural] = count(1) }
        if object.kind == .pod { add(CoreV1.Pod(object), to: &usage) }
        if object.kind == .service { add(CoreV1.Service(object).spec, to: &usage) }
        if object.kind == .persistentVolumeClaim {
            add(CoreV1.PersistentVolumeClaim(object), to: &usage)
        }
        if object.kind == .resourceClaim { addDevices(of: object, to: &usage) }
        return usage
    }

    private static func count(_ number: Int) -> Quantity { Quantity(Int64(number)) }

    private static func add(_ pod: CoreV1.Pod, to usage: inout ResourceList) {
        guard pod.status.phase != "Succeeded", pod.status.phase != "Failed" else { return }
        usage["pods"] = count(1)
        let resources = PodResources(heldBy: pod)
        for (name, amount) in resources.total(.requests) {
            usage["requests." + name] = amount
            if computeNames.contains(name) || name.hasPrefix("hugepages-") { usage[name] = amount }
        }
        for (name, amount) in resources.total(.limits) { usage["limits." + name] = amount }
    }

    /// Of a request with alternatives, each class counts with its largest one.
    private static func addDevices(of claim: Object, to usage: inout ResourceList) {
        for request in ResourceV1.ResourceClaim(claim).spec.devices.requests {
            var largest: ResourceList = [:]
            // An exact request has all the fields of an alternative that count here.
            let exact = ResourceV1.DeviceSubRequest(request.exactly.json)
            for one in request.firstAvailable.isEmpty ? [exact] : request.firstAvailable {
                let name: String = one.deviceClassName + deviceSuffix
                let amount = Quantity(one.allocationMode == "All" ? devicesMax : max(one.count, 1))
                largest[name] = max(largest[name] ?? amount, amount)
            }
            usage.merge(largest) { $0 + $1 }
        }
    }

    private static func add(_ spec: CoreV1.ServiceSpec, to usage: inout ResourceList) {
        guard spec.type == "NodePort" || spec.type == "LoadBalancer" else { return }
        if spec.type == "LoadBalancer" { usage["services.loadbalancers"] = count(1) }
        let allocates: Bool = spec.allocateLoadBalancerNodePorts ?? true
        usage["services.nodeports"] = count(spec.ports.count { allocates || $0.nodePort != 0 })
    }

    private static func add(
        _ claim: CoreV1.PersistentVolumeClaim, to usage: inout ResourceList
    ) {
        let allocated = Quantity(claim.status.allocatedResources["storage"]) ?? .zero
        let size: Quantity = max(claim.requestedSize, allocated)
        usage["requests.storage"] = size
        guard let name = claim.storageClassForAdmission, !name.isEmpty else { return }
        usage["\(name)\(classInfix)requests.storage"] = size
        usage["\(name)\(classInfix)persistentvolumeclaims"] = count(1)
    }
}
