import Basics
import Keyspace
import Raft
import WriteAheadLog

extension ReplicaCore {
    /// Between attempts to take a snapshot that is missing: about a minute.
    private static let coverTicks: UInt64 = 1200

    /// Whether the replica has to be able to rebuild its keyspace from its own files, because the
    /// others could not elect a leader to send it theirs.
    var needsOwnSnapshots: Bool { cluster.membership.depends(on: memberID) }

    /// Lets the log go when it has grown by enough since the last time.
    func logGrew(_ bytes: UInt64) {
        snapshots.logBytes = bytes
        snapshots.logBytesAtLast = min(snapshots.logBytesAtLast, bytes)
        let growth = bytes - snapshots.logBytesAtLast
        let work: UInt64 = growth + snapshots.omittedBytes
        guard !snapshots.isSaving, isStateKnown,
            growth >= min(snapshots.logBytesMax, settings.snapshotLogBytes)
                || work >= settings.snapshotLogBytes,
            growth >= snapshots.logBytesMax || !needsOwnSnapshots || work >= dueGrowth()
        else { return }
        letLogGo()
    }

    /// Begins what the applied entries have to be in before the log can do without them.
    func letLogGo() {
        guard !needsOwnSnapshots else { return beginSnapshot() }
        snapshots.beginCounting()
        commits.isLogWaiting = true
    }

    /// A replica that has lost its peers takes the snapshot that it did not need before.
    func coverLog() {
        guard !snapshots.isLogCovered, !snapshots.isSaving, snapshots.installing == nil,
            ticks >= snapshots.coverAtTick, isStateKnown, needsOwnSnapshots
        else { return }
        snapshots.coverAtTick = ticks + Self.coverTicks
        beginSnapshot()
    }

    func beginSnapshot() {
        snapshots.beginSaving()
        environment.saveSnapshot(of: keyspace)
    }

    /// A snapshot is as much work as there is data, and so is a rebuild from it: a log as large as
    /// that keeps both in proportion. One of many small changes takes longer to apply
    /// than to read, and may grow to a quarter of it.
    private func dueGrowth() -> UInt64 {
        let data = snapshots.dataBytes ?? keyspace.expandedBytes()
        snapshots.dataBytes = data
        return snapshots.changes < Self.changesMax ? data : data / 4
    }

    /// They are applied in a few seconds.
    private static let changesMax = 1_000_000

    func snapshotSaved(
        _ result: Result<SnapshotHeader, KeyspaceError>
    ) throws(ReplicaFailure) {
        snapshots.isSaving = false
        let isOfRecovery: Bool = recovery.isSaving
        recovery.isSaving = false
        if divergence != nil {
            // Of the same entry there may be an earlier one, behind which the log begins: without
            // it a rebuild would cost all of that.
            guard case .success(let header) = result, header.index > snapshots.markedIndex else {
                return
            }
            return try environment.removeSnapshot(ofEntry: header.index)
        }
        switch result {
        case .success(let header):
            if isOfRecovery { recovery.isSaved = true }
            snapshots.hold(SnapshotMark(index: header.index, term: header.term))
            snapshots.isLogCovered = true
            try releaseLog()
            try environment.removeSnapshots(before: header.index)
        case .failure(let error):
            // A full disk must not end the replica: the log is kept, the next growth tries again.
            // Nor does a peer's snapshot that took the state's place while this one was saved.
            guard error.code != .noSpace, error.code != .closed else { return }
            throw ReplicaFailure(error)
        }
    }

    /// Lets the log go up to the newest held mark before which everything is archived, but not
    /// while a member needs it; on a disk that is nearly full, up to the newest one there is.
    func releaseLog() throws(ReplicaFailure) {
        guard !snapshots.heldMarks.isEmpty, space.isLow || !isLogNeeded else { return }
        let archived = space.isLow ? .max : environment.archivedIndex()
        let released = snapshots.heldMarks.prefix { $0.index <= archived }
        guard let mark = released.last else { return }
        // A newer one may have come from a peer meanwhile; an older mark does no harm.
        environment.log(.snapshot(mark))
        raft?.released(through: mark.index, term: mark.term)
        snapshots.heldMarks.removeFirst(released.count)
        // The log no longer leads on from them.
        if !snapshots.isLogCovered { try environment.removeSnapshots(before: mark.index) }
    }

    /// Whether a member is on its way from a snapshot, or from where it was, to what is in memory.
    /// Would the log go meanwhile, it had to begin with another snapshot, and so for ever.
    ///
    /// A replica without snapshots of its own lets the log go early. It therefore also waits for a
    /// member that is down, until the log is as large as the snapshot that would take its place.
    private var isLogNeeded: Bool {
        guard let raft, snapshots.logBytes / 2 < snapshots.logBytesMax else { return false }
        return raft.progress.contains { peer in
            guard peer.match + 1 < raft.firstIndex else { return false }
            return environment.isUp(peer.id) || snapshots.sending.contains(peer.id)
                || !needsOwnSnapshots && snapshots.logBytes < keyspace.expandedBytes()
        }
    }

    /// Each attempt to send one may have left a file.
    func removeSentSnapshots() throws(ReplicaFailure) {
        guard snapshots.sending.isEmpty, !snapshots.isSaving, snapshots.received.isEmpty,
            snapshots.installing == nil
        else { return }
        try environment.removeSentSnapshots(behind: snapshots.markedIndex)
    }

    func sendSnapshot(to peer: UInt64) {
        guard let member = peers.addressed.member(peer), let raft, isStateKnown,
            !snapshots.sending.contains(peer), isAdmitted(peer)
        else {
            self.raft?.snapshotSent(to: peer, succeeded: false)
            return
        }
        snapshots.sending.append(peer)
        environment.sendSnapshot(
            of: keyspace, to: peers.dialled(member), term: raft.term, oldest: raft.storedIndex)
    }

    /// A peer streamed us a snapshot, which is checked and in place.
    func snapshotReceived(
        _ from: UInt64, _ term: UInt64, _ path: String, _ header: SnapshotHeader
    ) throws(ReplicaFailure) {
        guard header.clusterID == settings.clusterID, memberID != 0,
            let members = try? ClusterMembers(decoding: header.membership)
        else { return try environment.removeSnapshot(path) }
        let meta = SnapshotMeta(
            index: header.index, term: header.term, membership: members.membership)
        snapshots.received[header.index] = (path, header)
        raft?.step(
            Message(from: from, to: memberID, term: term, body: .installSnapshot(meta)))
        guard hasConflict else { return }
        // The next start might rebuild the keyspace from it.
        if header.index != snapshots.markedIndex { try environment.removeSnapshot(path) }
    }

    /// Puts a peer's snapshot in the place of the keyspace and, unless `keepsLog`, of the log:
    /// first the mark in the log, behind all that was written before, then the keyspace. Each step
    /// can be the last before a crash: with the mark in the log the next start builds the keyspace
    /// from the file.
    func install(_ meta: SnapshotMeta, keepsLog: Bool) {
        guard let (path, header) = snapshots.received.removeValue(forKey: meta.index) else {
            preconditionFailure("snapshot \(meta.index) was never received")
        }
        snapshots.installing = SnapshotState.Installing(meta: meta, path: path, header: header)
        (snapshots.heldMarks, snapshots.isLogCovered) = ([], true)
        snapshots.markedIndex = max(snapshots.markedIndex, meta.index)
        environment.log(
            .install(
                SnapshotMark(index: meta.index, term: meta.term, isInstalled: !keepsLog)))
    }

    /// The mark is durable.
    func replaceState(by index: UInt64) throws(ReplicaFailure) {
        guard let installing = snapshots.installing, installing.meta.index == index else {
            preconditionFailure("the mark of snapshot \(index) was not asked for")
        }
        snapshots.installing = nil
        let meta = installing.meta
        keyspace.stop()
        environment.publish(nil)
        do throws(DecodingFailure) {
            let members = try ClusterMembers(decoding: installing.header.membership)
            if !Mutant.isOn(.snapshotKeepsMembers) { cluster = members }
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
        keyspace = try environment.replaceKeyspace(
            bySnapshot: installing.path, memberID: memberID)
        chooseSnapshotFormat()
        if service.isOut { keyspace.suspendWatches() }
        raft?.snapshotInstalled(meta)
        if changes.joinToken != 0, !Mutant.isOn(.joinTokenKept) { renewJoinToken() }
        if !Mutant.isOn(.windowSurvivesSnapshot) { memory.begin() }
        waiting.skipped(through: meta.index)
        // Their entries may be among those that the snapshot stands for.
        for write in asked.takeWrites(before: .max) { write.done(.failure(.leaderChanged)) }
        repeatWrites(before: meta.term)
        endDivergence(at: meta.index)
        connect()
        // Whoever this round answers may look at the members before the round ends.
        publishStatus()
        environment.publish(keyspace)
        // Without a leader no Ready follows.
        resumeServiceIfCurrent()
        release(reads.takeReady(applied: meta.index))
        try environment.removeSnapshots(before: meta.index)
    }
}
