/// Liveness: from every state, every connected quorum can elect a leader that commits.
///
/// As in the simulator, a group counts if it is a quorum of the committed members, and of the
/// members in each of its logs. These elections are not limited by the bounds.
extension SearchMoves {
    /// The first turn may only spread the newest term.
    private static let turnsMax: Int = 3
    private static let deliveriesMax: Int = 1_000

    /// A group has one bit for each member.
    var groups: Range<Int> { 1..<1 << bounds.members }

    /// The group alone, after its disks have completed their syncs and its leaders have stepped
    /// down. Nil if it is no quorum.
    mutating func isolate(
        _ group: Int, of whole: SearchCluster
    ) throws(SearchStop) -> SearchCluster? {
        var cluster = SearchCluster()
        cluster.history = whole.history
        var quorums: UInt32 = historyFacts[Int(whole.history)].quorums
        guard quorums >> group & 1 == 1 else { return nil }
        for slot in 0..<bounds.members where group >> slot & 1 == 1 {
            cluster[slot] = whole[slot]
            quorums &= memberFacts[Int(whole[slot])].quorums
        }
        guard quorums >> group & 1 == 1 else { return nil }
        for slot in 0..<bounds.members where group >> slot & 1 == 1 {
            while memberFacts[Int(cluster[slot])].isStalled {
                _ = try give(Self.sync, to: slot, in: &cluster)
            }
            if memberFacts[Int(cluster[slot])].isLeader {
                _ = try give(Self.timeout, to: slot, in: &cluster)
            }
        }
        return cluster
    }

    /// The members of an isolated quorum campaign in turn.
    mutating func elect(in quorum: SearchCluster) throws(SearchStop) {
        var cluster: SearchCluster = quorum
        for _ in 0..<Self.turnsMax {
            for slot in 0..<bounds.members where cluster[slot] != SearchCluster.absent {
                if try campaign(slot, in: &cluster) { return }
            }
        }
        if !options.seeksLostWrite {
            throw .broken(.liveness("they are a quorum and elect no leader"))
        }
    }

    /// One member times out, and all messages arrive in order. True if any leader committed:
    /// the candidate may commit its own removal, and hand over.
    mutating func campaign(
        _ candidate: Int, in cluster: inout SearchCluster
    ) throws(SearchStop) -> Bool {
        var queue: [Int] = []
        queue.reserveCapacity(64)
        queue += try give(Self.timeout, to: candidate, in: &cluster)
        var hasCommitted: Bool = memberFacts[Int(cluster[candidate])].hasCommittedInTerm
        for position in 0..<Self.deliveriesMax {
            guard position < queue.count else { return hasCommitted }
            let message: UInt32 = lists[queue[position]]
            let slot: Int = inputFacts[Int(message)].receiver
            guard cluster[slot] != SearchCluster.absent else { continue }
            queue += try give(message, to: slot, in: &cluster)
            hasCommitted = hasCommitted || memberFacts[Int(cluster[slot])].hasCommittedInTerm
        }
        if options.seeksLostWrite { return false }
        throw .broken(.liveness("their messages never end"))
    }

    private mutating func give(
        _ input: UInt32, to slot: Int, in cluster: inout SearchCluster
    ) throws(SearchStop) -> Range<Int> {
        journal?.append(SearchStep(slot: slot, input: input))
        let result: Move = try move(cluster[slot], input)
        try put(result.member, at: slot, in: &cluster)
        return result.sent
    }
}
