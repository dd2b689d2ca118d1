/// Why a node cannot take a pod. Tools match on the reasons, so they are Kubernetes' own.
struct Refusal: Sendable, Hashable, Error {
    var reasons: [String]
    /// Removing other pods cannot help.
    var isFinal: Bool

    static func final(_ reason: String) -> Refusal { Refusal(reasons: [reason], isFinal: true) }
    static func forNow(_ reason: String) -> Refusal { Refusal(reasons: [reason], isFinal: false) }
}

/// Returns nil if the node can take the pod.
typealias Filter = @Sendable (_ node: Int, _ cluster: ClusterState) -> Refusal?
/// Returns a score from 0 to 100 for each node, or none if all are equal.
typealias Scorer = @Sendable (_ nodes: [Int], _ cluster: ClusterState) -> [Int]

/// Plugins prepare a function once for all pods with the same needs, or nil if they have no say.
protocol FilterPlugin: Sendable {
    /// If false, the filter runs only once for each node that passes it.
    var dependsOnPods: Bool { get }

    func filter(for pod: PodNeeds, _ cluster: inout ClusterState) -> Filter?
}

protocol ScorePlugin: Sendable {
    func scorer(for pod: PodNeeds, _ cluster: inout ClusterState) -> Scorer?
}

extension [Int] {
    /// Scaled so that the largest is 100.
    var normalized: [Int] {
        guard let top: Int = self.max(), top > 0 else { return [] }
        return map { $0 * 100 / top }
    }
}
