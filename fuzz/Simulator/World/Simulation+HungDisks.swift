import Basics
import Keyspace
import Raft
import ReplicaCore

/// The disks of a minority of the voters hang, while their processes still answer heartbeats.
/// Whatever the operator asks for meanwhile, the others must go on serving.
extension Simulation {
    func outlastHungDisks() throws(Violation) {
        guard scenario.hangsDisks else { return }
        // Until then a request of the operator from the time of the faults may be under way.
        while lastChurn != 0, now < lastChurn + 10_000_000 { try step() }
        guard let leader = currentLeader, areAllMembers, replacing == nil,
            leader.process?.core.raft?.canChangeMembers == true
        else { return }
        let followers: [SimulatedReplica] = drawOrder(first: leader).dropFirst()
            .map { replicas[$0 - 1] }.filter { committed.membership.isVoter(runningID($0)) }
        let hung = Array(followers.prefix(followers.count / 2))
        let healthy: [SimulatedReplica] = [leader] + followers.dropFirst(hung.count)
        guard let victim = hung.first, isWorkingQuorum(healthy.map(\.number)) else { return }
        trace("the disks of \(hung.map(\.number)) hang")
        timeline?.phases.append((now, "hung disks"))
        let processes: [SimulatedProcess] = hung.compactMap(\.process)
        for process in processes { process.hasHungDisk = true }
        quorumService = QuorumService(from: .max)
        if random.chance(1, in: 2) { try awaitRefusals(by: hung) }
        try awaitAnswer(to: drawQuestion(about: victim, healthy))
        quorumService = QuorumService(from: now)
        try go("a quorum serves while the disks of \(hung.map(\.number)) hang") {
            quorumService?.isShown(by: committed.membership) == true
        }
        coverage.noteReached(.servedWithHungDisk, times: 1)
        for process in processes { process.hasHungDisk = false }
        (quorumService, heldUpUntil) = (nil, max(heldUpUntil, now + 200_000))
        try go("removed members are back") { areAllMembers }
    }

    private func runningID(_ replica: SimulatedReplica) -> UInt64 {
        replica.process?.core.memberID ?? 0
    }

    private var areAllMembers: Bool {
        activeReplicas.allSatisfy { $0.isSettled && committed.membership.contains(runningID($0)) }
    }

    private func awaitRefusals(by hung: [SimulatedReplica]) throws(Violation) {
        try go("replicas whose disks hang say so, and turn their clients away") {
            hung.compactMap(\.process).filter(\.hasHungDisk).allSatisfy {
                $0.environment.isOutOfService && $0.environment.status.isDiskStalled
            }
        }
    }

    private func drawQuestion(
        about victim: SimulatedReplica, _ healthy: [SimulatedReplica]
    ) -> PeerQuestion {
        let other: SimulatedReplica = healthy[random.below(healthy.count)]
        return switch random.below(6) {
        case 0, 1: .changeMembers(.remove(runningID(other)))
        case 2: .changeMembers(.set([member(other.number), member(victim.number)]))
        case 3: .changeMembers(.remove(runningID(victim)))
        case 4: .changeMembers(.replace(name: victim.settings.name))
        default: .transferLeadership(to: runningID(victim))
        }
    }

    private func awaitAnswer(to question: PeerQuestion) throws(Violation) {
        guard let leader = currentLeader else { return }
        let (isAnswered, epoch) = (Locked(false), leader.epoch)
        let deadline: MonotonicTime = leader.clock.time(at: now).advanced(milliseconds: 5_000)
        let pending = PendingQuestion(question: question, deadline: deadline) { _ in
            isAnswered.withLock { $0 = true }
        }
        tell(leader, .question(pending))
        try go("the operator has an answer to \(question)") {
            isAnswered.withLock { $0 } || leader.epoch != epoch
        }
    }
}
