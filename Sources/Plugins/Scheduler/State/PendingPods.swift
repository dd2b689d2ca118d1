import Basics
import Reconciling

/// The pods without a node: queued for an attempt, or parked until one is worthwhile.
struct PendingPods: Sendable {
    /// Above this number, unschedulable pods are retried at most once a second.
    private static let promptRetriesMax: Int = 100
    /// No pod stays parked for longer, in case a change that helps it has fired no trigger.
    private static let parkedSecondsMax: Int64 = 300

    /// A kind of change that may make a pod schedulable.
    enum Trigger: Sendable, Hashable {
        /// What nodes offer has changed. Every parked pod waits for this.
        case nodes
        /// A pod, or a plan for one, has stopped being in the way.
        case room
        /// A pod was placed in the namespace; nil for any.
        case neighbours(String?)
        case storage
        /// Devices were published or released.
        case devices
        case claim(ObjectReference)
    }

    struct Entry: Sendable {
        let uid: String
        let created: WallTime
        var needs: PodNeeds
        /// Set only for metrics.
        var queued: MonotonicTime?
        /// Consecutive attempts that ended in an error or a failed write.
        var errors: Int = 0
        var isQueued: Bool = false
        /// Empty unless the pod is parked.
        var triggers: [Trigger] = []
    }

    var entries: [ObjectReference: Entry] = [:]
    var queue: PodQueue = PodQueue()
    /// The number of entries by namespace.
    private var counts: [String: Int] = [:]
    private var parked: [Trigger: Set<ObjectReference>] = [:]
    private var delayed: [ObjectReference: WallTime] = [:]
    private var fired: Set<Trigger> = []
    private var lastRetry: WallTime = WallTime(seconds: 0)
    /// When all parked pods are retried.
    private var sweep: WallTime?

    var hasQueued: Bool { !queue.isEmpty }
    var hasWork: Bool { hasQueued || !fired.isEmpty }

    var nextRetry: WallTime? {
        let throttled: WallTime? = fired.isEmpty ? nil : lastRetry.adding(seconds: 1)
        return (Array(delayed.values) + [throttled, sweep].compactMap { $0 }).min()
    }

    /// Queues a new or changed pod.
    mutating func add(_ pod: ObjectReference, _ entry: Entry) {
        unpark(pod)
        if entries.updateValue(entry, forKey: pod) == nil { counts.adjust(pod.namespace, by: 1) }
        enqueue(pod)
    }

    mutating func enqueue(_ pod: ObjectReference) {
        guard let index = entries.index(forKey: pod), !entries.values[index].isQueued else {
            return
        }
        let entry: Entry = entries.values[index]
        entries.values[index].isQueued = true
        unpark(pod)
        queue.append(pod, PodQueue.Rank(entry.needs), created: entry.created)
    }

    mutating func remove(_ pod: ObjectReference) {
        unpark(pod)
        guard entries.removeValue(forKey: pod) != nil else { return }
        counts.adjust(pod.namespace, by: -1)
        if counts[pod.namespace] == nil { queue.forget(pod.namespace) }
        if entries.isEmpty { self = PendingPods() }
    }

    mutating func take(effortLeft: Int) -> (pod: ObjectReference, needs: PodNeeds)? {
        while let (pod, rank) = queue.take(effortLeft: effortLeft) {
            guard let entry: Entry = entries[pod], entry.isQueued,
                PodQueue.Rank(entry.needs) == rank
            else { continue }
            entries[pod]?.isQueued = false
            return (pod, entry.needs)
        }
        return nil
    }

    /// Sets the pod aside until one of the triggers fires, or one that follows from its needs.
    mutating func park(_ pod: ObjectReference, until given: [Trigger], now: WallTime) {
        guard let needs: PodNeeds = entries[pod]?.needs else { return }
        var triggers: [Trigger] = given + [.nodes]
        if !needs.footprint.claims.isEmpty { triggers.append(.storage) }
        let sought: [AffinityTerm] = needs.footprint.terms.filter { $0.effect == .requires }
        if !sought.isEmpty || !needs.rules.spread.isEmpty {
            // When the last pod of a group has left, this one may be the first.
            triggers += [.room, .neighbours(sought.allSatisfy(\.isLocal) ? pod.namespace : nil)]
        }
        for trigger in triggers { parked[trigger, default: []].insert(pod) }
        entries[pod]?.triggers += triggers
        sweep = sweep ?? now.adding(seconds: Self.parkedSecondsMax)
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
        if let time: WallTime = sweep, time <= now {
            for pod in parked[.nodes] ?? [] { enqueue(pod) }
        }
        let isDue: Bool = now >= lastRetry.adding(seconds: 1) || now < lastRetry
        for trigger in fired where isDue || parked[trigger]?.count ?? 0 <= Self.promptRetriesMax {
            fired.remove(trigger)
            for pod in parked.removeValue(forKey: trigger) ?? [] { enqueue(pod) }
            if isDue { lastRetry = now }
        }
        if parked.isEmpty { sweep = nil }
    }

    private mutating func unpark(_ pod: ObjectReference) {
        if !delayed.isEmpty { delayed[pod] = nil }
        guard let triggers: [Trigger] = entries[pod]?.triggers, !triggers.isEmpty else { return }
        entries[pod]?.triggers = []
        for trigger in triggers {
            parked[trigger]?.remove(pod)
            if parked[trigger]?.isEmpty == true { parked[trigger] = nil }
        }
    }
}
