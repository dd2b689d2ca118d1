/// Applies the pod's terms to the pods on nodes, and their terms to the pod.
struct InterPodAffinity: DomainPlugin, ScorePlugin {
    /// How strongly another pod's required affinity attracts a pod that matches it.
    var hardWeight: Int = 1
    /// Skips scoring for pods that have no preferred terms of their own.
    var ignoresOthersPreferences: Bool = false

    func rules(for pod: PodNeeds, _ cluster: inout ClusterState) -> [DomainRule] {
        let required: [AffinityTerm] = pod.footprint.terms.filter { $0.effect == .requires }
        let company: Tally.Subject = .pods(required.map(\.selector), except: .nominated)
        let sought: [Int] = cluster.tally(company, overEach: required.map(\.scope))
        let avoided: [Int] = pod.footprint.terms.filter { $0.effect == .forbids }.map {
            cluster.tally($0.targets, over: $0.scope)
        }
        let hostile: [Int] = cluster.terms(selecting: pod.footprint).filter {
            $0.effect == .forbids
        }.map {
            cluster.tally(.carriers($0), over: $0.scope)
        }
        if sought.isEmpty, avoided.isEmpty, hostile.isEmpty { return [] }
        // Otherwise the first pod of a group that wants to be together could never start.
        let mayBeFirst: Bool = required.allSatisfy {
            $0.selector.matches(pod.footprint, cluster.namespaces)
        }
        let lonely: Refusal = .final("node(s) didn't match pod affinity rules")
        let crowded: Refusal = .forNow("node(s) didn't match pod anti-affinity rules")
        let unwanted: Refusal = .forNow("node(s) didn't satisfy existing pods anti-affinity rules")
        let near: DomainRule.Limit = .present(unlessEmpty: mayBeFirst ? sought : nil)
        var rules: [DomainRule] = sought.map {
            DomainRule(tally: $0, limit: near, violation: lonely, unlabeled: lonely)
        }
        rules += avoided.map { DomainRule(tally: $0, limit: .absent, violation: crowded) }
        rules += hostile.map { DomainRule(tally: $0, limit: .absent, violation: unwanted) }
        return rules
    }

    func scorer(for pod: PodNeeds, _ cluster: inout ClusterState) -> Scorer? {
        var weighted: [(tally: Int, weight: Int)] = []
        for term in pod.footprint.terms {
            guard case .prefers(let weight) = term.effect else { continue }
            weighted.append((cluster.tally(term.targets, over: term.scope), weight))
        }
        if weighted.isEmpty, ignoresOthersPreferences { return nil }
        for term in cluster.terms(selecting: pod.footprint) where term.effect != .forbids {
            let weight: Int = if case .prefers(let own) = term.effect { own } else { hardWeight }
            weighted.append((cluster.tally(.carriers(term), over: term.scope), weight))
        }
        guard !weighted.isEmpty else { return nil }
        return { [weighted] nodes, cluster in
            var sums = [Int](repeating: 0, count: nodes.count)
            for (tally, weight) in weighted {
                for (position, node) in nodes.enumerated() {
                    sums[position] += weight * (cluster.tallies[tally].count(at: node) ?? 0)
                }
            }
            let low: Int = sums.min() ?? 0
            return sums.map { $0 - low }.normalized
        }
    }
}

extension AffinityTerm {
    fileprivate var scope: Topology.Scope { Topology.Scope(key: topologyKey) }
    fileprivate var targets: Tally.Subject { .pods([selector], except: nil) }
}
