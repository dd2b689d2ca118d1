import Basics
import Disks
import Host
import Keyspace
import Raft
import ReplicaCore
import WriteAheadLog

/// The world round a replica's core: its directory, the log's thread, the connections to its peers,
/// the reading threads, and whoever calls `Replica`. Used only by the thread that runs the core.
final class ReplicaShell: ReplicaEnvironment {
    private let settings: ReplicaSettings
    private let directory: ReplicaDirectory
    private let disks: [String]
    private let shared: ReplicaShared
    private let logWriter: LogWriter
    private let transport: PeerTransport
    private let readers: WorkerPool
    private let scrubber: ScrubService
    private let inPlaceBytesMax: Int64
    private let feed: LogFeed
    private let lastSignOfLife: Locked<MonotonicTime> = Locked(MonotonicTime(nanoseconds: 0))

    init(
        _ configuration: ReplicaConfiguration, directory: ReplicaDirectory, shared: ReplicaShared,
        logWriter: LogWriter, transport: PeerTransport, readers: WorkerPool, scrubber: ScrubService
    ) {
        settings = configuration.settings
        inPlaceBytesMax = configuration.inPlaceBytesMax
        (self.directory, disks) = (directory, directory.disks)
        self.shared = shared
        self.logWriter = logWriter
        self.transport = transport
        self.readers = readers
        self.scrubber = scrubber
        feed = LogFeed(directory, clusterID: configuration.settings.clusterID)
    }

    func log(_ work: LogWork) { logWriter.add(work) }

    func archivedIndex() -> UInt64 { shared.archivedIndex }

    func readLog(_ read: StoredRead, through last: UInt64) {
        let (feed, inbox) = (feed, shared.inbox)
        _ = OSThread.start("log-read", .background) {
            let entries = feed.entries(for: read, through: last, bytesMax: Self.appendBytes)
            inbox.sendAlways(.logRead(read, entries))
        }
    }

    func send(_ messages: [Message]) { transport.send(messages) }

    func sendAtOnce(_ messages: [Message]) { transport.send(messages, isUrgent: true) }

    func send(_ requests: [PeerRequest], to peer: UInt64) -> Bool {
        transport.send(requests, to: peer)
    }

    func send(_ answers: [PeerAnswer], to peer: UInt64) { transport.send(answers, to: peer) }

    func isSignOfLifeDue(inRoundSince start: MonotonicTime) -> Bool {
        let now: MonotonicTime = .now()
        return lastSignOfLife.withLock { last in
            guard now >= max(last, start).advanced(milliseconds: settings.heartbeatMilliseconds)
            else { return false }
            last = now
            shared.noteProgress()
            return true
        }
    }

    func isUp(_ peer: UInt64) -> Bool { transport.isUp(peer) }

    func setMembers(_ members: [ReplicaMember], invitations: [Invitation]) {
        transport.setMembers(members, invitations)
    }

    func setOwnID(_ id: UInt64, joinToken: UInt64) {
        transport.setOwnID(id, joinToken: joinToken)
    }

    /// Of what is read from the log for a member that is behind.
    private static let appendBytes = 1 << 20

    /// Waking a thread costs more than a read, and a few threads share them.
    private static let readsAtOnce = 16

    func serve(_ reads: [PendingRead], _ keyspace: Keyspace) {
        var rest: [PendingRead] = []
        var inPlace: [(queue: any WorkQueue, reads: [PendingRead])] = []
        for read in reads {
            guard let queue = read.queue, shared.servesInPlace else {
                rest.append(read)
                continue
            }
            if let position = inPlace.firstIndex(where: { $0.queue === queue }) {
                inPlace[position].reads.append(read)
            } else {
                inPlace.append((queue, [read]))
            }
        }
        for (queue, reads) in inPlace {
            queue.run { for read in reads { read.done(.success(keyspace)) } }
        }
        for start in stride(from: 0, to: rest.count, by: Self.readsAtOnce) {
            let reads = rest[start..<min(start + Self.readsAtOnce, rest.count)]
            if !readers.run({ for read in reads { read.done(.success(keyspace)) } }) {
                for read in reads { read.done(.failure(.tooManyRequests)) }
            }
        }
    }

    func finishCommit(of keyspace: Keyspace) {
        let (directory, inbox) = (directory, shared.inbox)
        // At a lower priority it would run only once writes wait for it, and then leave the
        // processors idle during its sync.
        _ = OSThread.start("commit") {
            inbox.sendAlways(directory.finishCommit(of: keyspace))
        }
    }

    func saveSnapshot(of keyspace: Keyspace) {
        let inbox = shared.inbox
        let clusterID = settings.clusterID
        let directory = directory
        let metrics = settings.metrics
        let began = MonotonicTime.now()
        _ = OSThread.start("snapshot-save", .background) {
            do throws(KeyspaceError) {
                let saved = try directory.saveSnapshot(of: keyspace, clusterID: clusterID)
                metrics.snapshotSave.observe(from: began, to: .now())
                inbox.sendAlways(.snapshotSaved(.success(saved)))
            } catch {
                inbox.sendAlways(.snapshotSaved(.failure(error)))
            }
        }
    }

    func sendSnapshot(
        of keyspace: Keyspace, to member: ReplicaMember, term: UInt64, oldest: UInt64
    ) {
        transport.sendSnapshot(of: keyspace, to: member, term: term, oldest: oldest)
    }

    func replaceKeyspace(
        bySnapshot path: String, memberID: UInt64
    ) throws(ReplicaFailure) -> Keyspace {
        try directory.replaceKeyspace(
            bySnapshot: path,
            ReplicaIdentity(
                clusterID: settings.clusterID, memberID: memberID, isJoining: false),
            options: settings.keyspace)
    }

    func removeSnapshot(_ path: String) throws(ReplicaFailure) {
        try FileSystem.remove(path)
    }

    func removeSnapshot(ofEntry index: UInt64) throws(ReplicaFailure) {
        try FileSystem.remove(directory.snapshot(index: index))
    }

    func removeSnapshots(before index: UInt64) {
        removeFiles { directory throws(ReplicaFailure) in
            try directory.removeSnapshots(before: index)
        }
    }

    func removeSentSnapshots(behind index: UInt64) {
        removeFiles { directory throws(ReplicaFailure) in
            try directory.removeSentSnapshots(behind: index)
        }
    }

    /// The file system may take a second to free a large file.
    private func removeFiles(
        _ body: @escaping @Sendable (ReplicaDirectory) throws(ReplicaFailure) -> Void
    ) {
        let inbox = shared.inbox
        let directory = directory
        _ = OSThread.start("snapshot-free", .background) {
            do throws(ReplicaFailure) { try body(directory) } catch {
                inbox.sendAlways(.failed(error))
            }
        }
    }

    func hasDirectory() -> Bool { FileSystem.exists(directory.identity) }

    func diskSpace() -> DiskSpace? { ReplicaDirectory.tightest(of: disks) }

    func defragment(_ keyspace: Keyspace) {
        let (settings, inbox) = (settings, shared.inbox)
        let isQueued: Bool = scrubber.between {
            if case .failure(let error) = Replica.rewrite(keyspace, settings) {
                settings.notice(error.message)
            }
            inbox.sendAlways(.defragmented)
        }
        if !isQueued { inbox.sendAlways(.defragmented) }
    }

    func join(as memberID: UInt64) throws(ReplicaFailure) {
        try directory.write(
            ReplicaIdentity(clusterID: settings.clusterID, memberID: memberID, isJoining: true))
    }

    func store(_ version: ClusterVersion) throws(ReplicaFailure) { try directory.store(version) }

    func noteConflict(_ reason: String) throws(ReplicaFailure) {
        try directory.noteConflict(reason)
    }

    func noteDivergence(_ reason: String) throws(ReplicaFailure) {
        try directory.noteDivergence(reason)
    }

    func wallMilliseconds() -> UInt64 { UInt64(max(0, WallTime.now().microseconds / 1000)) }

    func publish(_ status: ReplicaStatus) {
        shared.publish(status)
        shared.noteFile(inPlaceBytesMax: inPlaceBytesMax)
    }

    func publish(_ keyspace: Keyspace?) { shared.keyspace.withLock { $0 = keyspace } }

    func publish(isAlone: Bool) { shared.isAlone = isAlone }
    func publish(isOutOfService: Bool) { shared.isOutOfService = isOutOfService }

    func stop() throws(ReplicaFailure) {
        transport.stop()
        try logWriter.stop()
    }

    func refuseInputs(_ error: StoreError) { shared.close(error) }
}
