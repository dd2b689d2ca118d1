import Basics
import Raft
import ReplicaCore

/// Liveness under a partition that does not heal. Other faults have ended, and a majority is fully
/// connected. Whatever the remaining replicas still hear or say, the cluster must serve.
extension Simulation {
    func outlastPartition() throws(Violation) {
        let shapes: [FaultKind] = scenario.faults.filter(\.cutsLinks)
        guard !shapes.isEmpty else { return }
        let shape: FaultKind = shapes[random.below(shapes.count)]
        let (minority, majority) = drawSides(shape)
        guard !minority.isEmpty else { return }
        // Half of the time, the minority also keeps the cuts that the faults left it with.
        network.heal(among: random.chance(1, in: 2) ? majority : replicas.map(\.number))
        cut(shape, minority, from: majority)
        trace("a partition lasts: \(shape) between \(minority) and \(majority)")
        timeline?.phases.append((now, "lasting partition"))
        let begun: UInt64 = now
        // By then every replica has noticed the cut, and may have begun to disturb the others.
        quorumService = QuorumService(from: now + 4 * electionTimeout)
        defer { quorumService = nil }
        let promise: String =
            "a quorum serves reads and writes while \(majority.sorted()) are connected, and "
            + "\(minority.sorted()) have lost links (\(shape))"
        while quorumService?.isShown(by: committed.membership) == false {
            // A change of members may go on, or damage be found.
            guard isWorkingQuorum(majority) else { return trace("the majority is none any more") }
            try Liveness.check(promise, since: begun, now: now)
            for _ in 0..<32 { try step() }
        }
        coverage.noteReached(.servedInPartition, times: 1)
        trace(promise)
    }

    /// Moves replicas to the minority, mostly the leader first, while the others are a quorum.
    private func drawSides(_ shape: FaultKind) -> (minority: [Int], majority: [Int]) {
        let takesLeader: Bool = shape.strikesLeader || random.chance(2, in: 3)
        var majority: [Int] = drawOrder(first: (takesLeader ? currentLeader : nil) ?? drawReplica())
            .filter { !replicas[$0 - 1].isGone }
        var minority: [Int] = []
        for number in majority where minority.isEmpty || !shape.cutsOffOne {
            let rest: [Int] = majority.filter { $0 != number }
            guard isWorkingQuorum(rest) else { continue }
            majority = rest
            minority.append(number)
        }
        return (minority, majority)
    }

    /// Whether those of the replicas that run with all their data are a quorum, both of the
    /// committed members and of the members in each of their logs.
    func isWorkingQuorum(_ numbers: [Int]) -> Bool {
        // The simulator withholds a diverged replica's answers and snapshots, and the alarm CORRUPT
        // refuses writes on purpose.
        guard corruptSince == nil, !replicas.contains(where: \.isWrong) else { return false }
        let whole: [Raft] = numbers.compactMap { replicas[$0 - 1].process?.core.raft }
            .filter { !$0.isBlank && $0.lost == nil }
        let ids: [UInt64] = whole.map(\.id)
        return committed.membership.isQuorum(ids.contains)
            && whole.allSatisfy { $0.membership.isQuorum(ids.contains) }
    }

    /// A request that a replica within the leader's reach has yet to serve. Clients that asked at
    /// random would take much longer to show the same.
    func drawProbe(_ client: Int) -> (request: ClientRequest, replica: Int)? {
        guard let service = quorumService, now >= service.start, let leader = currentLeader else {
            return nil
        }
        for number in drawOrder(first: drawReplica()) {
            guard let id = replicas[number - 1].process?.core.memberID,
                committed.membership.isVoter(id), !network.isBlocked(number, leader.number),
                !network.isBlocked(leader.number, number), let missing = service.missing(at: id)
            else { continue }
            return (drawRequest(client, missing), number)
        }
        return nil
    }

    func noteService(_ operation: ClientOperation) {
        guard operation.answer != nil,
            let id = replicas[operation.replica - 1].process?.core.memberID
        else { return }
        quorumService?.served(
            operation.payload == nil ? .read : .write, by: id, calledAt: operation.calledAt)
    }
}
