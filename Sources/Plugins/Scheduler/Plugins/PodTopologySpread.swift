import Documents
import Glibc
import Objects
import Views

struct PodTopologySpread: DomainPlugin, ScorePlugin {
    private struct Constraint: Sendable {
        let tally: Int
        let maxSkew: Int
        let minDomains: Int
        /// 1 if the pod matches its own selector.
        let ownCount: Int
    }

    private static let system: [JSON] = [
        ["maxSkew": 3, "topologyKey": .string(Topology.hostname)],
        ["maxSkew": 5, "topologyKey": .string(Topology.zone)],
    ]

    /// Spread the pods of one controller if they have no constraints; nil for the built-in ones.
    var defaults: [JSON]?

    func rules(for pod: PodNeeds, _ cluster: inout ClusterState) -> [DomainRule] {
        let constraints: [Constraint] = resolve(pod, hard: true, &cluster)
        guard !constraints.isEmpty else { return [] }
        let reason: String = "node(s) didn't match pod topology spread constraints"
        let skewed: Refusal = .forNow(reason)
        let unlabeled: Refusal = .final(reason + " (missing required label)")
        return constraints.map {
            DomainRule(
                tally: $0.tally, limit: .skew($0.maxSkew - $0.ownCount, minDomains: $0.minDomains),
                violation: skewed, unlabeled: unlabeled)
        }
    }

    func scorer(for pod: PodNeeds, _ cluster: inout ClusterState) -> Scorer? {
        let constraints: [Constraint] = resolve(pod, hard: false, &cluster)
        guard !constraints.isEmpty else { return nil }
        let needsLabels: Bool = !usesSystemDefaults(pod)
        return { nodes, cluster in
            // Negative for a node without the labels, which scores lowest.
            var costs = [Double](repeating: needsLabels ? -2 : 0, count: nodes.count)
            for constraint in constraints {
                let tally: Tally = cluster.tallies[constraint.tally]
                let weight: Double = log(Double(Self.domains(of: nodes, tally.topology) + 2))
                let base = Double(constraint.maxSkew - 1)
                for position in nodes.indices {
                    guard let count: Int = tally.count(at: nodes[position]) else { continue }
                    costs[position] = max(costs[position], 0) + (Double(count) * weight + base)
                }
            }
            return Self.scores(costs)
        }
    }

    private static func scores(_ costs: [Double]) -> [Int] {
        var scores = [Int](repeating: 0, count: costs.count)
        var (low, high): (Int, Int) = (.max, 0)
        for position in costs.indices {
            let cost = Int(costs[position] + 0.5)
            scores[position] = cost
            if cost >= 0 { (low, high) = (min(low, cost), max(high, cost)) }
        }
        for position in scores.indices {
            let cost: Int = scores[position]
            if cost < 0 {
                scores[position] = 0
            } else {
                scores[position] = cost == low ? 100 : 100 * (high + low - cost) / high
            }
        }
        return scores
    }

    private static func domains(of nodes: [Int], _ topology: Topology) -> Int {
        var seen = [Bool](repeating: false, count: topology.domainCount)
        var count: Int = 0
        for node in nodes {
            if count == topology.domainCount { break }
            let domain = Int(topology.domains[node])
            guard domain >= 0, !seen[domain] else { continue }
            seen[domain] = true
            count += 1
        }
        return count
    }

    private func usesSystemDefaults(_ pod: PodNeeds) -> Bool {
        pod.rules.spread.isEmpty && defaults == nil
    }

    private func resolve(_ pod: PodNeeds, hard: Bool, _ cluster: inout ClusterState) -> [Constraint]
    {
        let hasOwn: Bool = !pod.rules.spread.isEmpty
        guard hasOwn || pod.footprint.ownerUID != nil else { return [] }
        let listed: [JSON] = hasOwn ? pod.rules.spread : defaults ?? Self.system
        let chosen = listed.map { CoreV1.TopologySpreadConstraint($0) }
            .filter { ($0.whenUnsatisfiable == "DoNotSchedule") == hard }
        return chosen.map { constraint in
            var selector = PodSelector(namespaces: [pod.footprint.namespace])
            if hasOwn {
                // As in Kubernetes, an empty selector counts no pods.
                let labels: LabelSelector = constraint.labelSelector.parsed
                selector.labels = labels.isEverything ? .nothing : labels
            } else {
                selector.ownerUID = pod.footprint.ownerUID
            }
            var scope = Topology.Scope(key: constraint.topologyKey)
            if !usesSystemDefaults(pod) { scope.requiredKeys = chosen.map(\.topologyKey) }
            if constraint.nodeAffinityPolicy != "Ignore" { scope.affinity = pod.rules.nodeAffinity }
            if constraint.nodeTaintsPolicy == "Honor" { scope.tolerations = pod.rules.tolerations }
            return Constraint(
                tally: cluster.tally(.pods([selector], except: .terminating), over: scope),
                maxSkew: max(1, Int(Int32(clamping: constraint.maxSkew))),
                minDomains: Int(constraint.minDomains ?? 1),
                ownCount: selector.matches(pod.footprint, [:]) ? 1 : 0)
        }
    }
}
