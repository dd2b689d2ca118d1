public import Documents
public import Objects
public import Views

/// Quantities by resource name.
public typealias ResourceList = [String: Quantity]

/// The members of a `requests` or `limits` object that are quantities.
public func quantities(_ list: JSONObject) -> ResourceList {
    var result: ResourceList = [:]
    for member in list { result[member.key] = Quantity(member.value) }
    return result
}

/// The resources of a pod as a whole: the one definition that validation, quota, the scheduler and
/// the node share.
public struct PodResources: Sendable {
    public enum Side: String, Sendable { case requests, limits }

    private let spec: CoreV1.PodSpec
    private let status: CoreV1.PodStatus

    /// What the spec asks for, whatever is in effect.
    public init(_ spec: CoreV1.PodSpec) {
        self.spec = spec
        status = .absent
    }

    /// What the pod holds. During a resize that is the larger of the old and the new amounts, and
    /// the old ones if the node can never grant the new.
    public init(heldBy pod: CoreV1.Pod) {
        spec = pod.spec
        status = pod.status
    }

    /// Whether a pod can state the resource for all its containers together.
    public static func isPodLevel(_ name: String) -> Bool {
        name == "cpu" || name == "memory" || name.hasPrefix("hugepages-")
    }

    /// The containers' peak: an init container runs beside the sidecars before it, and the others
    /// beside all sidecars. `defaults` stand in for what a container does not state.
    public func ofContainers(_ side: Side, defaults: ResourceList = [:]) -> ResourceList {
        var statuses: [String: CoreV1.ContainerStatus] = [:]
        for one in status.initContainerStatuses + status.containerStatuses {
            statuses[one.name] = one
        }
        var running: ResourceList = [:]
        var peak: ResourceList = [:]
        func add(_ container: CoreV1.Container, keepsRunning: Bool) {
            let reported: CoreV1.ContainerStatus = statuses[container.name] ?? .absent
            var own: ResourceList = effective(
                side, container.resources, reported.resources, reported.allocatedResources)
            own.merge(defaults) { stated, _ in stated }
            for (name, amount) in own {
                let sum: Quantity = running[name, default: .zero] + amount
                peak[name] = max(peak[name] ?? sum, sum)
                if keepsRunning { running[name] = sum }
            }
        }
        for one in spec.initContainers { add(one, keepsRunning: one.restartPolicy == "Always") }
        for one in spec.containers { add(one, keepsRunning: true) }
        return peak
    }

    /// The pod's own amounts where it states them, and otherwise its containers'.
    public func withoutOverhead(_ side: Side, defaults: ResourceList = [:]) -> ResourceList {
        var result: ResourceList = ofContainers(side, defaults: defaults)
        let stated: JSONObject = side == .requests ? spec.resources.requests : spec.resources.limits
        guard !stated.isEmpty else { return result }
        let own: ResourceList = effective(
            side, spec.resources, status.resources, status.allocatedResources)
        for member in stated { result[member.key] = own[member.key] ?? result[member.key] }
        return result
    }

    /// With the runtime's overhead, which raises a limit but sets none.
    public func total(_ side: Side, defaults: ResourceList = [:]) -> ResourceList {
        var result: ResourceList = withoutOverhead(side, defaults: defaults)
        for (name, amount) in quantities(spec.overhead)
        where side == .requests || result[name]?.isZero == false {
            result[name, default: .zero] += amount
        }
        return result
    }

    private func effective(
        _ side: Side, _ wanted: CoreV1.ResourceRequirements,
        _ actual: CoreV1.ResourceRequirements, _ allocated: JSONObject
    ) -> ResourceList {
        var result: ResourceList = [:]
        if !actual.exists || !status.hasInfeasibleResize {
            result = quantities(side == .requests ? wanted.requests : wanted.limits)
        }
        result.merge(
            quantities(side == .requests ? actual.requests : actual.limits), uniquingKeysWith: max)
        if side == .requests { result.merge(quantities(allocated), uniquingKeysWith: max) }
        return result
    }
}

extension CoreV1.PodStatus {
    /// Whether the node has answered that it can never grant the spec's amounts.
    public var hasInfeasibleResize: Bool {
        conditions.contains { $0.type == "PodResizePending" && $0.reason == "Infeasible" }
    }
}
