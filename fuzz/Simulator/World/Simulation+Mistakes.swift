import Basics
import Keyspace
import Raft
import ReplicaCore

/// What an operator should not do.
extension Simulation {
    /// A voter is stopped, and a moment later the operator relies on it.
    func beginRashChange(_ victim: SimulatedReplica) {
        lastChurn = now
        end(victim)
        queue.add(.rashChange(victim.number), at: now + 100_000)
        let back: UInt64 = now + 100_000 + below(8 * electionTimeout)
        queue.add(.restart(victim.number, epoch: victim.epoch), at: back)
    }

    func askToRely(on victim: SimulatedReplica) {
        guard let leader = currentLeader, !isHealed else { return }
        tookEffect(.rashChange, at: victim)
        askLeader(.changeMembers(.set([member(leader.number), member(victim.number)])))
    }

    /// Two of three members commit writes. One of them is put back to its first state under its
    /// old id, and elects the third. The one that still has the writes must keep them, and say so.
    func restoreUnderOldID() throws(Violation) {
        let founders: [SimulatedReplica] = Array(replicas.prefix(3))
        guard scenario.restoresOldID, scenario.replicas == 3, mover == nil,
            committed.membership.allVoters == founders.map({ member($0.number).id }),
            founders.allSatisfy({ $0.process != nil && !$0.isDamaged && !$0.hasLostTail }),
            let keeper = currentLeader
        else { return }
        let others: [SimulatedReplica] = founders.filter { $0 !== keeper }
        let (behind, restored) = (others[0], others[1])
        timeline?.phases.append((now, "wrong restore"))
        isHistoryForked = true
        for replica in replicas where replica !== keeper && replica !== restored { end(replica) }
        for _ in 0..<4 { guard try commitWrite(at: keeper) else { return } }
        // Otherwise both histories could have a leader of the same term.
        guard term(keeper) == behind.durable.term else { return }
        for replica in founders { end(replica) }
        try lose(restored)
        for replica in others { try start(replica) }
        try go("the others elect a leader") {
            behind.process?.core.raft?.hasCommittedInTerm == true
        }
        try start(keeper)
        let (kept, deadline) = (keeper.durable.lastIndex, now + 30_000_000)
        let alarm = ClusterAlarm(memberID: keeper.lastMemberID, kind: .corrupt)
        while behind.process?.environment.status.alarms.contains(alarm) != true {
            guard now < deadline else {
                throw .correctness("committed writes are lost, and no alarm says so")
            }
            try step()
        }
        end(keeper)
        try start(keeper)
        guard keeper.durable.lastIndex == kept, keeper.process?.environment.isOutOfService == true
        else { throw .correctness("replica \(keeper.number) does not guard its conflicting log") }
        coverage.noteReached(.conflictAlarm, times: 1)
    }

    private func commitWrite(at replica: SimulatedReplica) throws(Violation) -> Bool {
        let isCommitted = Locked<Bool?>(nil)
        let put = CommitRequest(guards: [], mutations: [.put(key: [1], value: [], lease: 0)])
        let write = PendingWrite(
            payload: Command.commit(put).encode(),
            deadline: replica.clock.time(at: now).advanced(milliseconds: 1_000)
        ) { result in isCommitted.withLock { $0 = (try? result.get()) != nil } }
        tell(replica, .write(write))
        try go("a write is answered") { isCommitted.withLock { $0 != nil } }
        return isCommitted.withLock { $0 == true }
    }
}
