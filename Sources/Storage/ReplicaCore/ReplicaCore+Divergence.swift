import Basics
import Keyspace
import Raft

extension ReplicaCore {
    func diverged(_ reason: String, heirs: [UInt64]) throws(ReplicaFailure) {
        guard divergence == nil else { return }
        settings.notice(
            "\(reason): nothing is answered from here until the leader's snapshot has taken its"
                + " place")
        try environment.noteDivergence(reason)
        divergence = Divergence(heirs: heirs.filter { $0 != memberID })
        environment.publish(nil)
        keyspace.stopWatches()
        if !Mutant.isOn(.divergentKeepsLeases) { resignLeases() }
        reads.failAll(.noLeader)
        waiting.failAll(.leaderChanged)
        try advanceDivergence()
    }

    /// A leader hands over, to somebody who is right; then the leader is asked for its snapshot.
    func advanceDivergence() throws(ReplicaFailure) {
        guard var divergence, let raft, !raft.wantsSnapshot, !raft.isBlank else { return }
        guard raft.role != .leader else {
            guard raft.transferee == 0, !divergence.heirs.isEmpty else { return }
            let fittest = raft.heir.flatMap { divergence.heirs.contains($0) ? $0 : nil }
            let next = divergence.heirs[divergence.heirsTried % divergence.heirs.count]
            let heir = divergence.heirsTried == 0 ? fittest ?? next : next
            divergence.heirsTried += 1
            self.divergence = divergence
            settings.notice(
                "transferring leadership to member \(String(heir, radix: 16)),"
                    + " whose state matches the majority")
            _ = self.raft?.transferLeadership(to: heir)
            return
        }
        // A file in the making is of this state; it must not come after the leader's.
        guard !snapshots.isSaving, self.raft?.requestSnapshot() ?? false else { return }
        keyspace.stop()
    }

    /// The leader's snapshot is in place.
    func endDivergence(at index: UInt64) {
        // Also where none was found yet: late reports must not judge a state by its predecessor.
        hashes.comparison = HashComparison()
        guard divergence != nil else { return }
        divergence = nil
        settings.notice("the state is the leader's as of entry \(index), and is served again")
    }
}
