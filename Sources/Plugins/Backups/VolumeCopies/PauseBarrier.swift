/// What one agent knows of the nodes with which it copies a namespace, and whether it may go on.
/// It is pure: reports and the time, in milliseconds of the agent's own clock, are passed in.
///
/// A node reports `holding` after its writers have stopped. If it sees that report from all nodes
/// before it resumes them, its pause contains the instant at which the last node stopped. No
/// clocks are compared.
package struct PauseBarrier: Sendable {
    /// How far a node has come. The numbers are stored.
    package enum Stage: Int, Codable, Sendable, CaseIterable {
        case started
        /// It has made the first, long pass over its volumes.
        case mirrored
        /// No other backup can run commands or pause pods on it.
        case hasTurn
        /// Its pods' first commands have run.
        case prepared
        case caughtUp
        /// Nothing enters its containers any more.
        case ready
        /// Its volumes do not change.
        case holding
    }

    /// The value of a node's key.
    package struct Report: Codable, Sendable, Equatable {
        package var stage: Stage
        /// Set once the node has given up the common instant.
        package var failure: String?

        package init(_ stage: Stage, failure: String? = nil) {
            (self.stage, self.failure) = (stage, failure)
        }
    }

    package enum Verdict: Sendable, Equatable {
        case reached
        case waiting(for: String)
        case broken(String)
    }

    private struct Peer {
        var report: Report = Report(.started)
        var heard: UInt64
        var hasLeft: Bool = false
    }

    /// A node repeats its report this often, and counts as lost after four such periods.
    package static let beatMilliseconds: UInt64 = 5_000

    private var peers: [String: Peer]

    package init(nodes: [String], now: UInt64) {
        peers = Dictionary(nodes.map { ($0, Peer(heard: now)) }) { first, _ in first }
    }

    /// Takes a node's report. They may come in any order.
    package mutating func hear(_ report: Report, from node: String, now: UInt64) {
        guard var peer = peers[node] else { return }
        if report.stage.rawValue > peer.report.stage.rawValue { peer.report.stage = report.stage }
        (peer.report.failure, peer.heard) = (peer.report.failure ?? report.failure, now)
        peers[node] = peer
    }

    /// Notes that the node's request has ended.
    package mutating func noteLeft(_ node: String) { peers[node]?.hasLeft = true }

    /// Whether all of these nodes have come as far as the stage.
    package func verdict(on stage: Stage, of nodes: [String], now: UInt64) -> Verdict {
        let behind = nodes.filter { peers[$0]?.report.stage.rawValue ?? 0 < stage.rawValue }
        for node in behind {
            if let failure = peers[node]?.report.failure { return .broken(failure) }
            if isGone(node, now: now) { return .broken("node \(node) stopped answering") }
        }
        return behind.first.map { .waiting(for: $0) } ?? .reached
    }

    /// Whether the node has left, or has been silent for too long.
    package func isGone(_ node: String, now: UInt64) -> Bool {
        peers[node].map { $0.hasLeft || $0.heard + 4 * Self.beatMilliseconds < now } ?? true
    }
}
