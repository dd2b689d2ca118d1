import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Bounds the pods of one workload to what the nodes can hold plus a backlog, so that a huge
/// replica count cannot exhaust memory or disk.
struct PodBudget {
    private static let backlogPodsMax: Int = 2000
    private static let backlogBytesMax: Int = 16 << 20

    /// How many of the wanted pods may be created.
    let allowed: Int
    /// Set when that is fewer than wanted.
    let refusal: String?

    /// `existing` counts the workload's pods, and `wanted` the additional ones.
    init(template: JSON, existing: Int, wanted: Int, view: ClusterView) {
        let backlog: Int = min(Self.backlogPodsMax, Self.backlogBytesMax / template.bytes().count)
        var limit: Int = backlog
        if existing.saturatingAdd(wanted) > limit {
            for node in view.entries(.node) {
                limit = limit.saturatingAdd(node.object.map(Self.capacity) ?? 0)
                if existing.saturatingAdd(wanted) <= limit { break }
            }
        }
        allowed = max(0, min(wanted, limit - existing))
        refusal =
            allowed < wanted
            ? "a workload is limited to \(limit) pods, \(backlog) more than the nodes can hold; "
                + "add nodes or scale down" : nil
    }

    private static func capacity(of node: Object) -> Int {
        let pods: JSON? = CoreV1.Node(node).status.allocatable["pods"]
        return Int(clamping: max(0, pods.flatMap { Quantity($0) }?.value ?? 0))
    }
}
