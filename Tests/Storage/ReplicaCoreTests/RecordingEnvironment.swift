import Basics
import Disks
import Keyspace
import Raft
import ReplicaCore
import WriteAheadLog

/// Writes down what a core asks for; peers are within reach unless they are `down`. The log does
/// its work when it is told to.
final class RecordingEnvironment: ReplicaEnvironment, @unchecked Sendable {
    // Sendable because each test uses its core from one thread.
    private let wal: WriteAheadLog
    private(set) var works: [LogWork] = []
    private(set) var messages: [Message] = []
    private(set) var requests: [PeerRequest] = []
    let publishedStatus = Locked(ReplicaStatus())
    var status: ReplicaStatus { publishedStatus.withLock { $0 } }
    /// What the core is told when it asks.
    var archived = UInt64.max
    var disk: DiskSpace?
    var down: [UInt64] = []
    private(set) var dialled: [ReplicaMember] = []
    /// Entries whose snapshot files were removed, each for itself.
    private(set) var removedSnapshots: [UInt64] = []

    private let directory: ReplicaDirectory
    var versionFailure: ReplicaFailure?
    private(set) var snapshotReceivers: [UInt64] = []

    init(_ log: WriteAheadLog, _ directory: ReplicaDirectory) {
        wal = log
        self.directory = directory
    }

    /// What waits is written and synced. Returns what the core hears of it.
    func finishLog() throws(LogError) -> [ReplicaInput] {
        var batch = LogBatch()
        for work in works { try batch.write(work, to: wal) }
        works = []
        try wal.sync()
        messages += batch.messages
        return batch.reports(wal)
    }

    /// While true, a commit that has begun does not end.
    var holdsCommits = false
    private var committing: Keyspace?
    var hasWork: Bool { !works.isEmpty || committing != nil && !holdsCommits }
    func finishCommit(of keyspace: Keyspace) { committing = keyspace }

    /// Does all that waits. Returns what the core hears of it.
    func finishWork() throws -> [ReplicaInput] {
        let reports = works.isEmpty ? [] : try finishLog()
        guard !holdsCommits, let keyspace = committing.take() else { return reports }
        return reports + [directory.finishCommit(of: keyspace)]
    }

    /// Removes the segments before the newest mark.
    func releaseLog() throws(LogError) {
        while try wal.releaseSegment(before: (marks.last?.index ?? 0) + 1) {}
    }

    func closeLog() { wal.close() }

    /// The newest batch of reads that a member was asked to confirm.
    func lastRead(askedOf member: UInt64) -> UInt64 {
        for message in messages.reversed() where message.to == member {
            if case .heartbeat(_, let read) = message.body, read > 0 { return read }
        }
        return 0
    }

    // MARK: What is written down

    /// How often a snapshot file was asked for.
    private(set) var savedSnapshots = 0
    func saveSnapshot(of keyspace: Keyspace) { savedSnapshots += 1 }

    private(set) var defragmentations = 0
    func defragment(_ keyspace: Keyspace) { defragmentations += 1 }
    /// How often the log was told to give back its reserves.
    private(set) var shrinks = 0

    /// Up to where the log was let go.
    private(set) var marks: [SnapshotMark] = []

    func log(_ work: LogWork) {
        if case .snapshot(let mark) = work { marks.append(mark) }
        works.append(work)
        if case .shrink = work { shrinks += 1 }
    }

    private(set) var sentWhileAlone = 0

    func send(_ messages: [Message]) {
        self.messages += messages
        if isAlone { sentWhileAlone += messages.count }
    }

    func send(_ requests: [PeerRequest], to peer: UInt64) -> Bool {
        self.requests += requests
        return true
    }

    func removeSnapshot(ofEntry index: UInt64) throws(ReplicaFailure) {
        removedSnapshots.append(index)
    }

    private(set) var answers: [PeerAnswer] = []
    func send(_ answers: [PeerAnswer], to peer: UInt64) { self.answers += answers }
    func publish(_ status: ReplicaStatus) { publishedStatus.withLock { $0 = status } }

    /// What readers would get.
    private(set) var keyspace: Keyspace?
    func publish(_ keyspace: Keyspace?) { self.keyspace = keyspace }

    private(set) var isAlone = false
    func publish(isAlone: Bool) { self.isAlone = isAlone }
    private(set) var isOutOfService = false
    func publish(isOutOfService: Bool) { self.isOutOfService = isOutOfService }

    // MARK: What is done at once

    var isRoundLong = false
    func isSignOfLifeDue(inRoundSince start: MonotonicTime) -> Bool { isRoundLong }
    func isUp(_ peer: UInt64) -> Bool { !down.contains(peer) }
    func setMembers(_ members: [ReplicaMember], invitations: [Invitation]) { dialled = members }
    func archivedIndex() -> UInt64 { archived }
    func diskSpace() -> DiskSpace? { disk }

    func store(_ version: ClusterVersion) throws(ReplicaFailure) {
        if let versionFailure { throw versionFailure }
        try directory.store(version)
    }

    func serve(_ reads: [PendingRead], _ keyspace: Keyspace) {
        for read in reads { read.done(.success(keyspace)) }
    }

    // MARK: What is of no interest

    func setOwnID(_ id: UInt64, joinToken: UInt64) {}
    func readLog(_ read: StoredRead, through last: UInt64) {}
    func sendSnapshot(
        of keyspace: Keyspace, to member: ReplicaMember, term: UInt64, oldest: UInt64
    ) { snapshotReceivers.append(member.id) }
    func removeSentSnapshots(behind index: UInt64) throws(ReplicaFailure) {}
    func replaceKeyspace(
        bySnapshot path: String, memberID: UInt64
    ) throws(ReplicaFailure) -> Keyspace {
        preconditionFailure("nobody sends a snapshot here")
    }
    func removeSnapshot(_ path: String) throws(ReplicaFailure) {}
    func removeSnapshots(before index: UInt64) throws(ReplicaFailure) {}
    func hasDirectory() -> Bool { true }
    func join(as memberID: UInt64) throws(ReplicaFailure) {}
    func noteConflict(_ reason: String) throws(ReplicaFailure) {
        try directory.noteConflict(reason)
    }
    func noteDivergence(_ reason: String) throws(ReplicaFailure) {}
    func stop() {}
    func refuseInputs(_ error: StoreError) {}
}
