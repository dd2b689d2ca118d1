/// The plugins by their Kubernetes names, in the order in which filters run.
enum PluginName: String, Sendable, CaseIterable {
    case schedulingGates = "SchedulingGates"
    case prioritySort = "PrioritySort"
    case nodeUnschedulable = "NodeUnschedulable"
    case nodeName = "NodeName"
    case taintToleration = "TaintToleration"
    case nodeAffinity = "NodeAffinity"
    case nodePorts = "NodePorts"
    case nodeResourcesFit = "NodeResourcesFit"
    case volumeRestrictions = "VolumeRestrictions"
    case nodeVolumeLimits = "NodeVolumeLimits"
    case volumeBinding = "VolumeBinding"
    case volumeZone = "VolumeZone"
    case podTopologySpread = "PodTopologySpread"
    case interPodAffinity = "InterPodAffinity"
    case dynamicResources = "DynamicResources"
    case defaultPreemption = "DefaultPreemption"
    case balancedAllocation = "NodeResourcesBalancedAllocation"
    case imageLocality = "ImageLocality"
    case defaultBinder = "DefaultBinder"
    case nodeDeclaredFeatures = "NodeDeclaredFeatures"

    var defaultWeight: Int {
        switch self {
        case .taintToleration: 3
        case .nodeAffinity, .podTopologySpread, .interPodAffinity, .dynamicResources: 2
        default: 1
        }
    }
}

/// How the pods with one `schedulerName` are scheduled.
struct Profile: Sendable {
    var plugins: [PluginName: any Sendable] = [
        .nodeUnschedulable: NodeUnschedulable(), .taintToleration: TaintToleration(),
        .nodeAffinity: NodeAffinityPlugin(), .nodePorts: NodePorts(),
        .nodeResourcesFit: NodeResourcesFit(), .podTopologySpread: PodTopologySpread(),
        .interPodAffinity: InterPodAffinity(), .balancedAllocation: BalancedAllocation(),
        .imageLocality: ImageLocality(),
    ]
    var filters: Set<PluginName> = Set(PluginName.allCases)
    var weights: [PluginName: Int] = Dictionary(
        uniqueKeysWithValues: PluginName.allCases.map { ($0, $0.defaultWeight) })
    var preemption: DefaultPreemption? = DefaultPreemption()
    /// 0 adapts to the size of the cluster.
    var percentageOfNodes: Int = 0

    /// The search ends when this many nodes fit.
    func sampleSize(of nodes: Int) -> Int {
        let percentage: Int = percentageOfNodes > 0 ? percentageOfNodes : max(5, 50 - nodes / 125)
        return max(100, nodes * percentage / 100)
    }
}
