public import Basics
public import Informers
import Kinds
import Objects
import Views

/// Gives a `podCIDR` to each Node that registered without one.
public struct PodRangeController: Reconciler {
    public let component: String = "node-ipam-controller"

    /// One key for all Nodes, so that two plans never hand out the same range.
    private static let key: ObjectReference = ObjectReference(.node, namespace: "", name: "")

    private let ranges: PodRanges
    /// The uids of Nodes for which no range was left.
    private var waiting: Set<String> = []

    public init(_ ranges: PodRanges) { self.ranges = ranges }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        guard change.kind == .node else { return }
        if let node = change.new {
            guard CoreV1.Node(node).spec.podCIDR.isEmpty, !waiting.contains(node.uid) else {
                return
            }
        }
        dirty.mark(Self.key)
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        var plan: Plan = Plan()
        let nodes: [Object] = context.view.all(.node)
        let assigned: [IPNetwork] = nodes.compactMap { IPNetwork(CoreV1.Node($0).spec.podCIDR) }
        let reserved: Set<IPNetwork> = Set(nodes.compactMap { ranges.range(ofNode: $0.name) })
        // Counting down keeps the low numbers free for local nodes that are added later.
        var next: Int = ranges.capacity
        var unserved: Set<String> = []
        for object in nodes where CoreV1.Node(object).spec.podCIDR.isEmpty {
            var range: IPNetwork? = ranges.range(ofNode: object.name)
            if let own = range, assigned.contains(where: own.overlaps) { range = nil }
            while range == nil, let candidate = ranges[next] {
                next -= 1
                if !reserved.contains(candidate), !assigned.contains(where: candidate.overlaps) {
                    range = candidate
                }
            }
            guard let range else {
                unserved.insert(object.uid)
                guard !waiting.contains(object.uid) else { continue }
                let message: String = "the cluster range \(ranges.cluster) has no free /24"
                plan.record(EventRecord(.warning, "CIDRNotAvailable", message, about: object))
                continue
            }
            var node: CoreV1.Node = CoreV1.Node(object)
            node.spec.podCIDR = range.description
            node.spec.podCIDRs = [range.description]
            plan.update(object, to: node.json)
        }
        waiting = unserved
        return plan
    }
}
