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
///
/// A filter reads only the node, its load, and what `PodNeeds.judgesNodes(like:)` compares.
protocol FilterPlugin: Sendable {
    func filter(for pod: PodNeeds, _ cluster: inout ClusterState) -> Filter?
}

/// Filters by the pods on other nodes too.
protocol DomainPlugin: Sendable {
    func rules(for pod: PodNeeds, _ cluster: inout ClusterState) -> [DomainRule]
}

protocol ScorePlugin: Sendable {
    /// Whether a score reads no more than a filter may. It is then kept until the node changes.
    var isLocal: Bool { get }

    func scorer(for pod: PodNeeds, _ cluster: inout ClusterState) -> Scorer?
}

extension ScorePlugin {
    var isLocal: Bool { false }
}

extension [Int] {
    /// Scaled so that the largest is 100.
    var normalized: [Int] {
        guard let top: Int = self.max(), top > 0 else { return [] }
        return map { $0 * 100 / top }
    }
}
