import Basics
import Keyspace
import Raft
import ReplicaCore

/// Disks and links that do not recover. Times are microseconds.
struct LastingSlowness {
    /// How long a sync takes, by replica.
    var syncs: [UInt64]
    /// Half a round trip.
    var delay: UInt64
    /// The default of `martlet`. At other times simulated requests give up sooner.
    static let requestMilliseconds: UInt64 = 5_600
}

/// Liveness with syncs of up to 2 s and round trips of up to 500 ms. Seeds whose election timeout
/// is shorter than the default get less in proportion.
extension Simulation {
    func outlastSlowness() throws(Violation) {
        let running: [Int] = replicas.filter { $0.process != nil }.map(\.number)
        guard scenario.staysSlow, isWorkingQuorum(running),
            let leader = currentLeader
        else { return }
        let scale: UInt64 = min(scenario.electionMilliseconds, 300)
        let sync: UInt64 = [350_000, 1_000_000, 2_000_000][random.below(3)] * scale / 300
        let slow = LastingSlowness(
            syncs: replicas.map { _ in random.chance(2, in: 3) ? sync : 0 },
            delay: [0, 100_000, 250_000, 250_000][random.below(4)] * scale / 300)
        let promise: String =
            "a quorum serves with syncs of \(slow.syncs.map { $0 / 1000 }) ms and round trips of "
            + "\(slow.delay / 500) ms"
        trace("slowness lasts, and \(leader.number) is killed")
        timeline?.phases.append((now, "lasting slowness"))
        (slowness, quorumService) = (slow, QuorumService(from: now))
        end(leader)
        let others: [Int] = running.filter { $0 != leader.number }
        try go(promise) { () throws(Violation) in
            if leader.process == nil, leader.condition != .broken, !isWorkingQuorum(others) {
                try start(leader)
            }
            return quorumService?.isShown(by: committed.membership) == true
        }
        try awaitLeaseAnswer()
        coverage.noteReached(.servedWhileSlow, times: 1)
        (slowness, quorumService) = (nil, nil)
        heldUpUntil = max(heldUpUntil, now + sync + 2 * slow.delay)
        if leader.process == nil, leader.condition != .broken { try start(leader) }
    }

    /// To deny a lease takes the same proof of leadership as to renew one.
    private func awaitLeaseAnswer() throws(Violation) {
        let isAnswered = Locked(false)
        var askAt: UInt64 = now
        try go("a renewal is answered while slowness lasts") {
            guard now >= askAt, let leader = currentLeader else {
                return isAnswered.withLock { $0 }
            }
            askAt = now + 1_000_000
            let question = PendingQuestion(
                question: .leaseKeepAlive(.max),
                deadline: leader.clock.time(at: now)
                    .advanced(milliseconds: LastingSlowness.requestMilliseconds)
            ) { if case .failure(.leaseNotFound) = $0 { isAnswered.withLock { $0 = true } } }
            tell(leader, .question(question))
            return false
        }
    }
}
