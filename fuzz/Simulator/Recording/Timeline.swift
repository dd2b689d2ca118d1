import Raft
import ReplicaCore

/// What the replicas and the network went through. Times are the world's, in microseconds, and
/// each state holds until the next of its list.
struct Timeline {
    struct State: Equatable {
        var name: String
        var term: UInt64 = 0
    }

    /// By replica.
    private(set) var lanes: [[(time: UInt64, state: State)]]
    private(set) var cuts: [(time: UInt64, links: [Network.Link])] = []
    var phases: [(time: UInt64, name: String)] = [(0, "faults")]
    var faults: [(time: UInt64, kind: FaultKind, replica: Int?)] = []

    init(replicas: Int) { lanes = Array(repeating: [], count: replicas) }

    /// Notes what has changed since the last step.
    mutating func observe(_ replicas: [SimulatedReplica], _ network: Network, now: UInt64) {
        for replica in replicas {
            let (lane, state) = (replica.number - 1, Self.state(of: replica, now: now))
            if lanes[lane].last?.state != state { lanes[lane].append((now, state)) }
        }
        let links: [Network.Link] = network.cuts(among: replicas.map(\.number))
        if links != cuts.last?.links { cuts.append((now, links)) }
    }

    private static func state(of replica: SimulatedReplica, now: UInt64) -> State {
        guard let process = replica.process else { return State(name: "down") }
        guard replica.pausedUntil <= now else { return State(name: "paused") }
        guard let raft = process.core.raft, !raft.isBlank else { return State(name: "joining") }
        let name: String =
            switch raft.role {
            case .leader: "leader"
            case .candidate: "candidate"
            case .preCandidate: "pre-candidate"
            case .follower: raft.isLearner ? "learner" : "follower"
            }
        return State(name: name, term: raft.term)
    }
}
