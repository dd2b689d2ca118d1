/// Liveness: from every state, every connected quorum can elect a leader that commits.
///
/// As in the simulator, a group counts if it is a quorum of the committed members, and of the
/// members in each of its logs. These elections are not limited by the bounds.
extension StateSearch {
    /// The first turn may only spread the newest term.
    private static let turnsMax: Int = 3
    private static let deliveriesMax: Int = 1_000

    func checkQuorums(_ state: SearchState) throws(Violation) {
        let everybody: Int = 1 << bounds.members - 1
        guard checkedClusters.insert(state.restricted(to: everybody)).inserted else { return }
        for group in 1...everybody {
            var quorums: UInt32 = moves.committedQuorums[Int(state.history)]
            for slot in 0..<bounds.members where group >> slot & 1 == 1 {
                quorums &= moves.facts[Int(state[slot])].quorums
            }
            guard quorums >> group & 1 == 1 else { continue }
            let slots: [Int] = (0..<bounds.members).filter { group >> $0 & 1 == 1 }
            do throws(Violation) { try elect(among: slots, state.restricted(to: group)) } catch {
                throw Violation(
                    kind: error.kind,
                    message: "if only \(slots.map { $0 + 1 }) are connected from here on, "
                        + error.message)
            }
        }
    }

    /// Disks complete their syncs and leaders step down. Then the members campaign in turn.
    private func elect(among slots: [Int], _ group: SearchState) throws(Violation) {
        var state: SearchState = group
        let (sync, timeout) = (moves.number(.sync), moves.number(.timeout))
        for slot in slots {
            _ = try give(sync, to: slot, in: &state)
            if moves.facts[Int(state[slot])].isLeader {
                _ = try give(timeout, to: slot, in: &state)
            }
        }
        guard electingQuorums.insert(state).inserted else { return }
        for _ in 0..<Self.turnsMax {
            for slot in slots { if try campaign(slot, in: &state) { return } }
        }
        throw .liveness("they are a quorum and elect no leader")
    }

    /// One member times out, and all messages arrive in order. True if any leader committed:
    /// the candidate may commit its own removal, and hand over.
    func campaign(_ candidate: Int, in state: inout SearchState) throws(Violation) -> Bool {
        var queue: [UInt32] = try give(moves.number(.timeout), to: candidate, in: &state)
        var hasCommitted: Bool = moves.facts[Int(state[candidate])].hasCommittedInTerm
        for position in 0..<Self.deliveriesMax {
            guard position < queue.count else { return hasCommitted }
            let slot: Int = moves.receivers[Int(queue[position])]
            guard state[slot] != SearchState.absent else { continue }
            queue += try give(queue[position], to: slot, in: &state)
            hasCommitted = hasCommitted || moves.facts[Int(state[slot])].hasCommittedInTerm
        }
        throw .liveness("their messages never end")
    }

    private func give(
        _ input: UInt32, to slot: Int, in state: inout SearchState
    ) throws(Violation) -> [UInt32] {
        let move: SearchMoves.Move = try moves.move(state[slot], input)
        if move.member != state[slot] { try put(move.member, at: slot, in: &state) }
        return move.sent
    }
}
