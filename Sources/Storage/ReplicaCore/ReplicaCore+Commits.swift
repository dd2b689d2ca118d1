import Basics
import Keyspace
import Raft
import WriteAheadLog

/// Applied entries wait in the keyspace's buffer, and another thread commits them to its file. The
/// log keeps every entry that the file does not have.
///
/// No round waits for a commit. When the file is slower than the writes, the replica takes no new
/// entries for a while, and goes on with heartbeats, votes and reads.
extension ReplicaCore {
    /// Called at the end of each round.
    func commitIfDue() throws(ReplicaFailure) {
        guard isStateKnown, snapshots.installing == nil else { return }
        let load: BufferLoad = keyspace.bufferLoad
        // Only a commit makes the pages free that a compaction has emptied.
        let isUrgent: Bool =
            load.bytes > space.bufferBytesMax || load.endsCompaction && !cluster.alarms.isEmpty
        let milliseconds: UInt64 =
            isUrgent ? settings.heartbeatMilliseconds : settings.commitMilliseconds
        guard commits.isDue(load, keyspace.bufferRules, milliseconds: milliseconds, now: now)
        else { return }
        commits.begin(at: now)
        keyspace.beginCommit()
        environment.finishCommit(of: keyspace)
    }

    /// The only voter has no peer to give back what its log loses.
    var keepsJournal: Bool {
        cluster.membership.voters.count == 1 && cluster.membership.allVoters == [memberID]
    }

    /// A change of members or alarms is kept as the keyspace sees it.
    func addToJournal(_ batch: [AppliedEntry], _ entries: [Entry]) {
        let payloads: [Bytes] = zip(batch, entries).map { applied, entry in
            if case .membership = applied.command { return applied.command.encode() }
            return entry.kind == .normal ? entry.payload : applied.command.encode()
        }
        keyspace.addToJournal(batch, payloads: payloads)
    }

    func committed(_ failure: ReplicaFailure?) throws(ReplicaFailure) {
        guard let failure else { return try endCommit() }
        // The log has all of it, and deletions may yet make room.
        guard failure.isNoSpace else { throw failure }
        commits.endWithoutRoom(at: now)
    }

    private func endCommit() throws(ReplicaFailure) {
        guard commits.end(), isStateKnown, !snapshots.isSaving, snapshots.installing == nil,
            !needsOwnSnapshots,
            let state: Keyspace.State = Mutant.isOn(.logReleasedPastCommit)
                ? keyspace.state : keyspace.committedState
        else { return }
        snapshots.hold(SnapshotMark(index: state.appliedIndex, term: state.appliedTerm))
        snapshots.isLogCovered = false
        try releaseLog()
    }

    /// Whether the writer may soon have to wait for the file. Upkeep pauses then, and no event loop
    /// applies entries.
    var isBufferFull: Bool { keyspace.bufferLoad.bytes >= keyspace.bufferRules.commitBytes }

    /// Whether new entries have to wait for the commit that runs.
    ///
    /// A follower bears more than a leader, whose own waiting usually spares it. A commit that
    /// hangs holds nothing back in the end: the writer hangs with it, and another member leads.
    var isCongested: Bool {
        guard let began: MonotonicTime = commits.runningSince,
            now.milliseconds(since: began) < settings.stallMillisecondsMax
        else { return false }
        let limit: Int = keyspace.bufferRules.commitBytes
        return keyspace.bufferLoad.bytes >= (raft?.role == .leader ? limit : limit + limit / 2)
    }

    /// How many of these a leader can propose now.
    func room(for payloads: [Bytes]) -> Int {
        isCongested ? 0 : raft?.room(for: payloads) ?? 0
    }
}
