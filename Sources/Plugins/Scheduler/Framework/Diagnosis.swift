/// Why no node took a pod, in the form that Kubernetes reports it.
struct Diagnosis {
    private let nodeCount: Int
    private let reasons: String
    /// The nodes on which removing pods might help.
    private(set) var contested: [Int] = []

    init(_ search: inout NodeSearch, _ cluster: inout ClusterState) {
        var counts: [String: Int] = [:]
        for node in cluster.searchOrder() {
            guard let refusal: Refusal = search.refusal(node, cluster) else { continue }
            if !refusal.isFinal { contested.append(node) }
            for reason in refusal.reasons { counts[reason, default: 0] += 1 }
        }
        nodeCount = cluster.nodeCount
        reasons = Self.list(counts)
    }

    /// For a cause that does not depend on the node.
    init(_ refusal: Refusal, nodeCount: Int) {
        self.nodeCount = nodeCount
        reasons = refusal.reasons.joined(separator: ", ")
    }

    var message: String {
        guard nodeCount > 0 else { return "no nodes available to schedule pods" }
        return "0/\(nodeCount) nodes are available: \(reasons.prefix(800))."
    }

    var messageWithoutVictims: String {
        guard nodeCount > 0 else { return message }
        let outcome: String = Self.list([
            "No preemption victims found for incoming pod": contested.count,
            "Preemption is not helpful for scheduling": nodeCount - contested.count,
        ])
        return "\(message) no new claims to deallocate, "
            + "preemption: 0/\(nodeCount) nodes are available: \(outcome)."
    }

    private static func list(_ counts: [String: Int]) -> String {
        let parts: [String] = counts.filter { $0.value > 0 }.map { "\($0.value) \($0.key)" }
        return parts.sorted().joined(separator: ", ")
    }
}
