import Basics
import Keyspace
import Raft

/// Priorities play no part in elections, so they cannot prevent one. Whoever is elected hands over
/// afterwards, by Raft's own transfer, which first gives the successor every entry.
extension ReplicaCore {
    private static let pauseMillisecondsMax: UInt64 = 60_000

    var canLead: Bool {
        isStateKnown && !service.isOut && !space.isAside && raft?.lost == nil
            && handover.stopDeadline == nil
            && !cluster.alarms.contains(ClusterAlarm(memberID: memberID, kind: .noSpace))
    }

    /// A member that has announced nothing yet has the default.
    func priority(of member: UInt64) -> Int8 { announcements.heard[member]?.priority ?? 0 }

    /// Of the voters that follow this leader and are in good order, the one that should lead.
    private func bestSuccessor(_ raft: Raft) -> MemberProgress? {
        raft.progress.filter { peer in
            peer.id != memberID && raft.membership.voters.contains(peer.id)
                && peer.state == .replicate && environment.isUp(peer.id)
                && announcements.heard[peer.id]?.contains(.canLead) != false
        }
        .max { (priority(of: $0.id), $0.id) < (priority(of: $1.id), $1.id) }
    }

    /// Who takes over from a leader that stops: Raft's choice, unless a member of higher priority
    /// has at least as much of the log.
    var successor: UInt64? {
        guard let raft, let heir = raft.heir else { return nil }
        guard let best = bestSuccessor(raft), priority(of: best.id) > priority(of: heir),
            best.match >= handover.preference.committed
        else { return heir }
        return best.id
    }

    /// Called on each tick.
    func preferLeader() {
        let committed: UInt64 = handover.preference.committed
        handover.preference.committed = raft?.commitIndex ?? 0
        let own: Int8 = Mutant.isOn(.priorityIgnored) ? .max : settings.leaderPriority
        // Most clusters have no priorities, and need no copy of Raft to know.
        guard raft?.role == .leader, cluster.members.contains(where: { priority(of: $0.id) > own }),
            let raft, let best = bestSuccessor(raft), priority(of: best.id) > own
        else { return handover.preference.steadyTicks = 0 }
        if handover.preference.candidate != best.id { handover.preference.steadyTicks = 0 }
        handover.preference.candidate = best.id
        handover.preference.steadyTicks += 1
        // A witness leads only because nobody else could.
        let patience: UInt64 = own < 0 ? 0 : 4 * electionTicks
        let quiet: UInt64 = ticks - handover.preference.triedAtTick
        guard handover.preference.steadyTicks > patience, quiet >= handover.preference.pauseTicks,
            best.isActive, best.match >= committed, raft.transferee == 0, raft.canChangeMembers,
            changes.task == nil
        else { return }
        // A successor that does not take over, or hands back, must not stall writes all the time.
        let pauseMax: UInt64 = Self.pauseMillisecondsMax / max(1, settings.heartbeatMilliseconds)
        let doubled: UInt64 = quiet > 2 * pauseMax ? 0 : 2 * handover.preference.pauseTicks
        handover.preference.pauseTicks = min(pauseMax, max(doubled, 4 * electionTicks))
        handover.preference.triedAtTick = ticks
        settings.notice("transferring leadership to \(name(of: best.id)), which has priority")
        _ = self.raft?.transferLeadership(to: best.id)
    }
}
