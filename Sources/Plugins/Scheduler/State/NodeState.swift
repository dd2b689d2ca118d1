import ClusterView
import Documents
import Objects
import PodRules
import Views

/// What a node offers, apart from its images.
struct NodeState: Sendable, Equatable {
    let name: String
    /// False for a node that only pods refer to.
    let exists: Bool
    let labels: [String: String]
    let isUnschedulable: Bool
    let hardTaints: [JSON]
    let softTaints: [JSON]
    let allocatable: Resources
    let podsMax: Int64
    let hasLocalStorage: Bool

    init(name: String, _ object: Object?) {
        let node = CoreV1.Node(object?.json ?? .null)
        self.name = name
        exists = object != nil
        labels = node.metadata.labels
        isUnschedulable = node.spec.unschedulable
        hardTaints = node.spec.taints.filter { $0.effect != "PreferNoSchedule" }.map(\.json)
        softTaints = node.spec.taints.filter { $0.effect == "PreferNoSchedule" }.map(\.json)
        let offered: JSONObject =
            node.status.allocatable.isEmpty ? node.status.capacity : node.status.allocatable
        allocatable = Resources(.object(offered))
        podsMax = Quantity(offered["pods"])?.value ?? 0
        hasLocalStorage = object?.annotation(VolumeRules.localPath) != nil
    }

    func matches(_ affinity: NodeAffinity) -> Bool { affinity.matches(name: name, labels: labels) }

    func isTolerated(by tolerations: [JSON]) -> Bool {
        hardTaints.allSatisfy { Toleration.isTolerated($0, by: tolerations) }
    }
}

/// What the pods of a node take together.
struct NodeLoad: Sendable {
    private(set) var requested: Resources = Resources()
    private(set) var scored: Resources = Resources()
    private(set) var pods: Int = 0
    private(set) var ports: [Footprint.HostPort: Int] = [:]
    private(set) var priorities: [Int64: Int] = [:]
    /// Pods by the `namespace/name` of their claims.
    private(set) var claims: [String: Int] = [:]

    /// `sign` is 1 to add the pod and -1 to remove it.
    mutating func count(_ pod: Footprint, _ sign: Int) {
        if sign > 0 {
            if !ClusterMutant.isOn(.requestsNotCounted) { requested += pod.requests }
            scored += pod.scored
        } else {
            requested -= pod.requests
            scored -= pod.scored
        }
        pods += sign
        for port in pod.hostPorts { ports.adjust(port, by: sign) }
        priorities.adjust(pod.priority, by: sign)
        for claim in pod.claims { claims.adjust("\(pod.namespace)/\(claim)", by: sign) }
    }
}

extension Dictionary where Value == Int {
    /// Changes a count, and drops it at zero. Returns whether no count is left.
    @discardableResult
    mutating func adjust(_ key: Key, by amount: Int) -> Bool {
        let count: Int = self[key, default: 0] + amount
        self[key] = count == 0 ? nil : count
        return isEmpty
    }
}
