/// The ways in which the search saves work: docs/internals/search.md. None changes a verdict.
public struct SearchReductions: OptionSet, Sendable {
    /// Of the states that differ only in the members' names, one is visited.
    public static let symmetry: SearchReductions = SearchReductions(rawValue: 1)
    /// A spontaneous step waits until another step depends on it.
    public static let partialOrder: SearchReductions = SearchReductions(rawValue: 2)
    /// A state is skipped if one with more messages in flight or more events left is known.
    public static let subsumption: SearchReductions = SearchReductions(rawValue: 4)
    /// Messages that their receiver will always ignore, or always refuse, are not told apart.
    public static let staleMessages: SearchReductions = SearchReductions(rawValue: 8)
    /// Members forget the fields of their earlier roles.
    public static let deadFields: SearchReductions = SearchReductions(rawValue: 16)
    public static let all: SearchReductions = SearchReductions(rawValue: 31)

    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }
}

/// How a search runs within its bounds.
public struct SearchOptions: Sendable {
    /// A member whose disk stalls sends its acknowledgements before its sync.
    public var hasPlantedBug: Bool = false
    public var reductions: SearchReductions = .all
    /// The result is the same on one core.
    public var usesAllCores: Bool = true
    /// Makes each call of `Raft`, on the caller's thread and in the same order in every process.
    /// It returns false instead of making a call that is known to end the process.
    public var callRaft: @Sendable (() -> Void) -> Bool = { call in
        call()
        return true
    }
    /// All other checks are off, so that a path can go on until a client is harmed.
    var seeksLostWrite: Bool = false

    public init() {}
}

/// Why a piece of the search could not go on.
enum SearchStop: Error {
    /// A frozen copy of `SearchMoves` lacks an answer.
    case unknown
    /// `Raft` does not behave as this reduction assumes.
    case unsound(SearchReductions)
    case broken(Violation)
    /// A limit on states or time was reached.
    case unfinished
}
