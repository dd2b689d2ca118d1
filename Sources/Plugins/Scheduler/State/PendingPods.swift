import Basics
import PodRules
import Reconciling

/// The pods without a node: highest priority first, then ordinary before costly ones, then oldest
/// first among those queued together.
struct PendingPods: Sendable {
    /// Above this number, unschedulable pods are retried at most once a second.
    private static let promptRetriesMax: Int = 100

    /// A kind of change that may make a pod schedulable.
    enum Trigger: Sendable { case room, neighbours, storage, devices }

    struct Entry: Sendable {
        let uid: String
        let created: WallTime
        var needs: PodNeeds
        /// Set only for metrics.
        var queued: MonotonicTime?
        /// Consecutive attempts that ended in an error or a failed write.
        var errors: Int = 0
        var isQueued: Bool = false
    }

    private struct Rank: Sendable, Hashable, Comparable {
        let priority: Int64
        let isCostly: Bool

        init(_ needs: PodNeeds) {
            (priority, isCostly) = (needs.footprint.priority, needs.rules.size.isCostly)
        }

        static func < (left: Rank, right: Rank) -> Bool {
            (left.priority, left.isCostly ? 0 : 1) < (right.priority, right.isCostly ? 0 : 1)
        }
    }

    private struct Lane: Sendable {
        typealias Item = (created: WallTime, pod: ObjectReference)
        /// Sorted, with the next pod last.
        var front: [Item] = []
        var arrivals: [Item] = []

        mutating func take() -> ObjectReference? {
            if front.isEmpty { (front, arrivals) = (arrivals.sorted { $0 > $1 }, []) }
            return front.popLast()?.pod
        }
    }

    var entries: [ObjectReference: Entry] = [:]
    private var lanes: [Rank: Lane] = [:]
    private var parked: [Trigger: Set<ObjectReference>] = [:]
    private var delayed: [ObjectReference: WallTime] = [:]
    private var fired: Set<Trigger> = []
    private var lastRetry: WallTime = WallTime(seconds: 0)

    var hasQueued: Bool { !lanes.isEmpty }
    var hasWork: Bool { hasQueued || !fired.isEmpty }

    var nextRetry: WallTime? {
        (Array(delayed.values) + (fired.isEmpty ? [] : [lastRetry.adding(seconds: 1)])).min()
    }

    mutating func enqueue(_ pod: ObjectReference) {
        guard let index = entries.index(forKey: pod), !entries.values[index].isQueued else {
            return
        }
        let entry: Entry = entries.values[index]
        entries.values[index].isQueued = true
        unpark(pod)
        lanes[Rank(entry.needs), default: Lane()].arrivals.append((entry.created, pod))
    }

    mutating func remove(_ pod: ObjectReference) {
        guard entries.removeValue(forKey: pod) != nil else { return }
        unpark(pod)
        if entries.isEmpty { self = PendingPods() }
    }

    mutating func take() -> (pod: ObjectReference, needs: PodNeeds)? {
        while let rank: Rank = lanes.keys.max() {
            guard let pod: ObjectReference = lanes[rank]?.take() else {
                lanes[rank] = nil
                continue
            }
            guard let entry: Entry = entries[pod], entry.isQueued, Rank(entry.needs) == rank
            else { continue }
            entries[pod]?.isQueued = false
            return (pod, entry.needs)
        }
        return nil
    }

    /// Sets the pod aside until something changes that matters to it.
    mutating func park(_ pod: ObjectReference, usesDevices: Bool) {
        guard let needs: PodNeeds = entries[pod]?.needs else { return }
        parked[.room, default: []].insert(pod)
        if !needs.footprint.claims.isEmpty { parked[.storage, default: []].insert(pod) }
        if usesDevices { parked[.devices, default: []].insert(pod) }
        let seeksCompany: Bool = needs.footprint.terms.contains { $0.effect == .requires }
        if seeksCompany || !needs.rules.spread.isEmpty {
            parked[.neighbours, default: []].insert(pod)
        }
    }

    mutating func delay(_ pod: ObjectReference, until time: WallTime) {
        if entries[pod]?.isQueued == false { delayed[pod] = time }
    }

    mutating func fire(_ trigger: Trigger) {
        if parked[trigger]?.isEmpty == false { fired.insert(trigger) }
    }

    /// Queues the pods whose trigger has fired or whose delay has passed.
    mutating func wake(now: WallTime) {
        for (pod, time) in delayed where time <= now { enqueue(pod) }
        let isDue: Bool = now >= lastRetry.adding(seconds: 1) || now < lastRetry
        for trigger in fired where isDue || parked[trigger]?.count ?? 0 <= Self.promptRetriesMax {
            fired.remove(trigger)
            for pod in parked.removeValue(forKey: trigger) ?? [] { enqueue(pod) }
            if isDue { lastRetry = now }
        }
    }

    private mutating func unpark(_ pod: ObjectReference) {
        if !delayed.isEmpty { delayed[pod] = nil }
        for trigger in Array(parked.keys) { parked[trigger]?.remove(pod) }
    }
}
