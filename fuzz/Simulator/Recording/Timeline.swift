import Documents
import Raft
import ReplicaCore

/// What the replicas and the network went through. Times are the world's, in microseconds, and
/// each state holds until the next of its list.
struct Timeline {
    struct State: Equatable {
        var name: String
        var term: UInt64 = 0
    }

    struct Log: Equatable {
        var last: UInt64
        var lastTerm: UInt64
        var commit: UInt64
        var applied: UInt64
        var members: Membership
    }

    /// By replica.
    private var logs: [[(time: UInt64, log: Log)]]
    private(set) var lanes: [[(time: UInt64, state: State)]]
    private(set) var cuts: [(time: UInt64, links: [Network.Link])] = []
    private var committed: [(time: UInt64, members: Membership)] = []
    /// The replica of each member id that has run.
    private var numbers: [UInt64: Int] = [:]
    var phases: [(time: UInt64, name: String)] = [(0, "faults")]
    var faults: [(time: UInt64, kind: FaultKind, replica: Int?)] = []
    var clientFaults: [(time: UInt64, end: UInt64, kind: ClientFault, client: Int, text: String)] =
        []

    init(replicas: Int) {
        lanes = Array(repeating: [], count: replicas)
        logs = Array(repeating: [], count: replicas)
    }

    /// Notes what has changed since the last step.
    mutating func observe(_ replicas: [SimulatedReplica], _ network: Network, now: UInt64) {
        for replica in replicas {
            let state: State = Self.state(of: replica, now: now)
            note(state, replica.process?.core.raft, lane: replica.number - 1, now: now)
        }
        let links: [Network.Link] = network.cuts(among: replicas.map(\.number))
        if links != cuts.last?.links { cuts.append((now, links)) }
    }

    mutating func note(_ state: State, _ raft: Raft?, lane: Int, now: UInt64) {
        if lanes[lane].last?.state != state { lanes[lane].append((now, state)) }
        guard let raft else { return }
        numbers[raft.id] = lane + 1
        let log = Log(
            last: raft.lastIndex, lastTerm: raft.lastTerm, commit: raft.commitIndex,
            applied: raft.appliedIndex, members: raft.membership)
        if logs[lane].last?.log != log { logs[lane].append((now, log)) }
    }

    mutating func note(committed members: Membership, now: UInt64) {
        if committed.last?.members != members { committed.append((now, members)) }
    }

    private static func state(of replica: SimulatedReplica, now: UInt64) -> State {
        guard let process = replica.process else { return State(name: "down") }
        guard replica.pausedUntil <= now else { return State(name: "paused") }
        guard let raft = process.core.raft, !raft.isBlank else { return State(name: "joining") }
        return State(raft)
    }

    var json: JSON {
        func names(_ members: Membership) -> JSON {
            .string(members.text { id in numbers[id].map { "\($0)" } ?? "new" })
        }
        var json: JSON = ["phases": .list(phases) { ["time": .number($0), "name": .string($1)] }]
        json["members"] = .list(committed) { ["time": .number($0), "name": names($1)] }
        json["lanes"] = .list(lanes) { lane in
            .list(lane) { time, state in
                ["time": .number(time), "name": .string(state.name), "term": .number(state.term)]
            }
        }
        json["logs"] = .list(logs) { lane in
            .list(lane) { time, log in
                [
                    "time": .number(time), "last": .string("\(log.lastTerm)/\(log.last)"),
                    "commit": .number(log.commit), "applied": .number(log.applied),
                    "members": names(log.members),
                ]
            }
        }
        json["cuts"] = .list(cuts) { time, links in
            ["time": .number(time), "links": .list(links) { [.number($0.from), .number($0.to)] }]
        }
        json["faults"] = .list(faults) { time, kind, replica in
            [
                "time": .number(time), "name": .string(kind.rawValue),
                "summary": .string(kind.summary), "replica": .number(replica ?? 0),
            ]
        }
        json["clientFaults"] = .list(clientFaults) { time, end, kind, client, text in
            [
                "time": .number(time), "end": .number(end), "name": .string(kind.rawValue),
                "client": .number(client), "text": .string(text),
            ]
        }
        return json
    }
}

extension Membership {
    /// Such as "voters 1 2 3, learners 4".
    func text(name: (UInt64) -> String) -> String {
        [("voters", voters), ("outgoing", outgoing), ("learners", learners)]
            .filter { !$1.isEmpty }.map { "\($0) \($1.map(name).sorted().joined(separator: " "))" }
            .joined(separator: ", ")
    }
}

extension Timeline.State {
    init(_ raft: Raft) {
        let name: String =
            switch raft.role {
            case .leader: "leader"
            case .candidate: "candidate"
            case .preCandidate: "pre-candidate"
            case .follower: raft.isLearner ? "learner" : "follower"
            }
        self.init(name: name, term: raft.term)
    }
}
