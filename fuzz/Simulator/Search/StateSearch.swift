import Raft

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

    struct Step {
        var from: UInt32
        var input: UInt32
        var slot: Int
    }

    public let bounds: SearchBounds
    /// All states that fewer steps reach have been expanded.
    public private(set) var depth: Int = 0
    public var stateCount: Int { states.count }

    let moves: SearchMoves
    private(set) var states: Numbering<SearchState> = Numbering()
    /// How each state was first reached.
    private(set) var origins: [Step?] = []
    /// The step that was tried last, and the state that it led to.
    private(set) var newest: (step: Step?, state: SearchState)
    /// Clusters whose quorums have been checked, and quorums that have elected a leader.
    var checkedClusters: Set<SearchState> = []
    var electingQuorums: Set<SearchState> = []

    public init(_ bounds: SearchBounds, hasPlantedBug: Bool = false) {
        self.bounds = bounds
        moves = SearchMoves(hasPlantedBug: hasPlantedBug)
        let ids: [UInt64] = (1...bounds.members).map { UInt64($0) }
        let membership = Membership(
            voters: Array(ids[..<bounds[.voters]]), learners: Array(ids[bounds[.voters]...]))
        var state = SearchState(history: moves.number(SearchHistory(membership)))
        for id in ids { state[Int(id) - 1] = moves.number(SearchMember(id: id, membership)) }
        newest = (nil, state)
    }

    /// Call it once. `goesOn` is asked now and then.
    public func run(goesOn: () -> Bool = { true }) -> Verdict {
        do throws(Violation) {
            var start: SearchState = newest.state
            _ = try campaign(0, in: &start)
            newest = (nil, start)
            try checkQuorums(start)
            add(start)
            var (next, levelEnd) = (0, 1)
            while next < states.count {
                if next == levelEnd { (depth, levelEnd) = (depth + 1, states.count) }
                guard states.count <= bounds[.states], next % 8_192 != 0 || goesOn() else {
                    return .unfinished
                }
                try expand(UInt32(next))
                next += 1
            }
            return .finished
        } catch {
            return .broken(error)
        }
    }

    private func expand(_ number: UInt32) throws(Violation) {
        let state: SearchState = states[number]
        let inFlight: [UInt32] = (0..<bounds[.messages]).map { state[message: $0] }
            .filter { $0 != SearchState.absent }
        for message in inFlight {
            let step = Step(from: number, input: message, slot: moves.receivers[Int(message)])
            try take(step, state, inFlight.filter { $0 != message })
        }
        for slot in 0..<bounds.members {
            for (input, bound) in moves.facts[Int(state[slot])].inputs {
                var paid: SearchState = state
                if let bound, !paid.spend(bound, of: bounds) { continue }
                try take(Step(from: number, input: input, slot: slot), paid, inFlight)
            }
        }
    }

    private func take(_ step: Step, _ before: SearchState, _ inFlight: [UInt32]) throws(Violation) {
        var state: SearchState = before
        newest = (step, state)
        let move: SearchMoves.Move = try moves.move(state[step.slot], step.input)
        guard moves.facts[Int(move.member)].term <= bounds[.terms] else { return }
        if move.member != state[step.slot] {
            newest.state[step.slot] = move.member
            try put(move.member, at: step.slot, in: &state)
            newest.state = state
            try checkQuorums(state)
        } else if move.sent.isEmpty {
            // All that can follow can also follow the state before.
            return
        }
        var messages: [UInt32] = inFlight
        for message in move.sent where !messages.contains(message) { messages.append(message) }
        messages.sort()
        while messages.count < bounds[.messages] { messages.append(SearchState.absent) }
        keep(messages[...], from: 0, in: state)
    }

    /// Adds a state for each way to fill the network. Keeping fewer messages would lead to nothing
    /// new, because one that is kept need never arrive.
    private func keep(_ messages: ArraySlice<UInt32>, from position: Int, in state: SearchState) {
        guard position < bounds[.messages] else { return add(state) }
        var state: SearchState = state
        for index in messages.indices {
            state[message: position] = messages[index]
            keep(messages[(index + 1)...], from: position + 1, in: state)
        }
    }

    private func add(_ state: SearchState) {
        if states.number(state) == origins.count { origins.append(newest.step) }
    }

    /// Replaces a member, and checks safety.
    func put(_ member: UInt32, at slot: Int, in state: inout SearchState) throws(Violation) {
        let before: UInt32 = state.history
        state[slot] = member
        state.history = try moves.observe(member, in: before)
        guard state.history != before else { return }
        for other in 0..<bounds.members where state[other] != SearchState.absent {
            _ = try moves.observe(state[other], in: state.history)
        }
    }
}
