import PodRules

/// A profile's filters and scorers, prepared for one `PodNeeds` at one version of the cluster.
struct NodeSearch: Sendable {
    private typealias WeightedScorer = (weight: Int, score: Scorer)

    /// What depends on one node and its own pods alone. It holds until the node's stamp changes.
    private struct Verdict: Sendable {
        var stamp: Int = -1
        var score: Int?
        var fits: Bool = false
    }

    let needs: PodNeeds
    let profile: Profile
    let version: Int
    /// Filters for the current pod alone.
    var extraFilters: [Filter] = []
    private var filters: [Filter] = []
    private var domainRules: [DomainRule] = []
    private var hasScorers: Bool = false
    private var localScorers: [WeightedScorer] = []
    private var relativeScorers: [WeightedScorer] = []
    /// The nodes to which the pod is pinned by name, as those of a DaemonSet are.
    private let named: [Int]?
    /// By node. Empty for a pinned pod.
    private var verdicts: [Verdict] = []

    init(
        _ needs: PodNeeds, _ profile: Profile, after previous: NodeSearch?,
        _ cluster: inout ClusterState
    ) {
        self.needs = needs
        self.profile = profile
        cluster.trimCaches()
        version = cluster.version
        let names: Set<String>? =
            profile.filters.contains(.nodeAffinity) ? needs.rules.nodeAffinity.nodeNames : nil
        named = names?.compactMap { cluster.index(of: $0) }.sorted()
        if named == nil {
            if let previous, previous.needs.judgesNodes(like: needs) {
                verdicts = previous.verdicts
            }
            verdicts += repeatElement(Verdict(), count: cluster.nodes.count - verdicts.count)
        }
        for name in PluginName.allCases where profile.filters.contains(name) {
            guard let plugin: any Sendable = profile.plugins[name] else { continue }
            if let local = plugin as? any FilterPlugin {
                if let filter: Filter = local.filter(for: needs, &cluster) {
                    filters.append(filter)
                }
            } else if let topological = plugin as? any DomainPlugin {
                domainRules += topological.rules(for: needs, &cluster)
            }
        }
    }

    // MARK: Filtering

    func refusal(_ node: Int, _ cluster: ClusterState) -> Refusal? {
        if let refusal: Refusal = Self.run(filters, node, cluster) { return refusal }
        for rule in domainRules {
            if let refusal: Refusal = rule.refusal(node, cluster) { return refusal }
        }
        return Self.run(extraFilters, node, cluster)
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
        let stamps: [Int] = cluster.stamps
        let wanted: Int = profile.sampleSize(of: order.count)
        var found: [Int] = []
        found.reserveCapacity(wanted)
        var batch: [Int] = []
        var unvisited: Int = order.count
        while unvisited > 0, found.count < wanted {
            if cursor >= order.count { cursor = 0 }
            let length: Int = min(unvisited, order.count - cursor, wanted)
            batch.removeAll(keepingCapacity: true)
            batch += order[cursor..<(cursor + length)]
            for rule in domainRules { rule.removeRefused(from: &batch, cluster) }
            for node in batch {
                if verdicts[node].stamp != stamps[node] {
                    let fits: Bool = Self.run(filters, node, cluster) == nil
                    verdicts[node] = Verdict(stamp: stamps[node], score: nil, fits: fits)
                }
                guard verdicts[node].fits,
                    extraFilters.isEmpty || Self.run(extraFilters, node, cluster) == nil
                else { continue }
                found.append(node)
                guard found.count == wanted else { continue }
                cursor = (order[cursor...].firstIndex(of: node) ?? cursor) + 1
                return found
            }
            cursor += length
            unvisited -= length
        }
        return found
    }

    // MARK: Scoring

    /// Of the latest feasible nodes, the one with the highest score; among equals the first with
    /// the fewest pods.
    mutating func best(of nodes: [Int], bonus: [String: Int], _ cluster: inout ClusterState) -> Int?
    {
        guard nodes.count > 1 else { return nodes.first }
        if !hasScorers { prepareScorers(&cluster) }
        var totals: [Int] = localScores(of: nodes, cluster)
        Self.add(relativeScorers, of: nodes, to: &totals, cluster)
        if !bonus.isEmpty {
            for position in nodes.indices {
                totals[position] += bonus[cluster.nodes[nodes[position]].name] ?? 0
            }
        }
        let top: Int = totals.max() ?? 0
        var best: (node: Int, pods: Int) = (nodes[0], .max)
        for position in nodes.indices where totals[position] == top {
            let pods: Int = cluster.loads[nodes[position]].pods
            if pods < best.pods { best = (nodes[position], pods) }
        }
        return best.node
    }

    private mutating func prepareScorers(_ cluster: inout ClusterState) {
        hasScorers = true
        for (name, weight) in profile.weights {
            guard let plugin = profile.plugins[name] as? any ScorePlugin,
                let scorer: Scorer = plugin.scorer(for: needs, &cluster)
            else { continue }
            if plugin.isLocal {
                localScorers.append((weight, scorer))
            } else {
                relativeScorers.append((weight, scorer))
            }
        }
    }

    private mutating func localScores(of nodes: [Int], _ cluster: ClusterState) -> [Int] {
        let unscored: [Int] = named == nil ? nodes.filter { verdicts[$0].score == nil } : nodes
        var scores = [Int](repeating: 0, count: unscored.count)
        if !unscored.isEmpty { Self.add(localScorers, of: unscored, to: &scores, cluster) }
        if named != nil { return scores }
        for (node, score) in zip(unscored, scores) { verdicts[node].score = score }
        return nodes.map { verdicts[$0].score ?? 0 }
    }

    private static func add(
        _ scorers: [WeightedScorer], of nodes: [Int], to totals: inout [Int],
        _ cluster: ClusterState
    ) {
        for scorer in scorers {
            let scores: [Int] = scorer.score(nodes, cluster)
            for position in scores.indices { totals[position] += scorer.weight * scores[position] }
        }
    }
}
