import Basics

extension Raft {
    /// What there is to do, or nil. Call it after every batch of inputs until it returns nil.
    public mutating func takeReady() -> Ready? {
        if role == .leader {
            startReadRound()
            sendAppends()
        } else {
            forwardReads()
        }
        guard hasWork else { return nil }
        var ready = Ready()
        let changesBallot: Bool = isBallotUnwritten
        takeWrite(into: &ready)
        ready.messages = output.messages
        ready.reads = output.reads
        ready.abandonedReads = output.abandonedReads
        ready.entriesToRead = output.entriesToRead
        ready.snapshotsToSend = output.snapshotsToSend
        ready.snapshotToInstall = output.snapshotToInstall
        ready.keepsLog = output.keepsLog
        ready.partings = output.partings
        takePromises(into: &ready)
        if changesBallot { hardStateNumber = writeNumber }
        output = Output()
        if mayApply {
            ready.committed = log.takeCommitted(bytesMax: configuration.readyBytesMax)
        }
        if leaderChange != reported {
            reported = leaderChange
            ready.leaderChange = reported
        }
        return ready
    }

    /// Every round asks until there is nothing: no Ready is made to find that out.
    private var hasWork: Bool {
        mutating get {
            !output.isEmpty || log.hasUnwritten || isBallotUnwritten || leaderChange != reported
                || mayApply && log.hasUnapplied
        }
    }

    /// Nothing is applied to a state that is to be replaced.
    private var mayApply: Bool { installing == nil && !wantsSnapshot }

    private var leaderChange: LeaderChange { LeaderChange(leader: leader, term: term, role: role) }

    private var isBallotUnwritten: Bool {
        term != writtenHardState.term || vote != writtenHardState.vote
    }

    private mutating func takeWrite(into ready: inout Ready) {
        ready.entries = log.takeUnwritten()
        let now = HardState(term: term, vote: vote, commit: log.commit)
        // A commit index alone is not worth a sync: losing it loses nothing.
        if isBallotUnwritten || (!ready.entries.isEmpty && now != writtenHardState) {
            ready.hardState = now
            writtenHardState = now
        }
    }

    /// Promises go at once if everything they rest on is durable already, else behind a write.
    private mutating func takePromises(into ready: inout Ready) {
        let writes = ready.hardState != nil || !ready.entries.isEmpty
        let promises = output.messagesAfterPersist
        if !writes && persistedNumber == writeNumber {
            // Mostly there are either: arrays that are shared would be copied.
            if ready.messages.isEmpty {
                ready.messages = promises
            } else if !promises.isEmpty {
                ready.messages += promises
            }
        } else if writes || !promises.isEmpty {
            writeNumber += 1
            ready.mark = WriteMark(number: writeNumber, index: log.handedToLog, term: term)
            ready.messagesAfterPersist = promises
        }
        if role == .candidate, ballotNumber == nil { ballotNumber = writeNumber }
    }

    /// The write with this mark and all before it are durable.
    ///
    /// Marks of writes older than the last replacement of entries are known to be stale, also if
    /// index and term have come to be the same again.
    public mutating func persisted(_ mark: WriteMark) {
        precondition(mark.number <= writeNumber, "write \(mark.number) was never handed out")
        guard mark.number > persistedNumber else { return }
        persistedNumber = mark.number
        if mark.number > replacedNumber || Mutant.isOn(.staleAcknowledgementCounts) {
            log.markPersisted(to: mark.index)
        }
        if role == .candidate, let ballotNumber, ballotNumber <= mark.number {
            countBallot(of: id, isGranted: true)
        }
        if role == .leader { advanceCommit() }
    }

    /// The state machine holds everything up to `index`.
    public mutating func applied(_ index: UInt64) {
        log.markApplied(to: index)
        advanceMembership()
    }

    /// Forgets entries up to `index`, which must be applied. A member that still needs them gets a
    /// snapshot.
    public mutating func compacted(to index: UInt64) {
        log.compact(to: index)
    }

    mutating func send(_ body: Message.Body, to member: UInt64) {
        output.messages.append(Message(from: id, to: member, term: term, body: body))
    }

    /// For promises: leaves only when everything handed to the log so far is durable.
    mutating func sendAfterPersist(_ body: Message.Body, to member: UInt64) {
        output.messagesAfterPersist.append(Message(from: id, to: member, term: term, body: body))
    }
}
