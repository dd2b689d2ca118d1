/// What the leader knows about one other member.
struct Progress: Sendable, Hashable {
    enum State: Sendable, Hashable {
        /// Where the logs agree is unknown: one append at a time, until one is accepted.
        case probe
        /// Appends are pipelined, on the assumption that they arrive.
        case replicate
        /// The member needs entries that only the log's files have, and the shell reads some.
        case read
        /// The member needs entries that the log has not. `ticksSinceSent` is nil while the shell
        /// streams the snapshot, then counts until the member says that it has it.
        case snapshot(ticksSinceSent: Int?)
    }

    let id: UInt64
    /// Durable at the member, and equal to our log. Always less than `next`.
    private(set) var match: UInt64 = 0
    /// First entry of the next append.
    private(set) var next: UInt64
    private(set) var state: State = .probe
    /// In `.probe`: an append is under way, or was lost; a heartbeat response ends the pause.
    private(set) var isPaused = false
    private(set) var inflight = Inflights()
    /// Of a learner: whether it could become a voter.
    private(set) var catchUp = CatchUp()
    /// Heard of since the last check of the quorum.
    var isActive = false
    /// The same, as of that check.
    private var wasActive = false
    /// Heard of in this period or the last one.
    var isAround: Bool { isActive || wasActive }
    /// Since it last answered this leader.
    var silentTicks: Int = 0
    /// Commit index of the last append sent.
    private(set) var commitTold: UInt64 = 0
    /// Send an append even if it is empty: its answer shows whether earlier ones were lost.
    private(set) var probeDue = false
    /// Reads cause many heartbeats; while appends are pipelined, one probe a tick is enough.
    private var isProbedInTick: Bool = false
    /// The member's clients wait until it knows that this entry is committed.
    private var awaited: UInt64 = 0
    /// For `Pacing`: when the last append left, and whether the last commit did without the member.
    var sentAt: UInt64 = 0
    var wasLate: Bool = false
    /// `match` and `next` when the last heartbeat was sent or left out.
    private var matchAtHeartbeat: UInt64 = 0
    private var nextAtHeartbeat: UInt64 = 0
    private(set) var omittedHeartbeats: Int = 0
    /// See `Raft.conflictingMembers`.
    private(set) var hasConflict: Bool = false

    init(id: UInt64, next: UInt64) {
        self.id = id
        self.next = next
    }

    /// Whether an append should leave now, given the leader's log.
    func wantsAppend(lastIndex: UInt64, commit: UInt64, isFull: Bool) -> Bool {
        switch state {
        case .probe: !isPaused && (probeDue || match < lastIndex || commitTold < commit)
        case .replicate where isFull: probeDue
        case .replicate: probeDue || next <= lastIndex || commitTold < commit
        case .read, .snapshot: false
        }
    }

    mutating func awaits(_ index: UInt64) { awaited = max(awaited, index) }

    /// Whether the member's clients wait for news that this commit index would bring.
    func isAwaiting(commit: UInt64) -> Bool { commitTold < min(commit, awaited) }

    mutating func sent(_ entries: [Entry], commit: UInt64) {
        commitTold = commit
        probeDue = false
        switch state {
        case .probe:
            isPaused = true
        case .replicate:
            guard let last = entries.last else { return }
            next = last.index + 1
            inflight.add(lastIndex: last.index, bytes: entries.reduce(0) { $0 + $1.cost })
        case .read, .snapshot:
            preconditionFailure("append to member \(id), which waits for something else")
        }
    }

    /// The member's log agrees up to `index`. Returns whether that is news.
    mutating func accepted(_ index: UInt64) -> Bool {
        let isNews = index > match
        if isNews {
            match = index
            next = max(next, index + 1)
        }
        switch state {
        case .probe where index >= match: becomeReplicate()
        case .replicate: inflight.acknowledged(index)
        default: break
        }
        return isNews
    }

    /// The member's log does not agree at `index`, but may at `hint`. Stale answers change nothing.
    mutating func rejected(_ index: UInt64, hint: UInt64) {
        switch state {
        case .replicate where index > match:
            becomeProbe(next: match + 1)
        case .probe where next - 1 == index:
            next = max(min(index, hint + 1), match + 1)
            isPaused = false
            probeDue = true
        default:
            break
        }
    }

    /// A due heartbeat is left out if entries were both sent and acknowledged since the last.
    mutating func omitsHeartbeat(inRowMax: Int) -> Bool {
        guard state == .replicate, match > matchAtHeartbeat, next > nextAtHeartbeat,
            omittedHeartbeats < inRowMax
        else { return false }
        (matchAtHeartbeat, nextAtHeartbeat) = (match, next)
        omittedHeartbeats += 1
        return true
    }

    mutating func heartbeatSent() {
        (matchAtHeartbeat, nextAtHeartbeat, omittedHeartbeats) = (match, next, 0)
    }

    mutating func heartbeatAnswered(lastIndex: UInt64) {
        isPaused = false
        guard match < lastIndex, state != .replicate || !isProbedInTick else { return }
        probeDue = true
        isProbedInTick = true
    }

    /// No answer of the member counts from now on, so nothing ends this pause.
    mutating func conflicts() {
        forget()
        becomeProbe(next: next)
        hasConflict = true
        (isPaused, isActive, wasActive) = (true, false, false)
    }

    /// The member does not have any more what it acknowledged. What that committed stays so.
    mutating func forget() {
        match = 0
        hasConflict = false
        catchUp.reset()
    }

    mutating func goOn(behind index: UInt64) {
        if case .snapshot = state { return }
        becomeProbe(next: index + 1)
        probeDue = true
    }

    mutating func becomeProbe(next: UInt64) {
        state = .probe
        self.next = max(next, match + 1)
        isPaused = false
        inflight.forget()
    }

    mutating func becomeReplicate() {
        state = .replicate
        next = match + 1
        isPaused = false
        inflight.forget()
    }

    mutating func becomeRead() {
        state = .read
        isPaused = false
        inflight.forget()
    }

    mutating func becomeSnapshot() {
        state = .snapshot(ticksSinceSent: nil)
        isPaused = false
        inflight.forget()
    }

    mutating func snapshotSent() {
        state = .snapshot(ticksSinceSent: 0)
    }

    /// Probes again, but not before the member answers a heartbeat.
    mutating func snapshotFailed() {
        becomeProbe(next: match + 1)
        isPaused = true
    }

    /// Forgets who was heard of, after a check of the quorum.
    mutating func startCheck() {
        wasActive = isActive
        isActive = false
    }

    /// See `Raft.forgetTime`.
    mutating func forgetTime() {
        (isActive, wasActive, isProbedInTick, silentTicks) = (true, true, false, 0)
    }

    /// Counts a tick; after four election timeouts without a word from a member that was sent the
    /// whole snapshot, starts probing again.
    mutating func tick(commit: UInt64, electionTicks: Int) {
        isProbedInTick = false
        silentTicks += 1
        if state == .replicate {
            catchUp.tick(match: match, commit: commit, electionTicks: electionTicks)
        } else {
            catchUp.reset()
        }
        guard case .snapshot(let ticks?) = state else { return }
        if ticks + 1 >= electionTicks * 4 {
            becomeProbe(next: match + 1)
        } else {
            state = .snapshot(ticksSinceSent: ticks + 1)
        }
    }
}
