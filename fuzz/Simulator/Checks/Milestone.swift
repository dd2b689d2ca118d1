/// An event without which some of Raft's rules are never put to the test.
public enum Milestone: Int, Sendable, CaseIterable {
    case secondLeader, committedWrite, overwrittenEntry, unsyncedCrash, snapshot, memberChange

    var text: String {
        switch self {
        case .secondLeader: "a second leader"
        case .committedWrite: "a committed write"
        case .overwrittenEntry: "an overwritten entry"
        case .unsyncedCrash: "a crash with unsynced data"
        case .snapshot: "an installed snapshot"
        case .memberChange: "a member change"
        }
    }
}

/// A set of milestones, which a verdict names to say what it covered.
public struct Milestones: OptionSet, Sendable, CustomStringConvertible {
    public static let all: Milestones = Milestones(where: { _ in true })

    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The set of this one milestone.
    public init(_ milestone: Milestone) { rawValue = 1 << milestone.rawValue }

    init(where holds: (Milestone) -> Bool) {
        rawValue = Milestone.allCases.filter(holds).reduce(0) { $0 | 1 << $1.rawValue }
    }

    /// Their names with commas between them, or "nothing".
    public var description: String {
        let names: [String] = Milestone.allCases.filter { contains(Milestones($0)) }.map(\.text)
        return names.isEmpty ? "nothing" : names.joined(separator: ", ")
    }

    /// Up to three lines, which name every milestone once. This set is what was reached.
    public func lines(allowed: Milestones = .all) -> [String] {
        let missed: Milestones = allowed.subtracting(self)
        let excluded: Milestones = Self.all.subtracting(union(allowed))
        return ["covered: \(self)"] + (missed.isEmpty ? [] : ["never reached: \(missed)"])
            + (excluded.isEmpty ? [] : ["outside the bounds: \(excluded)"])
    }
}

extension Coverage {
    /// The milestones that the seeds have reached.
    public var milestones: Milestones {
        Milestones(where: { milestone in
            let reach: Reach =
                switch milestone {
                case .secondLeader: .secondLeader
                case .committedWrite: .committedWrite
                case .overwrittenEntry: .overwrittenEntry
                case .unsyncedCrash: .unsyncedCrash
                case .snapshot: .installedSnapshot
                case .memberChange: .memberChange
                }
            return count(of: reach) > 0
        })
    }
}
