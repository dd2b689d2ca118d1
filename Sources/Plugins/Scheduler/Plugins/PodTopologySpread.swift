import Documents
import Glibc
import Informers
import Objects
import Views

struct PodTopologySpread: FilterPlugin, ScorePlugin {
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

    let dependsOnPods: Bool = true
    /// Spread the pods of one controller if they have no constraints; nil for the built-in ones.
    var defaults: [JSON]?

    func filter(for pod: PodNeeds, _ cluster: inout ClusterState) -> Filter? {
        let constraints: [Constraint] = resolve(pod, hard: true, &cluster)
        guard !constraints.isEmpty else { return nil }
        let reason: String = "node(s) didn't match pod topology spread constraints"
        let skewed: Refusal = .forNow(reason)
        let unlabeled: Refusal = .final(reason + " (missing required label)")
        return { node, cluster in
            for constraint in constraints {
                let tally: Int = constraint.tally
                guard let count = cluster.tallies[tally].count(at: node) else { return unlabeled }
                let hasEnough = cluster.tallies[tally].topology.domainCount >= constraint.minDomains
                let minimum: Int = hasEnough ? cluster.tallies[tally].minimum : 0
                if count + constraint.ownCount - minimum > constraint.maxSkew { return skewed }
            }
            return nil
        }
    }

    func scorer(for pod: PodNeeds, _ cluster: inout ClusterState) -> Scorer? {
        let constraints: [Constraint] = resolve(pod, hard: false, &cluster)
        guard !constraints.isEmpty else { return nil }
        let needsLabels: Bool = !usesSystemDefaults(pod)
        return { nodes, cluster in
            // Nil for a node without the labels, which scores lowest.
            var costs = [Double?](repeating: needsLabels ? nil : 0, count: nodes.count)
            for constraint in constraints {
                let tally: Tally = cluster.tallies[constraint.tally]
                let weight: Double = log(Double(Self.domains(of: nodes, tally.topology) + 2))
                for (position, node) in nodes.enumerated() {
                    guard let count: Int = tally.count(at: node) else { continue }
                    let cost: Double = Double(count) * weight + Double(constraint.maxSkew - 1)
                    costs[position] = (costs[position] ?? 0) + cost
                }
            }
            let rounded: [Int] = costs.map { $0.map { Int($0 + 0.5) } ?? -1 }
            let high: Int = rounded.max() ?? 0
            let low: Int = rounded.lazy.filter { $0 >= 0 }.min() ?? 0
            return rounded.map { (cost: Int) -> Int in
                if cost < 0 { return 0 }
                return high == 0 ? 100 : 100 * (high + low - cost) / high
            }
        }
    }

    private static func domains(of nodes: [Int], _ topology: Topology) -> Int {
        var seen = [Bool](repeating: false, count: topology.domainCount)
        return nodes.count { node in
            let domain: Int = Int(topology.domains[node])
            guard domain >= 0, !seen[domain] else { return false }
            seen[domain] = true
            return true
        }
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
