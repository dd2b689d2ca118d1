extension Raft {
    /// Hands leadership to a voter once its log is complete; proposals wait meanwhile. Given up
    /// after an election timeout, or up to 16 while the voter answers and syncs what it lacks.
    /// Returns whether it was begun.
    public mutating func transferLeadership(to member: UInt64) -> Bool {
        guard role == .leader, member != id, membership.voters.contains(member),
            let slot = peers.firstIndex(where: { $0.id == member })
        else { return false }
        if transferee == member { return true }
        transferee = member
        (electionElapsed, transferTicks, transferIdleTicks) = (0, 0, 0)
        if peers[slot].match == log.lastIndex { sendTimeoutNow(to: member) }
        return true
    }

    /// A member has answered. Writes do not wait for one that lacks more than is in memory.
    mutating func prolongTransfer(for peer: Progress) {
        guard peer.id == transferee, peer.match < log.lastIndex, peer.next > log.offset,
            peer.state == .replicate || peer.state == .probe
        else { return }
        transferIdleTicks = 0
    }

    mutating func ageTransfer() {
        guard transferee != 0 else { return }
        transferTicks += 1
        transferIdleTicks += 1
        let ticks: Int = configuration.electionTicksMin
        if transferIdleTicks >= ticks || transferTicks >= ElectionTimeout.factorMax * ticks {
            transferee = 0
        }
    }

    /// The voter that would take over fastest: of those heard of lately, whoever lacks least.
    public var heir: UInt64? {
        guard role == .leader else { return nil }
        let candidates = peers.filter {
            membership.voters.contains($0.id) && $0.isAround
        }
        let matchMax = candidates.map(\.match).max()
        return candidates.first { $0.match == matchMax }?.id
    }

    mutating func sendTimeoutNow(to member: UInt64) {
        lease.breakForTerm()
        send(.timeoutNow, to: member)
    }

    /// A leader whose disk takes writes no longer cannot apply anything either. It hands over
    /// so early that another leads before an election timeout is over, if the others have had more
    /// than it for as long, and for twice as long as they let anything wait of late: else their
    /// disks are as slow, or one and the same, and so would a new leader's be.
    /// After ten timeouts it gives up: perhaps another one reaches members that this one does not.
    mutating func watchDisk() {
        let others = membership.quorumValue { voter in
            peers.first { $0.id == voter }?.match ?? 0
        }
        // Who is away, or far behind, says nothing of disks.
        let areOthersThere = membership.isQuorum { voter in
            peers.contains { $0.id == voter && $0.state == .replicate && $0.isAround }
        }
        disk.tick(others: others, isAwaited: areOthersThere && others < log.lastIndex)
        disk.tick(write: writeNumber, persisted: persistedNumber, durable: log.persisted)
        let ticks = disk.stalledTicks
        guard ticks > 0, let heir else { return }
        if ticks >= configuration.electionTicksMin * 10 {
            output.partings.append(.diskStalled(ticks: ticks, heir: nil))
            becomeFollower(term: term, leader: 0)
        } else if transferee == 0,
            disk.overtakenTicks >= max(handoverTicks, 2 * disk.silentTicksMax)
        {
            output.partings.append(.diskStalled(ticks: ticks, heir: heir))
            _ = transferLeadership(to: heir)
        }
    }

    /// The stall may be a tick older, and the election takes time. Two at least: a write that left
    /// just before a tick is no stall.
    private var handoverTicks: Int { max(2, configuration.electionTicksMin - 2) }
}
