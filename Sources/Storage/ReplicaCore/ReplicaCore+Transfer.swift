import Basics
import Keyspace
import Raft

extension ReplicaCore {
    /// As leader: hands over to a voter, to the fittest if `id` is 0. Answers the new leader.
    func beginTransfer(
        to id: UInt64, deadline: MonotonicTime,
        _ done: @escaping @Sendable (Result<Int64, StoreError>) -> Void
    ) {
        if id == memberID { return done(.success(Int64(bitPattern: id))) }
        guard let heir = id == 0 ? successor : id, !stalls.isStalled(follower: heir),
            raft?.transferLeadership(to: heir) ?? false
        else { return done(.failure(.badTransferee)) }
        handover.transfers.append(PendingTransfer(deadline: deadline, done: done))
    }

    /// A leader is known, or none; perhaps the one that transfers wait for.
    func settleTransfers(_ leader: UInt64) {
        guard leader != 0, leader != memberID, !Mutant.isOn(.transferUnanswered) else { return }
        handover.endTransfers(.success(Int64(bitPattern: leader)))
    }

    /// Fails the transfers that Raft has given up, or whose deadline has passed.
    func expireTransfers() {
        let isGivenUp = raft?.role == .leader && raft?.transferee == 0
        for transfer in handover.transfers where isGivenUp || transfer.deadline <= now {
            transfer.done(.failure(.timeout))
        }
        handover.transfers.removeAll { isGivenUp || $0.deadline <= now }
        // Writes were held meanwhile.
        if isGivenUp, !waiting.held.isEmpty { queued.writes = waiting.takeHeld() + queued.writes }
    }

    /// A leader hands over before it stops, and sees the writes through that it holds. That takes
    /// an election timeout at most.
    func beginStop() {
        guard let heir = successor, raft?.transferLeadership(to: heir) ?? false else {
            handover.isStopping = true
            return
        }
        handover.stopDeadline = now.advanced(milliseconds: settings.electionMilliseconds)
    }

    func stopIfHandedOver() {
        guard let deadline = handover.stopDeadline, let raft else { return }
        let isHandedOver = raft.role != .leader && raft.leader != 0 && waiting.isEmpty
        if isHandedOver || deadline <= now { handover.isStopping = true }
    }
}
