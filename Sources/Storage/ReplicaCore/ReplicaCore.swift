public import Basics
import Disks
import Keyspace
public import Raft
import Watchdog
import WriteAheadLog

/// Owns Raft and the keyspace's writer, and does what Raft says: a replica without its threads,
/// sockets and clock, which `ReplicaEnvironment` stands for. One thread at a time.
///
/// One round (`step`): take everything that came in, feed Raft, then do what its Readys ask for.
/// So whatever came in while the last round ran goes through the log, the network and the
/// keyspace as one batch.
public final class ReplicaCore {
    let settings: ReplicaSettings
    let environment: any ReplicaEnvironment

    /// nil while the replica waits for its replacement.
    public internal(set) var raft: Raft?
    public internal(set) var memberID: UInt64
    var keyspace: Keyspace
    var cluster: ClusterMembers {
        didSet { readdress() }
    }
    let startedEmpty: Bool

    // Each job's state is a value with its own invariants: see `checkInvariants`.
    var peers: PeerBook
    var announcements: Announcements = Announcements()
    var version: VersionState
    var changes: MemberChanges = MemberChanges()
    var queued: QueuedRequests = QueuedRequests()
    var waiting = WaitingWrites()
    var asked: AskedRequests
    var reads: WaitingReads
    var leases: LeaseState = LeaseState()
    var handover: Handover = Handover()
    var snapshots: SnapshotState
    var commits: CommitState = CommitState()
    var memory: MemoryWindow
    var recovery = LostTailRecovery()
    var space = SpaceWatch()
    var freePages: FreePageWatch = FreePageWatch()
    var service: ServiceWatch = ServiceWatch()
    var stalls: StallWatches
    var hashes = HashChecks()
    /// Set while the state here is not the cluster's.
    var divergence: Divergence?
    var clock: ReplicaClock

    /// The time of this round.
    var now: MonotonicTime
    /// Raft has something for us that this round was too full for.
    public internal(set) var hasMore = false
    /// The Ready that a brief round stopped in, with its committed entries decoded.
    var interrupted: (ready: Ready, commands: [Command?])?
    /// What the environment was last told: `ReplicaEnvironment.publish(isAlone:)`.
    var isAlone = false
    private(set) lazy var pulse = Pulse { [unowned self] in showSignOfLife() }

    var ticks: UInt64 { clock.ticks }
    /// `.stop` came: the caller ends with `stop()`.
    public var isStopping: Bool { handover.isStopping }

    /// The log of `opened` is the environment's to write.
    public init(
        _ settings: ReplicaSettings, _ opened: OpenedReplica, environment: any ReplicaEnvironment,
        now: MonotonicTime
    ) {
        self.settings = settings
        self.environment = environment
        self.now = now
        asked = AskedRequests(start: now)
        stalls = StallWatches(settings)
        reads = WaitingReads(start: now)
        memory = MemoryWindow(
            bytesMax: settings.entryBytesInMemoryMax, entriesMax: settings.entriesInMemoryMax)
        clock = ReplicaClock(nextTick: now.advanced(milliseconds: settings.heartbeatMilliseconds))
        let limits = environment.diskSpace().map { SpaceLimits(totalBytes: $0.totalBytes) }
        snapshots = SnapshotState(logBytesMax: limits?.snapshotLog ?? .max)
        version = VersionState(stored: opened.directory.readVersion(settings.notice))
        memberID = opened.memberID
        keyspace = opened.keyspace
        cluster = opened.cluster
        startedEmpty = opened.isNew
        peers = PeerBook(firstAddresses: opened.firstAddresses)
        if opened.isDivergent { divergence = Divergence() }
        readdress()
        if memberID != 0 { raft = Raft(raftConfiguration(), opened.initial) }
        if opened.directory.hasConflict, !RaftMutant.isOn(.conflictForgotten) { raft?.withdraw() }
        // The log may not have been told of the newest file.
        let newest = (try? opened.directory.snapshotIndexes())?.last ?? 0
        snapshots.markedIndex = max(opened.initial.snapshotIndex, newest)
        snapshots.isLogCovered = max(opened.log.releasedIndex, opened.log.markedIndex) <= newest
        // Of each entry one at least.
        snapshots.changes = Int(
            opened.keyspace.appliedIndex - min(snapshots.markedIndex, opened.keyspace.appliedIndex))
        chooseSnapshotFormat()
        startOutOfService()
        if isStateKnown { environment.publish(opened.keyspace) }
        publishStatus()
    }

    /// Whether the keyspace is the cluster's, however old; not so in an empty new member, nor where
    /// it differs from the others'.
    var isStateKnown: Bool { divergence == nil && raft?.isBlank == false }

    /// Ticks of an election timeout, whole ones only.
    var electionTicks: UInt64 {
        max(2, settings.electionMilliseconds / max(1, settings.heartbeatMilliseconds))
    }

    /// Half of those ticks. Of the ticks that a follower counts the first may come as soon as it
    /// has heard of the leader, and each other one up to a quarter early (`slack`): what is left
    /// over is for clocks that differ. With six ticks that is a quarter of the lease, with four an
    /// eighth, with fewer nothing.
    private var leaseNanoseconds: UInt64 {
        settings.hasReadLeases ? electionTicks * settings.heartbeatMilliseconds * 500_000 : 0
    }

    private static let pacingNanoseconds: UInt64 = 4_000_000

    /// Whether a follower can bear a silence of two heartbeat intervals.
    private var mayOmitHeartbeats: Bool { electionTicks >= 6 && !settings.hasReadLeases }

    func raftConfiguration() -> Raft.Configuration {
        var configuration = Raft.Configuration(
            id: memberID, electionTicksMin: Int(electionTicks), heartbeatTicks: 1,
            inflightMessagesMax: settings.inflightMessagesMax,
            inflightBytesMax: settings.inflightBytesMax,
            messageBytesMax: settings.messageBytesMax,
            uncommittedBytesMax: settings.uncommittedBytesMax, leaseNanoseconds: leaseNanoseconds,
            seed: settings.seed ^ memberID)
        configuration.pacingNanoseconds = Self.pacingNanoseconds
        if mayOmitHeartbeats { configuration.omittedHeartbeatsMax = 3 }
        return configuration
    }

    /// Before the first round.
    public func begin() throws(ReplicaFailure) {
        try learn(version.stored)
        renewJoinToken()
        connect()
        try noteConflict()
        try advanceDivergence()
        // After a power cut, the journal may lack what the start has applied from the log.
        commits.isRequested = keepsJournal && !keyspace.bufferLoad.isEmpty
        // A replica alone has no leader to wait for, but perhaps the lease of one that has left.
        let hasNoRival = raft?.isOnlyVoter == true && !settings.hasReadLeases
        if hasNoRival || settings.campaignsAtOnce && startedEmpty { raft?.campaign() }
        try drain()
    }

    /// When the next round is due if nothing comes in before.
    public var nextRound: MonotonicTime {
        guard !hasMore else { return now }
        let tick: MonotonicTime = clock.nextTick.advanced(milliseconds: slack + rest)
        guard let held: UInt64 = raft?.pacingDeadline else { return tick }
        // Writes are frequent, so the round of the next one will usually do the tick.
        let delay: UInt64 = mayOmitHeartbeats ? settings.heartbeatMilliseconds / 5 : 0
        return min(tick.advanced(milliseconds: delay), MonotonicTime(nanoseconds: held))
    }

    private var rest: UInt64 {
        (clock.isResting ? 1 : UInt64(clock.dozeTicks)) * settings.heartbeatMilliseconds
    }

    /// A follower counts the tick that it slept through when it wakes, so it misses a leader no
    /// later for resting.
    private var mayRest: Bool {
        guard settings.restsWhenIdle, mayOmitHeartbeats, !space.isLow else { return false }
        if Mutant.isOn(.restsWhileBusy) { return true }
        return raft?.role == .follower ? clock.hasHeardLately : raft?.isIdleLeader == true
    }

    /// A follower's ticks ride on the leader's heartbeats as long as they come, so that an idle
    /// replica wakes up half as often.
    private var slack: UInt64 {
        clock.isHearing && raft?.role == .follower ? settings.heartbeatMilliseconds / 2 : 0
    }

    /// One round: takes in what came, and does all that follows from it.
    ///
    /// - Parameters:
    ///   - now: not before the time of the last round.
    ///   - isBrief: Stop before entries that may take long to apply: see `isInterrupted`.
    public func step(
        _ inputs: [ReplicaInput], now: MonotonicTime, isBrief: Bool = false
    ) throws(ReplicaFailure) {
        precondition(!isInterrupted, "a round begins before the last one has ended")
        let tickTime = now.advanced(milliseconds: slack / 2)
        let restEnd = clock.nextTick.advanced(milliseconds: rest)
        let owesTick = clock.isResting && tickTime >= restEnd
        self.now = now
        raft?.setClock(now.nanoseconds)
        if !isBrief, isVersionUnsaved { try saveVersion() }
        if clock.dozeTicks > 0 { try endDoze() }
        // Its time was before the heartbeat that may be among the inputs.
        if owesTick, !space.isAside { raft?.tick(beats: false) }
        for input in inputs { try take(input) }
        if !isBrief { try noteConflict() }
        submit()
        if tickTime >= clock.nextTick {
            if raft?.role == .leader {
                settings.metrics.heartbeat(
                    due: min(restEnd, now), sent: now, interval: settings.heartbeatMilliseconds)
            }
            if !space.isAside { raft?.tick() }
            clock.hasHeardLately = clock.heardAtTick == ticks
            if owesTick { try doChores() }
            try doChores()
            clock.isHearing = inputs.contains { input in
                if case .messages = input { true } else { false }
            }
            clock.nextTick = now.advanced(milliseconds: settings.heartbeatMilliseconds)
        }
        try drain(isBrief: isBrief)
        if !isInterrupted { try endRound() }
    }

    /// Whether a brief round has stopped halfway. The next call must be `resume`.
    public var isInterrupted: Bool { interrupted != nil }

    /// Does the rest of an interrupted round.
    public func resume() throws(ReplicaFailure) {
        guard let (ready, commands) = interrupted else { return }
        interrupted = nil
        try finish(ready, commands)
        try drain()
        try endRound()
    }

    private func endRound() throws(ReplicaFailure) {
        if changes.invited != openInvitations { connect() }
        stopIfHandedOver()
        try commitIfDue()
        publishStatus()
        reviewAloneAfterRound()
        planDoze()
        clock.isResting = clock.dozeTicks == 0 && mayRest
    }

    private func take(_ input: ReplicaInput) throws(ReplicaFailure) {
        switch input {
        case .write(let write): queued.writes.append(shortened(write))
        case .read(let read): queued.reads.append(read)
        case .question(let question): queued.questions.append(question)
        case .messages where space.isAside: break
        case .messages(let messages):
            clock.heardAtTick = ticks
            for message in messages where message.to == memberID && admits(message) {
                // Only `snapshotReceived` has the file that goes with it.
                if case .installSnapshot = message.body { continue }
                raft?.step(message)
            }
            noteContact(messages)
            if let index = raft?.forgottenIndex { throw .forgot(index, settings.directory) }
        case .peerRequests(let peer, let requests, let share):
            answer(requests, from: peer, share)
        case .peerAnswers(let peer, let answers):
            if answers.contains(where: { $0.isRemoval(of: memberID) }), raft?.mayChangeID == false {
                throw .removed(settings.directory)
            }
            try take(answers, from: peer)
        case .peerUp(let peer):
            announce(to: peer)
            campaignIfFirst()
            if raft?.leader == peer { queued.writes = waiting.takeHeld() + queued.writes }
        case .peerDown(let peer):
            raft?.unreachable(peer)
            if raft?.leader == peer { raft?.forgetLeader() }
            asked.fail(to: peer, held: &queued.questions)
            queued.postponed.removeAll { $0.peer == peer }
        case .greeted(let peer):
            announcements.greeted(by: peer.id, atTick: ticks)
            greeted(by: peer)
            announce(to: peer.id)
        case .invited(let peer, let invitation): try invited(by: peer, invitation)
        case .found(let peer, let token):
            announcements.forget(peer)
            found(peer, waitingWith: token)
        case .logRead(let read, let entries): raft?.stored(read, entries)
        case .snapshotReceived(let from, let term, let path, let header):
            try snapshotReceived(from, term, path, header)
        case .snapshotSent(let peer, let succeeded):
            snapshots.sending.removeAll { $0 == peer }
            raft?.snapshotSent(to: peer, succeeded: succeeded)
            try removeSentSnapshots()
        case .snapshotSaved(let result): try snapshotSaved(result)
        case .committed(let failure): try committed(failure)
        case .installMarked(let index): try replaceState(by: index)
        case .defragmented: freePages.isRunning = false
        case .persisted(let mark, let logBytes):
            if let mark { raft?.persisted(mark) }
            stalls.syncs += 1
            logGrew(logBytes)
        case .stallEnded(let wasOutOfService, let done):
            if wasOutOfService { leaveService(isStalled: true) }
            done()
        case .damaged(let error): throw ReplicaFailure(error)
        case .report(let done): done(memberReport())
        case .failed(let failure): throw failure
        case .stop: beginStop()
        }
    }

    /// Hands what came in this round to Raft.
    private func submit() {
        submitPostponed()
        submitWrites()
        submitReads()
        submitQuestions()
        if leases.lessor.hasRenewals { expireLeases() }
    }

    /// What a tick is for beside Raft.
    func doChores(endsLeases: Bool = true) throws(ReplicaFailure) {
        clock.ticks += 1
        campaignIfFirst()
        if endsLeases { expireLeases() }
        advanceMembers()
        askStrangersAway()
        expireTransfers()
        preferLeader()
        try dismissLeavers()
        submitWrites()
        advanceRecovery()
        watchSpace()
        watchStalls()
        watchService()
        watchFreePages()
        watchVersion()
        announceIfDue()
        noteWatchedPeers()
        try releaseLog()
        coverLog()
        try compactWhenIdle()
        let isPacking: Bool = try packRecords()
        clock.hasUpkeep = isPacking || keyspace.isCompacting
        askForHashes()
        remindOfConflict()
        try advanceDivergence()
        submitLateQuestions()
        if ticks % 5 == 0 { expireRequests() }
        if ticks % 40 == 0 { tryOtherAddresses() }
        if ticks % 20 == 0 {
            trimMemory()
            try checkDirectory()
        }
        // About once a minute. What a killed reader holds is room, and there is some left.
        if ticks % 1200 == 0 { try? keyspace.clearDeadReaders() }
        settings.metrics.slowReadIndexes.add(reads.retry(into: &queued.reads))
        submitReads()
    }

    /// What is written beside it carries a compaction on; with no writes, ticks do. A state that
    /// waits for the leader's is closed already.
    private func compactWhenIdle() throws(ReplicaFailure) {
        let applied = keyspace.appliedIndex
        defer { clock.appliedAtTick = applied }
        guard applied == clock.appliedAtTick, isStateKnown, !isBufferFull else { return }
        do throws(KeyspaceError) { try keyspace.compactStep(pulse: pulse) } catch {
            throw ReplicaFailure(error)
        }
    }

    /// Returns whether there may be more to pack.
    private func packRecords() throws(ReplicaFailure) -> Bool {
        guard isStateKnown, !space.isLow else { return false }
        guard !isBufferFull else { return true }
        do throws(KeyspaceError) {
            return try keyspace.packStep(spareBytes: space.spareBytes, pulse: pulse)
        } catch {
            throw ReplicaFailure(error)
        }
    }

    /// In a new cluster one replica does not wait for an election timeout.
    private func campaignIfFirst() {
        guard settings.campaignsAtOnce, startedEmpty, let raft, raft.leader == 0,
            raft.lastIndex == 0, raft.vote == 0,
            raft.role == .follower || raft.role == .preCandidate
        else { return }
        self.raft?.campaign()
    }

    /// A directory that was removed under a running replica: what is written from now on is lost.
    private func checkDirectory() throws(ReplicaFailure) {
        guard memberID != 0, !environment.hasDirectory() else { return }
        throw ReplicaFailure(nil, "\(settings.directory) was removed while in use")
    }

    /// Lends Raft where every round comes by: a copy, as `if let` makes it, counts references to
    /// all that it holds.
    public func withRaft<Failure: Error>(
        _ body: (inout Raft) throws(Failure) -> Void
    ) throws(Failure) {
        try raft?.lend(to: body)
    }

    func publishStatus() {
        var status = ReplicaStatus()
        status.memberID = memberID
        status.isWaitingForReplacement = memberID == 0
        withRaft { raft in
            status.role = raft.role
            status.leaderID = space.isAside ? 0 : raft.leader
            status.term = raft.term
            status.commitIndex = raft.commitIndex
            status.appliedIndex = raft.appliedIndex
            status.isLearner = raft.isLearner
        }
        status.members = peers.addressed.members
        status.learners = cluster.membership.learners
        status.logBytes = snapshots.logBytes
        status.alarms = cluster.alarms
        status.writeRefusal = writeRefusal
        status.isDivergent = divergence != nil
        status.hasConflict = service.isConflictNoted
        status.isAside = space.isAside
        status.isDiskStalled = stalls.own.isStalled
        status.clusterVersion = version.stored
        environment.publish(status)
    }

    /// The orderly end: the keyspace file gets everything that is applied.
    public func stop() throws(ReplicaFailure) {
        failEverything(.stopped)
        try environment.stop()
        // Before the keyspace lets go of its file, which cannot be synced afterwards.
        if divergence == nil { try commitAtEnd() }
        keyspace.noteLastEntry()
        keyspace.stop()
        publishStatus()
    }

    private func commitAtEnd() throws(ReplicaFailure) {
        do throws(KeyspaceError) { try keyspace.sync() } catch {
            // The log has what the file has no room for.
            guard error.code == .noSpace else { throw ReplicaFailure(error) }
        }
    }

    /// The end after a failure, which is what counts.
    public func abandon() {
        failEverything(.stopped)
        try? environment.stop()
        keyspace.stop()
    }

    private func failEverything(_ error: StoreError) {
        setAlone(false)
        submitFailures(error)
        environment.publish(nil)
    }
}

extension Raft {
    fileprivate mutating func lend<Failure: Error>(
        to body: (inout Raft) throws(Failure) -> Void
    ) throws(Failure) {
        try body(&self)
    }
}
