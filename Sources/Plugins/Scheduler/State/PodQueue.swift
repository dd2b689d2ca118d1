import Basics
import PodRules
import Reconciling

/// The order of the pods that are ready for an attempt.
///
/// The highest rank goes first, and within a rank the namespace that has had the least work. A
/// namespace that is more than `leadMax` ahead of another waits for it, whatever their ranks.
/// Work counts per priority, so cheap, important pods do not pay for their namespace's others.
struct PodQueue: Sendable {
    /// What an attempt counts beside its effort, in the units of `Round.effort`.
    private static let attemptWork: Int = 100
    private static let leadMax: Int = Round.effortMax

    /// By priority, then ordinary before costly pods.
    struct Rank: Sendable, Hashable, Comparable {
        let priority: Int64
        let isCostly: Bool

        init(_ needs: PodNeeds) {
            (priority, isCostly) = (needs.footprint.priority, needs.rules.size.isCostly)
        }

        static func < (left: Rank, right: Rank) -> Bool {
            (left.priority, left.isCostly ? 0 : 1) < (right.priority, right.isCostly ? 0 : 1)
        }
    }

    /// Oldest first among the pods that were queued together.
    private struct Lane: Sendable {
        typealias Item = (created: WallTime, pod: ObjectReference)
        /// Sorted, with the next pod last.
        var front: [Item] = []
        var arrivals: [Item] = []

        var isEmpty: Bool { front.isEmpty && arrivals.isEmpty }

        mutating func take() -> ObjectReference? {
            if front.isEmpty { (front, arrivals) = (arrivals.sorted { $0 > $1 }, []) }
            return front.popLast()?.pod
        }
    }

    private struct Account: Sendable {
        var work: Int = 0
        var latestEffort: Int = 0
    }

    /// By namespace. No lane is empty.
    private var lanes: [String: [Rank: Lane]] = [:]
    /// By namespace and priority.
    private var accounts: [String: [Int64: Account]] = [:]
    /// The least work among the namespaces in line. One that returns starts with at least this
    /// much.
    private var level: Int = 0
    /// The next turns, the first one last.
    private var turns: [(namespace: String, rank: Rank, work: Int)] = []
    /// The priority of the round's latest pod; nil before its first.
    private var ceiling: Int64?

    var isEmpty: Bool { lanes.isEmpty }

    mutating func append(_ pod: ObjectReference, _ rank: Rank, created: WallTime) {
        if lanes.isEmpty { forgiveLeads() }
        lanes[pod.namespace, default: [:]][rank, default: Lane()].arrivals.append((created, pod))
    }

    /// Nobody is waiting, so a lead shrinks to one turn. Otherwise it would grow with every retry.
    private mutating func forgiveLeads() {
        let workMax: Int = level + Self.attemptWork
        accounts = accounts.mapValues { own in
            own.mapValues { Account(work: min($0.work, workMax), latestEffort: $0.latestEffort) }
        }
    }

    /// For a namespace that has no pending pod left.
    mutating func forget(_ namespace: String) {
        lanes[namespace] = nil
        accounts[namespace] = nil
    }

    mutating func startRound() { (turns, ceiling) = ([], nil) }

    /// Nil ends the round. After its first pod, a round does not go back to a higher priority, and
    /// does not keep its bindings waiting for an attempt that is likely to exceed `effortLeft`.
    mutating func take(effortLeft: Int) -> (pod: ObjectReference, rank: Rank)? {
        if turns.isEmpty { planTurns() }
        guard let (namespace, rank, work) = turns.popLast(),
            ceiling == nil || accounts[namespace]?[rank.priority]?.latestEffort ?? 0 <= effortLeft,
            let pod: ObjectReference = lanes[namespace]?[rank]?.take()
        else { return nil }
        if lanes[namespace]?[rank]?.isEmpty == true { lanes[namespace]?[rank] = nil }
        if lanes[namespace]?.isEmpty == true { lanes[namespace] = nil }
        accounts[namespace, default: [:]][rank.priority, default: Account()].work = work
        ceiling = rank.priority
        return (pod, rank)
    }

    mutating func charge(_ namespace: String, priority: Int64, effort: Int) {
        accounts[namespace]?[priority]?.work += Self.attemptWork + effort
        accounts[namespace]?[priority]?.latestEffort = effort
    }

    private mutating func planTurns() {
        var line: [(namespace: String, rank: Rank, work: Int)] = lanes.compactMap { name, own in
            own.keys.max().map { (name, $0, max(level, accounts[name]?[$0.priority]?.work ?? 0)) }
        }
        level = line.map(\.work).min() ?? level
        let (workMax, priorityMax): (Int, Int64) = (level + Self.leadMax, ceiling ?? .max)
        line.removeAll { $0.work > workMax || $0.rank.priority > priorityMax }
        let top: Rank? = line.map(\.rank).max()
        line.removeAll { $0.rank != top }
        let least: Int = line.map(\.work).min() ?? 0
        line.removeAll { $0.work >= least + Self.attemptWork }
        turns = line.sorted { ($0.work, $0.namespace) > ($1.work, $1.namespace) }
    }
}
