import Basics
import Keyspace
import Raft

extension ReplicaCore {
    /// Throws the first invariant that does not hold, and changes nothing. All hold whenever
    /// `begin`, `step` or `resume` has returned, also while a round is interrupted.
    public func checkInvariants() throws(BrokenInvariant) {
        let state: Keyspace.State = keyspace.state
        try clock.check(now: now, heartbeatMilliseconds: settings.heartbeatMilliseconds)
        try peers.check(cluster, ticks: ticks)
        try announcements.check(version: version.stored)
        try version.check(newest: settings.newestVersion)
        try changes.check(isBlank: raft?.isBlank ?? true)
        try queued.check()
        try waiting.check(applied: state.appliedIndex, term: state.appliedTerm)
        try asked.check(appliedTerm: state.appliedTerm)
        try reads.check(applied: state.appliedIndex)
        try leases.check()
        try handover.check(ticks: ticks, committed: raft?.commitIndex ?? 0)
        try snapshots.check()
        try commits.check()
        try memory.check(first: raft?.firstIndex ?? 1, applied: state.appliedIndex)
        try recovery.check(hasLostTail: raft?.lost != nil, snapshots)
        try space.check(
            isOutOfService: service.isOut, hasRequests: !waiting.isEmpty || !asked.isEmpty)
        try freePages.check()
        try service.check(applied: state.appliedIndex)
        try hashes.check(applied: state.appliedIndex)
        try divergence?.check(memberID: memberID, leases)
        try checkAgainstRaft(state)
        if let interrupted {
            try require(
                interrupted.ready.committed.first?.index == state.appliedIndex + 1,
                "an interrupted round resumes with the next entry")
        } else {
            try checkEndOfRound()
            if !hasMore { try checkRole(state) }
        }
    }

    private func checkAgainstRaft(_ state: Keyspace.State) throws(BrokenInvariant) {
        try require(
            raft?.id ?? 0 == memberID, "Raft runs under the member's id, and not without one")
        guard memberID != 0 else { return }
        try require(
            raft?.appliedIndex == state.appliedIndex,
            "Raft and the keyspace agree on the applied index")
        try require(
            raft?.appliedMembership == cluster.membership,
            "Raft and the keyspace agree on the applied membership")
        try require(
            raft?.wantsSnapshot == false || divergence != nil,
            "only a divergent replica asks for a snapshot")
        try require(
            snapshots.installing == nil || raft?.role != .leader, "a leader installs no snapshot")
        try require(
            !isAlone || raft?.leadsAlone == true && isStateKnown && !space.isAside,
            "reads bypass Raft only at a leader without other members")
    }

    private func checkEndOfRound() throws(BrokenInvariant) {
        try require(snapshots.received.isEmpty, "a received snapshot is taken or dropped at once")
        try require(changes.invited == openInvitations, "exactly the open invitations are sent")
        try require(
            !clock.isResting || raft?.role == .follower || raft?.isIdleLeader == true,
            "only a follower or an idle leader skips a tick")
        try require(
            clock.dozeTicks == 0 || raft?.leadsAlone == true && raft?.isIdleLeader == true,
            "only an idle leader without other members dozes")
    }

    /// These hold once every Ready is done, because a change of role comes in one.
    private func checkRole(_ state: Keyspace.State) throws(BrokenInvariant) {
        guard raft?.role != .leader else {
            return try require(
                !leases.isActive || state.appliedTerm == raft?.term,
                "a leader times leases only after applying an entry of its term")
        }
        try require(!leases.isActive, "only a leader times leases")
        try require(!changes.hasLeaderWork, "only a leader changes, invites or dismisses members")
        guard let leader = raft?.leader, leader != 0 else { return }
        try require(handover.transfers.isEmpty, "a transfer is answered once another member leads")
        try require(queued.writes.isEmpty, "a follower forwards or holds each write at once")
    }
}
