/// Collects the states that follow some states.
///
/// A step *can wait* if it takes no message and adds nothing to the history. Only its member's next
/// step and the arrival of its messages depend on it, and sending later needs no larger network.
/// So each path has an equally long one in which such a step is followed by one of its own member
/// or of a receiver, or stands at the end. The partial-order reduction follows only those paths.
struct SearchExpansion: Sendable {
    /// Where one step leads, apart from the network.
    private struct Target {
        /// The first of the cluster's images, and a bit for each mirror that gives it.
        var cluster: SearchCluster
        var mirrors: UInt32 = 1
        var shard: Int = 0
        var budget: SearchBudget
        var changesMember: Bool
    }

    /// By shard.
    private(set) var successors: [[SearchState]] = Array(repeating: [], count: SearchShard.count)
    private(set) var reached: Milestones = []
    /// The number of the state, and the step from it, that were tried last.
    private(set) var parent: UInt32 = 0
    private(set) var step: SearchStep = SearchStep(slot: 0, input: 0)
    /// The messages that may survive this step. The first `oldCount` were in flight before it.
    private var messages: [UInt32] = []
    private var oldCount: Int = 0

    mutating func expand(
        _ state: SearchState, number: UInt32, _ moves: inout SearchMoves
    ) throws(SearchStop) {
        parent = number
        let (network, turn) = (state.context.network, state.context.turn)
        for position in 0..<network.count {
            let message: UInt32 = network[position]
            step = SearchStep(slot: moves.inputFacts[Int(message)].receiver, input: message)
            guard turn.includes(step.slot) else { continue }
            try take(from: state, network.removing(at: position), paying: nil, &moves)
            try take(from: state, network, paying: .duplicates, &moves)
        }
        for slot in 0..<moves.bounds.members where turn.includes(slot) || turn == .ending {
            for position in moves.memberFacts[Int(state.cluster[slot])].inputs {
                step = SearchStep(slot: slot, input: moves.lists[position])
                let bound: SearchBounds.Name? = moves.inputFacts[Int(step.input)].bound
                try take(from: state, network, paying: bound, &moves)
            }
            step = SearchStep(
                slot: slot, input: moves.historyFacts[Int(state.cluster.history)].read)
            try take(from: state, network, paying: .reads, &moves)
        }
    }

    private mutating func take(
        from state: SearchState, _ network: SearchNetwork, paying bound: SearchBounds.Name?,
        _ moves: inout SearchMoves
    ) throws(SearchStop) {
        var budget: SearchBudget = state.context.budget
        if let bound, !budget.spend(bound) { return }
        let canWait: Bool = moves.inputFacts[Int(step.input)].canWait
        guard canWait || state.context.turn != .ending else { return }
        var cluster: SearchCluster = state.cluster
        let move: SearchMoves.Move = try moves.searchedMove(cluster[step.slot], step.input)
        guard moves.memberFacts[Int(move.member)].term <= moves.bounds[.terms] else { return }
        try moves.put(move.member, at: step.slot, in: &cluster)
        reached.formUnion(move.reached.union(moves.historyFacts[Int(cluster.history)].reached))
        var target = Target(
            cluster: cluster, budget: budget,
            changesMember: cluster != state.cluster)
        for mirror in 1..<moves.mirrors.count {
            let image: SearchCluster = moves.image(of: cluster, mirror)
            if image.precedes(target.cluster) { (target.cluster, target.mirrors) = (image, 0) }
            if image == target.cluster { target.mirrors |= 1 << mirror }
        }
        target.shard = SearchShard.index(of: target.cluster)
        let hasWaited: Bool = canWait && cluster.history == state.cluster.history
        if hasWaited, target.changesMember { add(target, SearchNetwork(), .ending, &moves) }
        guard state.context.turn != .ending else { return }
        messages.removeAll(keepingCapacity: true)
        for position in 0..<network.count { offer(network[position], cluster, &moves) }
        oldCount = messages.count
        for position in move.sent { offer(moves.lists[position], cluster, &moves) }
        let room: Int = min(moves.bounds[.messages], messages.count)
        let turn: SearchTurn = hasWaited ? SearchTurn.nobody.adding(step.slot) : .anybody
        fill(SearchNetwork(), turn, room: room, from: 0, target, &moves)
    }

    @inline(__always)
    private mutating func offer(
        _ message: UInt32, _ cluster: SearchCluster, _ moves: inout SearchMoves
    ) {
        let facts: SearchMoves.InputFacts = moves.inputFacts[Int(message)]
        let isStale: Bool =
            facts.staleStage <= moves.memberFacts[Int(cluster[facts.receiver])].stage
        // Two stale messages bring two answers, so both stay even if their stand-ins are equal.
        let kept: UInt32 = isStale ? facts.standIn : message
        if kept != 0 { messages.append(kept) }
    }

    /// Adds a state for each way to fill the network. Keeping fewer messages would lead to nothing
    /// new, because one that is kept need never arrive.
    private mutating func fill(
        _ network: SearchNetwork, _ turn: SearchTurn, room: Int, from first: Int, _ target: Target,
        _ moves: inout SearchMoves
    ) {
        if room > 0 {
            for next in first...messages.count - room {
                let receiver: Int = moves.inputFacts[Int(messages[next])].receiver
                let wider: SearchTurn = next < oldCount ? turn : turn.adding(receiver)
                fill(
                    network.adding(messages[next]), wider, room: room - 1, from: next + 1, target,
                    &moves)
            }
        } else if first > oldCount || target.changesMember {
            // Without a new message or a change, all that can follow also follows the state before.
            add(target, network, turn, &moves)
        }
    }

    private mutating func add(
        _ target: Target, _ network: SearchNetwork, _ turn: SearchTurn, _ moves: inout SearchMoves
    ) {
        let context = SearchContext(network, target.budget, turn)
        var best: Int = target.mirrors.trailingZeroBitCount
        var first: SearchContext = moves.image(of: context, best)
        for mirror in best + 1..<moves.mirrors.count where target.mirrors >> mirror & 1 == 1 {
            let image: SearchContext = moves.image(of: context, mirror)
            if image.precedes(first) { (best, first) = (mirror, image) }
        }
        let origin = SearchOrigin(parent: parent, step, mirror: best)
        successors[target.shard].append(
            SearchState(cluster: target.cluster, context: first, origin: origin))
    }
}
