import Basics
import ReplicaCore

/// One replica changes its address, as the runbook has it: the members are told, and then the
/// replica is started at the new address. Nobody's flags change.
///
/// Only one moves in a run: two members that both missed the other's move find each other only
/// through a third.
extension Simulation {
    func move(_ victim: SimulatedReplica) {
        guard let id = victim.process?.core.memberID, id != 0, let leader = currentLeader else {
            return
        }
        mover = victim
        let host: String = "host-\(steps)"
        let request = MemberRequest.update(id, host: host, port: victim.number)
        var moved: ReplicaMember = member(victim.number)
        (moved.id, moved.peerHost) = (id, host)
        let move = AcknowledgedMove(moved, askedTerm: term(leader))
        let (world, number) = (OneThread(self), leader.number)
        let question = PendingQuestion(
            question: .changeMembers(request),
            deadline: leader.clock.time(at: now).advanced(milliseconds: 5_000)
        ) { result in
            guard case .success = result else { return }
            world.value.trace("\(number) acknowledges the move to \"\(host)\"")
            world.value.acknowledgedMoves.append(move)
        }
        tell(leader, .question(question))
    }

    /// Where the members say that the replica which moves is, if it is not there yet.
    var pendingHost: String? {
        guard let mover, !mover.isGone, knownMembers != nil,
            let members = currentLeader?.process?.environment.status.members,
            let listed = members.first(where: { $0.name == mover.settings.name })
        else { return nil }
        return listed.peerHost == mover.host ? nil : listed.peerHost
    }

    func followMove() throws(Violation) {
        guard let mover, let host = pendingHost else { return }
        trace("operator: \(mover.number) moves to \"\(host)\"")
        mover.host = host
        tookEffect(.move, at: mover)
        // Leases may end late while the others look for it.
        heldUpUntil = max(heldUpUntil, now + 15_000_000)
        guard mover.process != nil else { return }
        end(mover)
        try start(mover)
    }

    /// Checks each acknowledged move until all running replicas, and at least one, have applied it.
    func checkMoves() throws(Violation) {
        for (position, move) in acknowledgedMoves.enumerated().reversed() {
            var applied: [Bool] = []
            for replica in replicas {
                guard let status = replica.process?.environment.status else { continue }
                applied.append(try move.check(status, of: replica.number, committed))
            }
            if !applied.isEmpty, !applied.contains(false) { acknowledgedMoves.remove(at: position) }
        }
    }
}
