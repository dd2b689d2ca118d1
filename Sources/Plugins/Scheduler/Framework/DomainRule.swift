/// Limits the number of certain pods in a node's topology domain.
struct DomainRule: Sendable {
    enum Limit: Sendable {
        case absent
        /// At least one, unless all of these tallies are empty.
        case present(unlessEmpty: [Int]?)
        /// At most this many more than in the emptiest domain.
        case skew(Int, minDomains: Int)
    }

    let tally: Int
    let limit: Limit
    let violation: Refusal
    /// For a node outside every domain; nil admits it.
    var unlabeled: Refusal?

    func refusal(_ node: Int, _ cluster: ClusterState) -> Refusal? {
        guard let count: Int = cluster.tallies[tally].count(at: node) else { return unlabeled }
        return allowedCounts(cluster).contains(count) ? nil : violation
    }

    func removeRefused(from nodes: inout [Int], _ cluster: ClusterState) {
        let counts: Tally = cluster.tallies[tally]
        let allowed: ClosedRange<Int> = allowedCounts(cluster)
        let needsLabel: Bool = unlabeled != nil
        nodes.removeAll { node in
            guard let count: Int = counts.count(at: node) else { return needsLabel }
            return !allowed.contains(count)
        }
    }

    private func allowedCounts(_ cluster: ClusterState) -> ClosedRange<Int> {
        switch limit {
        case .absent: return 0...0
        case .present(let group):
            let isFirst: Bool = group?.allSatisfy { cluster.tallies[$0].total == 0 } ?? false
            return (isFirst ? 0 : 1)...Int.max
        case .skew(let skew, let minDomains):
            let hasEnough: Bool = cluster.tallies[tally].topology.domainCount >= minDomains
            return Int.min...(skew + (hasEnough ? cluster.tallies[tally].minimum : 0))
        }
    }
}
