import Basics
public import Raft

/// Visits every state of a small cluster breadth first, so a violation comes with a shortest path.
///
/// It starts where member 1 leads term 1 and all have its first entry. A step gives one member one
/// input. The network keeps any `messages` of those in flight, for any time, and loses the others.
public final class StateSearch {
    public enum Verdict {
        case finished
        /// The bound on states was reached, or the caller stopped it.
        case unfinished
        case broken(Violation)
    }

    public let bounds: SearchBounds
    private var pass: SearchPass

    public init(_ bounds: SearchBounds, _ options: SearchOptions = SearchOptions()) {
        self.bounds = bounds
        pass = SearchPass(bounds, options)
    }

    /// All states that fewer steps reach have been expanded.
    public var depth: Int { pass.depth }
    /// The states that are left after the reductions.
    public var stateCount: Int { pass.stateCount }
    /// Whether the search has used up the states, or the memory, that its bounds allow.
    public var isFull: Bool { pass.isFull }
    /// What has happened within the bounds. The elections of the liveness check do not count.
    public var reached: Milestones { pass.reached }
    /// The reductions in use. One whose assumption `Raft` has broken is no longer among them.
    public var reductions: SearchReductions { pass.moves.options.reductions }

    /// Every combination of members that was visited, with its mirror images.
    public var visitedMembers: [[Raft]] {
        let moves: SearchMoves = pass.moves
        let clusters: [SearchCluster] = pass.shards.flatMap { $0.withLock { $0.clusters.values } }
        let images = Set(
            clusters.flatMap { one in moves.mirrors.indices.map { moves.image(of: one, $0) } })
        return images.map { cluster in (0..<bounds.members).map { moves.members[cluster[$0]].raft }
        }
    }

    /// Call it once. `goesOn` is asked now and then.
    ///
    /// The planted bug is followed until it loses an acknowledged write, if the bounds allow it.
    public func run(goesOn: () -> Bool = { true }) -> Verdict {
        let verdict: Verdict = runPass(goesOn)
        var options: SearchOptions = pass.moves.options
        guard case .broken = verdict, options.hasPlantedBug, bounds[.crashes] > 0,
            bounds[.entries] > 0
        else { return verdict }
        let first: SearchPass = pass
        options.seeksLostWrite = true
        pass = SearchPass(bounds, options)
        if case .broken(let loss) = runPass(goesOn), loss.kind == .correctness {
            return .broken(loss)
        }
        pass = first
        return verdict
    }

    /// The path to the violation or, without one, to the state that was found last.
    public func path(to verdict: Verdict) -> SearchPath { SearchPath(pass, verdict) }

    /// Starts again without a reduction whenever its assumption turns out to be false.
    private func runPass(_ goesOn: () -> Bool) -> Verdict {
        while true {
            do throws(SearchStop) {
                try pass.run(goesOn: goesOn)
                return .finished
            } catch {
                switch error {
                case .unknown: preconditionFailure("only frozen moves lack an answer")
                case .unfinished: return .unfinished
                case .broken(var violation):
                    if violation.kind == .liveness, let group = pass.isolation?.group {
                        violation.message =
                            "if only \(bounds.ids(in: group)) are connected from here on, "
                            + violation.message
                    }
                    return .broken(violation)
                case .unsound(let reduction):
                    var options: SearchOptions = pass.moves.options
                    precondition(options.reductions.contains(reduction), "it would fail again")
                    options.reductions.remove(reduction)
                    pass = SearchPass(bounds, options)
                }
            }
        }
    }
}
