import Raft

/// The limits within which `StateSearch` visits every state: docs/reference/raft-fuzz.md.
public struct SearchBounds: Sendable, CustomStringConvertible {
    enum Name: Int, CaseIterable {
        // How often each of these happens on one path.
        case timeouts, heartbeats, entries, changes, crashes, snapshots, stalls, duplicates, reads
        case voters, learners, terms, messages, window, states

        var isCounted: Bool { rawValue < Self.voters.rawValue }

        var range: ClosedRange<Int> {
            switch self {
            case .voters: 1...SearchBounds.membersMax
            case .terms, .window: 1...15
            case .messages: 1...3
            case .states: 1...1_000_000_000
            default: 0...15
            }
        }
    }

    static let membersMax: Int = 5

    /// Heartbeats and the window may be `any`, because they still lead to finitely many states.
    static let unlimited: Int = .max

    /// In the order of `Name`.
    private var values: [Int] = [1, 2, 0, 1, 0, 0, 0, 0, 0, 3, 1, 2, 1, unlimited, 10_000_000]

    /// The defaults, changed by a list such as `voters=2,crashes=1`.
    public init(_ text: String = "") throws(Steering.Refusal) {
        for item in text.split(separator: ",") {
            let parts = item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = Name.allCases.first(where: { "\($0)" == parts[0] }) else {
                throw Steering.Refusal(
                    description: "--bounds does not take \(parts[0].debugDescription). It takes "
                        + Name.allCases.map { "\($0)" }.joined(separator: ", "))
            }
            if item == "heartbeats=any" || item == "window=any" {
                values[name.rawValue] = Self.unlimited
                continue
            }
            guard let value = parts.last.flatMap({ Int($0) }), name.range.contains(value) else {
                throw Steering.Refusal(
                    description: "--bounds: \(name) must be from \(name.range.lowerBound) to "
                        + "\(name.range.upperBound)")
            }
            values[name.rawValue] = value
        }
        guard members <= Self.membersMax else {
            throw Steering.Refusal(
                description: "--bounds: voters and learners are at most \(Self.membersMax) together"
                    + ", and learners is \(self[.learners]) here"
            )
        }
    }

    subscript(name: Name) -> Int { values[name.rawValue] }

    var members: Int { self[.voters] + self[.learners] }

    /// The first members: the voters from id 1 on, and then the learners.
    var membership: Membership {
        let ids: [UInt64] = (1...members).map { UInt64($0) }
        return Membership(
            voters: Array(ids[..<self[.voters]]), learners: Array(ids[self[.voters]...]))
    }

    /// The members of a group, which has one bit for each.
    func ids(in group: Int) -> [Int] { (1...members).filter { group >> ($0 - 1) & 1 == 1 } }

    /// The milestones whose causes these bounds permit. A search may still fail to reach one, for
    /// example because too few messages are in flight.
    public var allowed: Milestones {
        let changes: Bool = self[.changes] > 0 && members > 1
        let elects: Bool = self[.terms] > 1 && (changes || self[.timeouts] > 0 && self[.voters] > 1)
        let appends: Bool = changes || self[.entries] > 0 || self[.terms] > 2 && self[.timeouts] > 1
        return Milestones(where: { milestone in
            switch milestone {
            case .secondLeader: elects
            case .committedWrite: self[.entries] > 0
            case .overwrittenEntry: elects && appends
            case .unsyncedCrash: self[.crashes] > 0 && self[.stalls] > 0
            case .snapshot: self[.snapshots] > 0 && members > 1
            case .memberChange: changes
            }
        })
    }

    /// Whether the network holds too few messages for a candidate to ask a majority of the voters.
    public var starvesElections: Bool { self[.messages] < self[.voters] / 2 }

    /// All bounds, as `init` takes them.
    public var description: String {
        Name.allCases.map { "\($0)=" + (self[$0] == Self.unlimited ? "any" : "\(self[$0])") }
            .joined(separator: ",")
    }
}
