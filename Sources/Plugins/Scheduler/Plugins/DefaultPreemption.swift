import Basics
import Documents
import Kinds
import Objects
import Views

/// Finds the pods of lower priority whose removal makes room at the least cost.
struct DefaultPreemption: Sendable {
    struct Victim: Sendable {
        let pod: Object
        let footprint: Footprint
        let started: Int64

        init(_ pod: Object) {
            self.pod = pod
            footprint = Footprint(pod)
            started = CoreV1.Pod(pod).status.startTime?.seconds ?? .max
        }
    }

    struct Candidate: Sendable {
        let node: Int
        let victims: [Victim]
        /// Victims that their disruption budget does not cover.
        let violations: Int

        /// Compared in order; lower is better.
        var cost: (Int, Int64, Int64, Int, Int64) {
            let top: Int64 = victims.map(\.footprint.priority).max() ?? .min
            // The offset makes every victim add to the sum, even at a negative priority.
            let sum: Int64 = victims.reduce(Int64(0)) {
                $0.saturatingAdd($1.footprint.priority).saturatingAdd(1 << 31)
            }
            let started: Int64? = victims.filter { $0.footprint.priority == top }.map(\.started)
                .min()
            return (violations, top, sum, victims.count, -(started ?? 0))
        }
    }

    var candidatesPercentage: Int = 10
    var candidatesMin: Int = 100

    /// `approved` holds the victims' UIDs by node, if an extender has chosen them.
    func candidates(
        among nodes: [Int], approved: [String: [String]]?, _ search: inout NodeSearch,
        _ cluster: inout ClusterState, _ round: inout Round
    ) -> [Candidate] {
        let wanted: Int = max(candidatesMin, nodes.count * candidatesPercentage / 100)
        let priority: Int64 = search.needs.footprint.priority
        let start: Int = nodes.count > wanted ? round.random.below(nodes.count) : 0
        var found: [Candidate] = []
        var hasHarmless: Bool = false
        for node in nodes[start...] + nodes[..<start] {
            if found.count >= wanted, hasHarmless { break }
            let name: String = cluster.nodes[node].name
            guard cluster.loads[node].priorities.keys.contains(where: { $0 < priority }),
                approved == nil || approved?[name] != nil
            else { continue }
            let lower: [Victim] = round.occupants(of: name).filter {
                $0.footprint.priority < priority && approved?[name]?.contains($0.pod.uid) != false
            }
            guard
                let candidate = select(
                    lower, on: node, spares: approved == nil, &search, &cluster, &round)
            else { continue }
            found.append(candidate)
            if candidate.violations == 0 { hasHarmless = true }
        }
        return found
    }

    /// Removes all the pods, then spares as many as possible: first those that a budget protects.
    private func select(
        _ pods: [Victim], on node: Int, spares: Bool, _ search: inout NodeSearch,
        _ cluster: inout ClusterState, _ round: inout Round
    ) -> Candidate? {
        var removed: [Victim] = []
        defer { for victim in removed { cluster.count(victim.footprint, 1, on: node) } }
        for victim in pods where cluster.holds(victim.footprint, on: node) {
            cluster.count(victim.footprint, -1, on: node)
            removed.append(victim)
        }
        guard search.refusal(node, cluster) == nil else { return nil }
        if spares {
            // A pod that is already leaving is the cheapest victim.
            func rank(_ victim: Victim) -> (Int, Int64, Int64) {
                (round.isLeaving(victim.pod) ? 0 : 1, victim.footprint.priority, -victim.started)
            }
            // A budget's allowance goes to its least important pods.
            let ranked: [Victim] = removed.sorted { rank($0) < rank($1) }
            let (covered, protected) = round.splitByBudget(ranked)
            removed = []
            for victim in (covered + protected).reversed() {
                cluster.count(victim.footprint, 1, on: node)
                if search.refusal(node, cluster) == nil { continue }
                cluster.count(victim.footprint, -1, on: node)
                removed.append(victim)
            }
        }
        guard !removed.isEmpty else { return nil }
        let violations: Int = round.splitByBudget(removed).protected.count
        return Candidate(node: node, victims: removed, violations: violations)
    }
}
