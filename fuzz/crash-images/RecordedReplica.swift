import Basics
import CRecorder
import Disks
import Keyspace
import Raft
import ReplicaCore
import WriteAheadLog

/// One replica in one thread: the production core, opening, log and keyspace on real files, with a
/// clock that counts rounds.
final class RecordedReplica {
    static let clusterID: UInt64 = 0xc1
    private static let plantedDamage: String = "a read met damage"

    let directory: ReplicaDirectory
    private let environment: RecordedEnvironment
    private let core: ReplicaCore
    private var now: MonotonicTime

    init(_ settings: ReplicaSettings) throws(ReplicaFailure) {
        var settings = settings
        settings.logSegmentBytes = 65_536
        settings.snapshotLogBytes = 100_000
        (settings.keyspace.packing, settings.keyspace.servesHistoryOnCaller) = (.eager, true)
        // Commits are due by size and by time, and the larger batches take several transactions.
        (settings.keyspace.buffer.commitBytes, settings.commitMilliseconds) = (40_000, 500)
        settings.keyspace.buffer.changeBytesMax = 24_000
        let notices = Locked<[String]>([])
        settings.notice = { text in notices.withLock { $0.append(text) } }
        let opened = try ReplicaOpening(settings).open()
        // A repair would hide that a commit was not atomic, or that the log was not durable.
        let repairs: [String] = [" is damaged (", "a new log begins", ", before the keyspace,"]
        if let torn: String = notices.withLock({ $0 }).first(where: { notice in
            repairs.contains { notice.contains($0) } && !notice.contains(Self.plantedDamage)
        }) {
            throw ReplicaFailure(nil, torn)
        }
        // One with peers goes on without what damage took. A power cut takes nothing that counts.
        guard opened.initial.lost == nil else {
            throw ReplicaFailure(nil, "the log is taken for damaged")
        }
        directory = opened.directory
        environment = RecordedEnvironment(opened.log, opened.directory, settings.keyspace)
        now = MonotonicTime(nanoseconds: 1_000_000_000)
        core = ReplicaCore(settings, opened, environment: environment, now: now)
        try core.begin()
    }

    /// nil while the replica waits for an invitation.
    var raft: Raft? { core.raft }
    var appliedIndex: UInt64 { core.raft?.appliedIndex ?? 0 }
    /// What it told its leader that it has, since it started.
    var acknowledgedIndex: UInt64 { environment.acknowledgedIndex }
    /// It knows that its state is not the cluster's, and applies nothing until it has the leader's.
    var isWrong: Bool { core.raft?.wantsSnapshot ?? false }
    /// A leader's state took the place of the keyspace, and the log stayed.
    var hasKeptLog: Bool { environment.hasKeptLog }
    var joinToken: UInt64 { environment.joinToken }
    var keyspace: Keyspace? { environment.keyspace }
    var status: ReplicaStatus { environment.status }
    var isOutOfService: Bool { environment.isOutOfService }
    /// What the replica is told of its disk. Its writes succeed all the same.
    var isDiskFull: Bool {
        get { environment.isDiskFull }
        set { environment.isDiskFull = newValue }
    }
    /// For what has all the time that it needs.
    var deadline: MonotonicTime { now.advanced(milliseconds: 60_000) }

    func round(_ inputs: [ReplicaInput]) throws(ReplicaFailure) {
        now = now.advanced(milliseconds: 20)
        try core.step(environment.takeInputs() + inputs, now: now)
        try environment.work()
    }

    /// Rounds until it is so; the first one takes the inputs.
    func run(
        _ goal: String, _ inputs: [ReplicaInput] = [], until isReached: () -> Bool
    ) throws(ReplicaFailure) {
        try round(inputs)
        for _ in 0..<200 where !isReached() { try round([]) }
        guard isReached() else { throw ReplicaFailure(nil, "it does not come to it that \(goal)") }
    }

    /// Runs `work`, if wanted between the beginning and the end of a defragmentation.
    func defragment(if isWanted: Bool, around work: () throws(ReplicaFailure) -> Void)
        throws(ReplicaFailure)
    {
        guard isWanted, let keyspace else { return try work() }
        let copy: Defragmentation
        do { copy = try keyspace.beginDefragmenting(in: directory.keyspaceInMaking) } catch {
            throw ReplicaFailure(error)
        }
        defer { copy.end() }
        try work()
        // A leader's snapshot may have taken the keyspace's place.
        guard self.keyspace === keyspace else { return }
        do { try copy.finish() } catch { throw ReplicaFailure(error) }
    }

    func stop() throws(ReplicaFailure) { try core.stop() }

    func abandon() { core.abandon() }

    /// The end after a read met damage in the keyspace file: the next start builds it anew.
    func abandonDamaged() {
        core.abandon()
        _ = directory.noteDamage(of: ReplicaFailure(KeyspaceError(.corrupt, Self.plantedDamage)))
    }

    /// The end after the hashes of the cluster's states were compared: the next start knows that
    /// this one is wrong.
    func abandonWrong() throws(ReplicaFailure) {
        core.abandon()
        try directory.noteDivergence("the state is not what the others have")
    }
}

/// Does at once what the core asks. Of what it says to peers only acknowledgements count, which are
/// noted.
private final class RecordedEnvironment: ReplicaEnvironment, @unchecked Sendable {
    // Sendable because all of it happens on one thread.
    private let writeAheadLog: WriteAheadLog
    private let directory: ReplicaDirectory
    private var waiting: [LogWork] = []
    private let options: Keyspace.Options
    private var snapshotWanted: Keyspace?
    /// A commit is written a round after it began, so that entries are applied meanwhile.
    private var commit: (keyspace: Keyspace, isDue: Bool)?
    private var inputs: [ReplicaInput] = []
    private(set) var keyspace: Keyspace?
    private(set) var joinToken: UInt64 = 0
    private(set) var acknowledgedIndex: UInt64 = 0
    private(set) var hasKeptLog = false
    private(set) var status: ReplicaStatus = ReplicaStatus()
    private(set) var isOutOfService: Bool = false
    var isDiskFull: Bool = false

    init(_ log: WriteAheadLog, _ directory: ReplicaDirectory, _ options: Keyspace.Options) {
        self.options = options
        writeAheadLog = log
        self.directory = directory
    }

    func takeInputs() -> [ReplicaInput] {
        defer { inputs = [] }
        return inputs
    }

    /// What threads do in production.
    func work() throws(ReplicaFailure) {
        do {
            if !waiting.isEmpty {
                var batch = LogBatch()
                for work in waiting { try batch.write(work, to: writeAheadLog) }
                waiting = []
                try LogSyncs.sync(writeAheadLog)
                send(batch.messages)
                inputs += batch.reports(writeAheadLog)
                while try writeAheadLog.releaseSegment(before: batch.coveredBefore) {}
            }
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
        finishCommitIfDue()
        guard let wanted = snapshotWanted else { return }
        snapshotWanted = nil
        do throws(KeyspaceError) {
            let stream = try wanted.snapshot(clusterID: RecordedReplica.clusterID)
            inputs.append(.snapshotSaved(.success(try directory.save(stream, of: wanted))))
        } catch {
            inputs.append(.snapshotSaved(.failure(error)))
        }
    }

    private func finishCommitIfDue() {
        guard let (keyspace, isDue) = commit else { return }
        commit = isDue ? nil : (keyspace, true)
        if isDue { inputs.append(directory.finishCommit(of: keyspace)) }
    }

    func finishCommit(of keyspace: Keyspace) { commit = (keyspace, false) }
    func log(_ work: LogWork) {
        if case .install(let mark) = work { hasKeptLog = !mark.isInstalled }
        waiting.append(work)
    }
    func send(_ messages: [Message]) {
        for message in messages {
            guard case .appended(let index) = message.body else { continue }
            acknowledgedIndex = max(acknowledgedIndex, index)
            recorder_note(index)
        }
    }
    func send(_ requests: [PeerRequest], to peer: UInt64) -> Bool { false }
    func send(_ answers: [PeerAnswer], to peer: UInt64) {}
    func isUp(_ peer: UInt64) -> Bool { true }
    func diskSpace() -> DiskSpace? {
        DiskSpace(freeBytes: isDiskFull ? 0 : 4 << 30, totalBytes: 8 << 30)
    }
    func setMembers(_ members: [ReplicaMember], invitations: [Invitation]) {}
    func setOwnID(_ id: UInt64, joinToken: UInt64) { self.joinToken = joinToken }
    func serve(_ reads: [PendingRead], _ keyspace: Keyspace) {}
    func saveSnapshot(of keyspace: Keyspace) { snapshotWanted = keyspace }
    func readLog(_ read: StoredRead, through last: UInt64) {}
    func sendSnapshot(
        of keyspace: Keyspace, to member: ReplicaMember, term: UInt64, oldest: UInt64
    ) {}
    func removeSentSnapshots(behind index: UInt64) throws(ReplicaFailure) {
        try directory.removeSentSnapshots(behind: index)
    }
    func replaceKeyspace(
        bySnapshot path: String, memberID: UInt64
    ) throws(ReplicaFailure) -> Keyspace {
        try directory.replaceKeyspace(
            bySnapshot: path, identity(memberID, isJoining: false), options: options)
    }
    func removeSnapshot(_ path: String) throws(ReplicaFailure) { try FileSystem.remove(path) }
    func removeSnapshot(ofEntry index: UInt64) throws(ReplicaFailure) {
        try FileSystem.remove(directory.snapshot(index: index))
    }
    func removeSnapshots(before index: UInt64) throws(ReplicaFailure) {
        try directory.removeSnapshots(before: index)
    }
    func hasDirectory() -> Bool { true }
    func join(as memberID: UInt64) throws(ReplicaFailure) {
        try directory.write(identity(memberID, isJoining: true))
    }
    private func identity(_ memberID: UInt64, isJoining: Bool) -> ReplicaIdentity {
        ReplicaIdentity(
            clusterID: RecordedReplica.clusterID, memberID: memberID, isJoining: isJoining)
    }
    func noteConflict(_ reason: String) throws(ReplicaFailure) {
        try directory.noteConflict(reason)
    }
    func noteDivergence(_ reason: String) throws(ReplicaFailure) {
        try directory.noteDivergence(reason)
    }
    func publish(_ status: ReplicaStatus) { self.status = status }
    func publish(isOutOfService: Bool) { self.isOutOfService = isOutOfService }
    func publish(_ keyspace: Keyspace?) { self.keyspace = keyspace }
    func stop() { writeAheadLog.close() }
    func refuseInputs(_ error: StoreError) {}
}
