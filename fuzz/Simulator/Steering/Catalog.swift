/// The names that steer a seed, and what they mean.
public enum Catalog {
    typealias Row = (name: String, summary: String)

    /// Faults that last for as long as faults strike.
    static let conditions: [Row] = [
        ("loss", "up to 30% of the packets are lost"),
        ("duplicates", "up to 20% of Raft's packets arrive twice"),
        ("late", "packets arrive up to 3 s late, and out of order"),
        ("rush", "more clients come, and hardly pause"),
        ("drift", "clocks run up to 30% fast or slow"),
        ("slowness", "all disks are slow; in the end links too, and the leader dies"),
        ("hungDisk", "in the end followers' disks hang, and the operator acts meanwhile"),
    ]

    /// What seeds draw besides faults.
    static let features: [Row] = [
        ("watchers", "clients that watch keys"),
        ("limits", "small limits on bytes in flight and uncommitted"),
        ("readLeases", "leaders answer reads by a lease"),
        ("users", "authentication is switched on and off"),
        ("priorities", "leader priorities and witnesses"),
    ]

    static let faults: [Row] = FaultKind.allCases.map { ($0.rawValue, $0.summary) } + conditions

    /// Every name with its meaning, under the flags that take it.
    public static var text: String {
        let scenarios: [Row] = NamedScenario.allCases.map { ($0.rawValue, $0.fault.summary) }
        return [
            section("Scenarios, for --scenario:", scenarios),
            section("Faults, for --only and --without:", faults),
            section("Features, for --without:", features),
        ].joined(separator: "\n\n")
    }

    private static func section(_ heading: String, _ rows: [Row]) -> String {
        let width: Int = rows.map(\.name.count).max() ?? 0
        return rows.reduce(heading) { "\($0)\n  \($1.name.padded(width + 2))\($1.summary)" }
    }
}

extension FaultKind {
    var summary: String {
        switch self {
        case .partition: "the network splits into two groups"
        case .oneWay: "several links lose one direction"
        case .isolate: "a replica loses all its links"
        case .isolateLeader: "the leader loses all its links"
        case .oneWayLink: "one link of the leader loses one direction"
        case .bridge: "two groups are split, and one replica reaches both"
        case .flap: "one link of the leader goes down and up repeatedly"
        case .splitChange: "the network splits while a member change is uncommitted"
        case .clog: "a replica's links hold packets back for up to 2 s"
        case .kill: "a process is killed"
        case .powerCut: "a replica loses power, and unsynced writes with it"
        case .blackout: "all replicas lose power"
        case .pause: "a process stands still for up to 8 s"
        case .slowDisk: "one disk becomes slow, or recovers"
        case .clockJump: "a monotonic clock jumps ahead by up to 10 s"
        case .wallClockSet: "a wall clock is set wrong by up to an hour"
        case .syncError: "a sync of the log fails"
        case .fullDisk: "a disk is full"
        case .lowDisk: "a disk is nearly full"
        case .bitRot: "a bit flips in the log"
        case .spareRot: "a bit flips in unused log space"
        case .misdirectedWrite: "a sector of the log overwrites another"
        case .misread: "one read of the log returns a wrong bit"
        case .keyspaceRot: "a bit flips in the keyspace"
        case .wrongState: "a replica's state diverges, with valid checksums"
        case .lostDirectory: "a replica loses its data and is replaced"
        case .snapshotCut: "a snapshot transfer is interrupted"
        case .transfer: "leadership is transferred"
        case .churn: "members are added or removed"
        case .rashChange: "the operator asks for members whose quorum needs one that is down"
        case .learner: "a learner is added"
        case .lostLearner: "a learner loses its data"
        case .removedJoiner: "a new member is removed before it votes"
        case .defragment: "a keyspace is defragmented"
        case .move: "a replica changes its address"
        }
    }

    /// The smallest cluster in which it can happen.
    var replicasMin: Int {
        switch self {
        case .isolateLeader, .oneWayLink, .bridge, .flap, .splitChange, .syncError, .bitRot,
            .spareRot, .misdirectedWrite, .misread, .wrongState, .lostDirectory, .rashChange:
            3
        case .partition, .oneWay, .isolate, .clog, .transfer, .move: 2
        default: 1
        }
    }

    /// Whether only a new learner makes sure that it happens.
    var needsLearner: Bool { self == .learner || self == .lostLearner || self == .snapshotCut }
}
