import Basics

extension Raft {
    /// Sends every member what it lacks, as far as its window allows and one Ready takes.
    mutating func sendAppends(postponing: Bool = true) {
        pacing.deadline = nil
        for slot in peers.indices {
            if postponing, mayPostponeAppend(slot) || holdsAppend(slot) { continue }
            guard hasCommittedInTerm || !isPlainLearner(peers[slot].id) else { continue }
            var bytes = 0
            while bytes < configuration.readyBytesMax,
                peers[slot].wantsAppend(
                    lastIndex: log.lastIndex, commit: log.commit, isFull: isFull(peers[slot]))
            {
                bytes += sendAppend(slot)
            }
            if isHeldByBytes(peers[slot]) { tally.heldAppends += 1 }
        }
    }

    /// Such a member gets no entries before a quorum has one of this term. With a newer log than
    /// the voters', it would refuse its vote to a former leader that holds its promotion, and it
    /// cannot stand for election itself.
    private func isPlainLearner(_ member: UInt64) -> Bool {
        membership.learners.contains(member) && !membership.isVoter(member)
            && !RaftMutant.isOn(.learnerFedEarly)
    }

    /// The appends that were postponed, and any other message that may leave now. For a shell that
    /// is about to be busy for long.
    public mutating func takePostponed() -> [Message] {
        sendAppends(postponing: false)
        defer { output.messages = [] }
        return output.messages
    }

    /// Whether an append would be of no use to a member before the next one. What ends the wait is
    /// under way already: a commit, or a write of this leader's log. No timer is needed.
    private func mayPostponeAppend(_ slot: Int) -> Bool {
        guard configuration.savesMessages, log.commit < log.lastIndex, transferee == 0,
            peers[slot].state == .replicate, !peers[slot].probeDue,
            peers[slot].commitTold >= membershipBarrier,
            !peers[slot].isAwaiting(commit: log.commit)
        else { return false }
        let next: UInt64 = peers[slot].next
        // Only a commit index is to be told, and a later one is coming.
        if next > log.lastIndex { return true }
        // The member's log is busy with what it was sent, if it is no quicker than the one here.
        return peers[slot].inflight.count > 0 && log.persisted < next - 1
            && log.lastIndex - next < Self.postponedEntriesMax
            && log.cost(from: next, through: log.lastIndex) < Self.postponedBytesMax
    }

    /// More than this takes a while to send and read, which may as well overlap with the syncs.
    private static let postponedEntriesMax: UInt64 = 128
    private static let postponedBytesMax: Int = 64 << 10

    /// Returns the bytes of the entries.
    private mutating func sendAppend(_ slot: Int) -> Int {
        let peer = peers[slot]
        let compacted: UInt64? = Mutant.isOn(.compactedProbeSent) ? 0 : nil
        guard let prevTerm = log.term(peer.next - 1) ?? compacted else {
            if peer.next - 1 < log.stored.index {
                revealTermStart(to: peer)
                startSnapshot(slot)
            } else {
                peers[slot].becomeRead()
                output.entriesToRead.append(StoredRead(member: peer.id, after: peer.next - 1))
            }
            return 0
        }
        var entries: [Entry] = []
        if peer.state == .probe || !isFull(peer) || Mutant.isOn(.windowOverflows) {
            entries = log.slice(
                from: peer.next, through: log.lastIndex, bytesMax: configuration.messageBytesMax)
        }
        peers[slot].sent(entries, commit: log.commit)
        if clock < pacing.busyUntil { peers[slot].sentAt = clock }
        let body = Message.Body.append(
            prevIndex: peer.next - 1, prevTerm: prevTerm, entries: entries, commit: log.commit)
        send(body, to: peer.id)
        return entries.reduce(0) { $0 + $1.cost }
    }

    private func isFull(_ peer: Progress) -> Bool {
        peer.inflight.isFull(
            countMax: configuration.inflightMessagesMax, bytesMax: configuration.inflightBytesMax)
    }

    /// Whether entries wait for acknowledgements because of the bytes in flight alone.
    private func isHeldByBytes(_ peer: Progress) -> Bool {
        peer.state == .replicate && peer.next <= log.lastIndex
            && peer.inflight.count < configuration.inflightMessagesMax
            && peer.inflight.bytes >= configuration.inflightBytesMax
    }

    /// The shell's answer to a `StoredRead`, which goes out as one append.
    ///
    /// - Parameter entries: From `read.after` on, itself as well if the log's files have it. None
    ///   if they cannot be read, or were released meanwhile: the member gets a snapshot.
    public mutating func stored(_ read: StoredRead, _ entries: [Entry]) {
        guard role == .leader, let slot = peers.firstIndex(where: { $0.id == read.member }),
            peers[slot].state == .read
        else { return }
        let peer = peers[slot]
        peers[slot].becomeProbe(next: peer.next)
        // An acknowledgement that was on its way came before: the next append asks anew.
        guard peer.next - 1 == read.after, peer.match <= read.after else { return }
        var entries = entries[...]
        var prevTerm = read.after == log.stored.index ? log.stored.term : nil
        if let first = entries.first, first.index == read.after {
            prevTerm = first.term
            entries.removeFirst()
        }
        guard let prevTerm, entries.first?.index == read.after + 1 else {
            return startSnapshot(slot)
        }
        let sent = Array(entries)
        peers[slot].sent(sent, commit: log.commit)
        send(
            .append(prevIndex: read.after, prevTerm: prevTerm, entries: sent, commit: log.commit),
            to: peer.id)
    }

    /// The log's files may begin behind this entry from now on.
    public mutating func released(through index: UInt64, term: UInt64) {
        log.released(through: index, term: term)
    }

    mutating func startSnapshot(_ slot: Int) {
        if case .snapshot = peers[slot].state { return }
        peers[slot].becomeSnapshot()
        output.snapshotsToSend.append(peers[slot].id)
    }

    /// Only a heartbeat confirms reads, and only its answer asks for a snapshot in place of a state
    /// that is of no use. Appends and their acknowledgements do its other work.
    mutating func sendDueHeartbeats() {
        let omittedMax: Int = reads.newestNumber == 0 ? configuration.omittedHeartbeatsMax : 0
        guard omittedMax > 0, !isIdleLeader else { return sendHeartbeats() }
        heartbeatElapsed = 0
        reads.forgetQuickest()
        for slot in peers.indices where !peers[slot].omitsHeartbeat(inRowMax: omittedMax) {
            sendHeartbeat(slot)
        }
    }

    mutating func sendHeartbeats() {
        heartbeatElapsed = 0
        reads.forgetQuickest()
        for slot in peers.indices { sendHeartbeat(slot) }
    }

    mutating func sendHeartbeat(_ slot: Int) {
        let commit: UInt64 =
            Mutant.isOn(.heartbeatCommitsAll) ? log.commit : min(peers[slot].match, log.commit)
        if configuration.omittedHeartbeatsMax > 0 { peers[slot].heartbeatSent() }
        send(.heartbeat(commit: commit, read: reads.newestNumber), to: peers[slot].id)
    }

    /// A member's clients wait for the log as it is now: it hears at once of commits up to there.
    public mutating func awaited(by member: UInt64) { awaited(log.lastIndex, by: member) }

    mutating func awaited(_ index: UInt64, by member: UInt64) {
        guard let slot = peers.firstIndex(where: { $0.id == member }) else { return }
        peers[slot].awaits(index)
    }

    /// The shell's report on a stream that `Ready.snapshotsToSend` asked for. After a success the
    /// member is given four election timeouts to install it.
    public mutating func snapshotSent(to member: UInt64, succeeded: Bool) {
        guard role == .leader, let slot = peers.firstIndex(where: { $0.id == member }),
            case .snapshot = peers[slot].state
        else { return }
        if succeeded {
            peers[slot].snapshotSent()
        } else {
            peers[slot].snapshotFailed()
        }
    }

    /// Messages to this member were lost, as far as the shell can tell.
    public mutating func unreachable(_ member: UInt64) {
        if reads.quickest.contains(member) {
            reads.forgetQuickest()
            if reads.newestNumber != 0 { sendHeartbeats() }
        }
        guard role == .leader, let slot = peers.firstIndex(where: { $0.id == member }),
            peers[slot].state == .replicate
        else { return }
        peers[slot].becomeProbe(next: peers[slot].match + 1)
    }
}
