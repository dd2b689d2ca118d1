import Basics
import Keyspace
import Raft

extension ReplicaCore {
    /// A round ends when it has sent and applied so much of entries: who asks something meanwhile
    /// does not wait for all that there is.
    private static let roundBytesMax = 2 << 20

    /// Does what Raft has for us: everything, or as much as a round may.
    func drain(isBrief: Bool = false) throws(ReplicaFailure) {
        var bytes = 0
        hasMore = false
        while !hasMore, let ready = raft?.takeReady() {
            bytes += ready.entryBytes
            begin(ready)
            let commands: [Command?] = try ready.committed.map(Self.command)
            bytes += commands.reduce(0) { $0 + ($1?.omittedBytes ?? 0) }
            if Self.mayTakeLong(ready.committed, commands) || !commands.isEmpty && isBufferFull {
                // The followers then apply it at the same time, and are ready as soon.
                environment.send(raft?.takePostponed() ?? [])
                if isBrief {
                    if Mutant.isOn(.readsBeforeResume), let last = ready.committed.last {
                        release(reads.takeReady(applied: last.index))
                    }
                    interrupted = (ready, commands)
                    return
                }
            }
            try finish(ready, commands)
            hasMore = bytes >= Self.roundBytesMax
        }
        // What of them was to be installed came with the first Ready; the rest is of no use.
        if !snapshots.received.isEmpty { snapshots.received = [:] }
        activateLessor()
    }

    /// What comes before applying.
    private func begin(_ ready: Ready) {
        // Before anything leaves for a new member.
        if isAlone, raft?.leadsAlone != true { setAlone(false) }
        // A follower's sync ends later than the one here, so appends go first. Both run while the
        // rest of this happens.
        environment.send(ready.messages)
        if let mark = ready.mark {
            environment.log(
                .write(
                    LogWrite(
                        hardState: ready.hardState, entries: ready.entries, mark: mark,
                        messages: ready.messagesAfterPersist)))
        }
        for parting in ready.partings { explain(parting) }
        if let change = ready.leaderChange { leaderChanged(change) }
    }

    /// - Parameter commands: of `ready.committed`; nil for a change of members.
    func finish(_ ready: Ready, _ commands: [Command?]) throws(ReplicaFailure) {
        if !ready.committed.isEmpty {
            // One wake-up brings a client both its events and its answers.
            try WakeBatch.whole { () throws(ReplicaFailure) in try apply(ready.committed, commands)
            }
        }
        if let meta = ready.snapshotToInstall { install(meta, keepsLog: ready.keepsLog) }
        for read in ready.entriesToRead {
            environment.readLog(read, through: (raft?.firstIndex ?? 1) - 1)
        }
        for peer in ready.snapshotsToSend { sendSnapshot(to: peer) }
        let applied = keyspace.appliedIndex
        for read in ready.reads {
            reads.confirmed(read.token, index: read.index)
            noteCurrent(read.index)
            changes.confirmInvitation(read.token)
            sendStrangersAway(read.token)
            version.answered(read.token, index: read.index)
            if leases.leadership.confirmed(read.token) { submitQuestions() }
        }
        for token in ready.abandonedReads {
            reads.abandoned(token)
            changes.abandoned(token)
            version.answered(token, index: nil)
            leases.leadership.abandoned(token)
        }
        if version.takeConfirmation(applied: applied) { raiseVersion() }
        resumeServiceIfCurrent()
        release(reads.takeReady(applied: applied))
    }

    /// Applies committed entries as one change and answers who waits for them.
    private func apply(_ entries: [Entry], _ commands: [Command?]) throws(ReplicaFailure) {
        var batch: [AppliedEntry] = []
        batch.reserveCapacity(entries.count)
        var isMembershipChanged = false
        var isStatusChanged = false
        for (entry, decoded) in zip(entries, commands) {
            if entry.kind == .membership { isMembershipChanged = true }
            let command: Command
            if let decoded {
                command = changeAlarms(decoded)
            } else {
                do throws(DecodingFailure) {
                    command = try changeMembers(try MembershipChange(decoding: entry.payload))
                } catch {
                    throw Self.failure(decoding: entry, error)
                }
            }
            // Members and alarms are read from the status, which follows the keyspace.
            if case .membership = command {
                setAlone(false)
                isStatusChanged = true
            }
            snapshots.changes += command.changeCount
            snapshots.omittedBytes += UInt64(command.omittedBytes)
            commits.tailBytes += entry.payload.count
            claim(entry)
            let sources: [DeltaSource]? = waiting.sources(entry.index, entry.term)
            batch.append(
                AppliedEntry(
                    index: entry.index, term: entry.term, command: command,
                    isAwaited: sources != nil, sources: sources ?? []))
        }
        let termBefore: UInt64 = keyspace.appliedTerm
        let last: Entry = entries[entries.count - 1]
        let keepsJournal: Bool = keepsJournal
        if keepsJournal { addToJournal(batch, entries) }
        let results: [CommandResult]
        do throws(KeyspaceError) {
            results = try keyspace.apply(batch, pulse: pulse)
        } catch {
            throw ReplicaFailure(error)
        }
        // All that was ever acknowledged precedes an entry of the present term.
        if keepsJournal, last.term == raft?.term { keyspace.noteCaughtUp() }
        raft?.applied(last.index)
        // Whoever this round answers may look at the status before the round ends.
        if isStatusChanged { publishStatus() }
        if isMembershipChanged {
            // A start decides by the file's members whether peers can repair its files.
            commits.isRequested = true
            connect()
            advanceMembers()
        }
        // Before anybody is answered from a state that may turn out to be wrong.
        for (entry, result) in zip(batch, results) { try noteHash(entry, result) }
        if service.isOut, let own = batch.last(where: \.isAwaited) {
            noteCurrent(own.index)
            resumeServiceIfCurrent()
        }
        if answer(batch, results) { expireLeases() }
        if divergence != nil { waiting.skipped(through: last.index) }
        if last.term > termBefore, !Mutant.isOn(.lostWritesForgotten) {
            repeatWrites(before: last.term)
        }
        if memory.applied(entries) { trimMemory() }
    }

    /// Lets go of entries that no follower within reach needs, or that there is no room for.
    func trimMemory() {
        guard let raft else { return }
        var needed = UInt64.max
        for peer in raft.progress
        where environment.isUp(peer.id) || snapshots.sending.contains(peer.id) {
            needed = min(needed, peer.match + 1)
        }
        if let index = memory.trim(needed: needed) { self.raft?.compacted(to: index) }
    }

    /// Returns whether leases ended.
    private func answer(_ batch: [AppliedEntry], _ results: [CommandResult]) -> Bool {
        var endsLeases = false
        for (entry, result) in zip(batch, results) where divergence == nil {
            if entry.command.isOfLeases {
                let command = entry.command.unstamped
                if case .leaseRevoke = command { endsLeases = true }
                noteLease(command, result)
            }
            waiting.applied(entry.index, entry.term, result)
        }
        return endsLeases
    }

    private static func command(of entry: Entry) throws(ReplicaFailure) -> Command? {
        guard entry.kind == .normal else { return nil }
        do throws(DecodingFailure) { return try Command(decoding: entry.payload) } catch {
            throw failure(decoding: entry, error)
        }
    }

    private static func failure(decoding entry: Entry, _ error: DecodingFailure) -> ReplicaFailure {
        ReplicaFailure(.corrupt, "entry \(entry.index) of the log does not decode: \(error)")
    }

    private func changeAlarms(_ command: Command) -> Command {
        guard case .alarm(let change) = command else { return command }
        cluster.apply(change)
        return .membership(cluster.encoded())
    }

    private func changeMembers(
        _ change: MembershipChange
    ) throws(DecodingFailure) -> Command {
        guard let next = raft?.membershipApplied(change) else { return .nothing }
        noteRemovals(after: next)
        try cluster.apply(change, next)
        return .membership(cluster.encoded())
    }

    private func leaderChanged(_ change: LeaderChange) {
        if change.role != .leader {
            if !Mutant.isOn(.deposedKeepsLeases) { resignLeases() }
            changes.resign()?.done(.failure(.leaderChanged))
        }
        settleTransfers(change.leader)
        guard change.leader != 0 else { return }
        if change.leader != handover.lastLeader { settings.metrics.leaderChanges.add() }
        handover.lastLeader = change.leader
        let end = now.advanced(milliseconds: settings.electionMilliseconds)
        asked.orphan(exceptTo: change.leader, until: end, held: &queued.questions)
        if Mutant.isOn(.repeatsAtElection) { repeatWrites(before: raft?.term ?? 0) }
        queued.writes = waiting.takeHeld() + queued.writes
        submitWrites()
        submitLateQuestions()
        submitQuestions()
        settings.metrics.slowReadIndexes.add(reads.retry(into: &queued.reads))
        if !Mutant.isOn(.retriedReadsStayQueued) { submitReads() }
    }

    func release(_ ready: [PendingRead]) {
        guard !ready.isEmpty else { return }
        guard divergence == nil else {
            for read in ready { read.done(.failure(.noLeader)) }
            return
        }
        WakeBatch.whole { environment.serve(ready, keyspace) }
    }
}
