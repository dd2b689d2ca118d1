import Informers

/// A profile's filters and scorers, prepared for one `PodNeeds` at one version of the cluster.
struct NodeSearch: Sendable {
    let needs: PodNeeds
    let profile: Profile
    let version: Int
    /// Filters for the current pod alone.
    var extraFilters: [Filter] = []
    private var nodeFilters: [Filter] = []
    private var podFilters: [Filter] = []
    private var scorers: [(weight: Int, score: Scorer)]?
    /// The nodes to which the pod is pinned by name, as those of a DaemonSet are.
    private let named: [Int]?
    /// For each node, the position in `outcomes` of what `nodeFilters` said; negative if unasked.
    private var verdicts: [Int8]
    private var outcomes: [Refusal?] = [nil]

    init(_ needs: PodNeeds, _ profile: Profile, _ cluster: inout ClusterState) {
        self.needs = needs
        self.profile = profile
        cluster.trimCaches()
        version = cluster.version
        verdicts = [Int8](repeating: -1, count: cluster.nodes.count)
        let names: Set<String>? =
            profile.filters.contains(.nodeAffinity) ? needs.rules.nodeAffinity.nodeNames : nil
        named = names?.compactMap { cluster.index(of: $0) }.sorted()
        for name in PluginName.allCases where profile.filters.contains(name) {
            guard let plugin = profile.plugins[name] as? any FilterPlugin,
                let filter: Filter = plugin.filter(for: needs, &cluster)
            else { continue }
            if plugin.dependsOnPods {
                podFilters.append(filter)
            } else {
                nodeFilters.append(filter)
            }
        }
    }

    mutating func refusal(_ node: Int, _ cluster: ClusterState) -> Refusal? {
        if verdicts[node] < 0 {
            let outcome: Refusal? = Self.run(nodeFilters, node, cluster)
            let position: Int = outcomes.firstIndex(of: outcome) ?? outcomes.count
            if position == outcomes.count { outcomes.append(outcome) }
            verdicts[node] = Int8(position)
        }
        if verdicts[node] > 0 { return outcomes[Int(verdicts[node])] }
        return Self.run(podFilters, node, cluster) ?? Self.run(extraFilters, node, cluster)
    }

    private static func run(_ filters: [Filter], _ node: Int, _ cluster: ClusterState) -> Refusal? {
        for filter in filters {
            if let refusal: Refusal = filter(node, cluster) { return refusal }
        }
        return nil
    }

    /// A sample of the nodes that fit, empty only if none does. Each search starts where the
    /// previous one ended.
    mutating func feasibleNodes(_ cluster: inout ClusterState, cursor: inout Int) -> [Int] {
        if let named { return named.filter { refusal($0, cluster) == nil } }
        let order: [Int] = cluster.searchOrder()
        let wanted: Int = profile.sampleSize(of: order.count)
        var found: [Int] = []
        for _ in order.indices {
            if cursor >= order.count { cursor = 0 }
            if refusal(order[cursor], cluster) == nil { found.append(order[cursor]) }
            cursor += 1
            if found.count == wanted { break }
        }
        return found
    }

    /// The node with the highest score; among equals the first with the fewest pods.
    mutating func best(of nodes: [Int], bonus: [String: Int], _ cluster: inout ClusterState) -> Int?
    {
        guard nodes.count > 1 else { return nodes.first }
        if scorers == nil {
            scorers = []
            for (name, weight) in profile.weights {
                guard let plugin = profile.plugins[name] as? any ScorePlugin,
                    let scorer: Scorer = plugin.scorer(for: needs, &cluster)
                else { continue }
                scorers?.append((weight, scorer))
            }
        }
        var totals: [Int] = nodes.map { bonus.isEmpty ? 0 : bonus[cluster.nodes[$0].name] ?? 0 }
        for scorer in scorers ?? [] {
            let scores: [Int] = scorer.score(nodes, cluster)
            for position in scores.indices { totals[position] += scorer.weight * scores[position] }
        }
        var best: Int = 0
        for position in nodes.indices where totals[position] >= totals[best] {
            let isEmptier = cluster.loads[nodes[position]].pods < cluster.loads[nodes[best]].pods
            if totals[position] > totals[best] || isEmptier { best = position }
        }
        return nodes[best]
    }
}
