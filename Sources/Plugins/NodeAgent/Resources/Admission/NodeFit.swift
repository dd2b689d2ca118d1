import Basics
import Documents
import Kinds
public import Objects
import PodRules
import Views

/// What an admitted pod holds on its node.
public struct PodFootprint: Sendable {
    let requests: ResourceAmounts
    let ports: [CoreV1.ContainerPort]

    public init(_ pod: Object) {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        let sidecars: [CoreV1.Container] = spec.initContainers.filter {
            $0.restartPolicy == "Always"
        }
        let claimed: Set<String> = DeviceClaims.claimedResources(of: pod)
        requests = spec.totalRequests.filter { !claimed.contains($0.key) }
        ports = (sidecars + spec.containers).flatMap(\.ports).filter { $0.hostPort > 0 }
    }
}

/// Decides whether a pod fits on the node. A pod that names its node has met no scheduler. Pure.
public struct NodeFit: Sendable {
    public struct Misfit: Sendable, Hashable {
        public let reason: String
        public let message: String
    }

    private let allocatable: ResourceAmounts
    private let others: [PodFootprint]
    /// Without the Node, selectors and extended resources are not checked.
    public var node: Object?
    /// The pressure conditions that are true.
    public var pressures: Set<String> = []
    public var hasHostPorts: Bool = true

    public init(allocatable: ResourceAmounts, others: [PodFootprint]) {
        self.allocatable = allocatable
        self.others = others
    }

    public func misfit(_ pod: Object) -> Misfit? {
        let footprint = PodFootprint(pod)
        if let lack = lack(footprint.requests, beside: others) { return lack }
        for port in footprint.ports where hasHostPorts && isTaken(port) {
            return Misfit(reason: "NodePorts", message: "The hostPort \(port.hostPort) is in use")
        }
        if let node, !NodeAffinity(podSpec: pod.spec).matches(name: node.name, labels: node.labels)
        {
            return Misfit(
                reason: "NodeAffinity",
                message: "The node does not match the pod's nodeSelector or nodeAffinity")
        }
        guard let pressure = pressures.sorted().first(where: { !Self.endures(pod, $0) }) else {
            return nil
        }
        return Misfit(reason: "Evicted", message: "The node has the condition \(pressure)")
    }

    /// Why a running pod cannot have the requests of `pod`: `Infeasible`, or `Deferred` for now.
    public func resizeMisfit(_ pod: Object, from current: PodFootprint) -> Misfit? {
        let grown: ResourceAmounts = PodFootprint(pod).requests.filter {
            $0.value > current.requests[$0.key] ?? 0
        }
        if let lack = lack(grown, beside: []) {
            return Misfit(reason: "Infeasible", message: lack.message)
        }
        return lack(grown, beside: others).map { Misfit(reason: "Deferred", message: $0.message) }
    }

    private func lack(_ requests: ResourceAmounts, beside others: [PodFootprint]) -> Misfit? {
        let declared: ResourceAmounts? = node.map { amounts(CoreV1.Node($0).status.capacity) }
        for (name, amount) in requests.sorted(by: { $0.key < $1.key }) {
            // A resource that the node does not declare may be managed for the whole cluster.
            guard var left = allocatable[name] ?? declared?[name] else { continue }
            for other in others { left = max(0, left - (other.requests[name] ?? 0)) }
            guard amount > left else { continue }
            return Misfit(
                reason: "OutOf\(name)",
                message: "The pod requests \(quantityText(amount, of: name)) of \(name); "
                    + "the node has \(quantityText(left, of: name)) left")
        }
        return nil
    }

    private func isTaken(_ port: CoreV1.ContainerPort) -> Bool {
        let everywhere: [String] = ["", "0.0.0.0"]
        for other in others.flatMap(\.ports)
        where other.hostPort == port.hostPort && other.protocol == port.protocol {
            if everywhere.contains(port.hostIP) || everywhere.contains(other.hostIP) { return true }
            if port.hostIP == other.hostIP { return true }
        }
        return false
    }

    private static func endures(_ pod: Object, _ pressure: String) -> Bool {
        if Eviction.isCritical(pod) { return true }
        guard pressure == "MemoryPressure" else { return false }
        let keys: [String] = ["", "node.kubernetes.io/memory-pressure"]
        return QOSClass.of(pod.json) != "BestEffort"
            || CoreV1.Pod(pod).spec.tolerations.contains { keys.contains($0.key) }
    }
}
