public import Basics
import Host
public import Keyspace
import NIOCore
import NIOPosix
public import ReplicaCore

/// A replica of the store in this process: Raft, log, keyspace and the connections to its peers.
///
/// Calls answer exactly once, on a thread of the replica's; completions must not block.
public final class Replica: Sendable {
    public typealias Completion<Value> = @Sendable (Result<Value, StoreError>) -> Void

    let configuration: ReplicaConfiguration
    private let shared: ReplicaShared
    private let thread: OSThread
    private let logWriter: LogWriter
    let transport: PeerTransport
    private let readers: WorkerPool
    let scrubber: ScrubService
    private let lock: HeldDirectory
    public let reporter: ReplicaReporter

    private init(
        _ configuration: ReplicaConfiguration, _ shared: ReplicaShared, _ thread: OSThread,
        _ logWriter: LogWriter, _ transport: PeerTransport, _ readers: WorkerPool,
        _ scrubber: ScrubService, _ lock: HeldDirectory
    ) {
        self.transport = transport
        self.configuration = configuration
        self.shared = shared
        self.thread = thread
        self.logWriter = logWriter
        self.readers = readers
        self.lock = lock
        self.scrubber = scrubber
        reporter = ReplicaReporter(shared, transport)
        transport.reporter = reporter
    }

    /// Opens or makes the replica in its directory, binds the peer port and begins to take part.
    public static func start(
        _ configuration: ReplicaConfiguration
    ) throws(ReplicaFailure) -> Replica {
        let (shared, timer) = (ReplicaShared(), try WakeTimer())
        if configuration.isArchived { shared.archivedIndex = 0 }
        let directory = ReplicaDirectory(configuration.directory)
        let lock = try HeldDirectory(directory)
        var configuration = configuration
        configuration.settings.keyspace.budget = configuration.budget
        let inbox = shared.inbox
        configuration.settings.keyspace.onDamage = { inbox.sendAlways(.damaged($0)) }
        let opened: OpenedReplica
        do throws(ReplicaFailure) {
            opened = try configuration.progress.open(configuration.settings)
        } catch {
            throw directory.noteDamage(of: error)
        }
        // Of its own: the core runs on it, and what clients do must not hold up heartbeats.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        configuration.group = group
        let transport: PeerTransport
        do throws(ReplicaFailure) {
            transport = try PeerTransport.start(
                configuration, identity: opened.memberID,
                isNew: configuration.isNewCluster && opened.isNew && opened.memberID != 0,
                directory: opened.directory, inbox: shared.inbox)
        } catch {
            group.shutdownGracefully { _ in }
            throw error
        }
        let logWriter = LogWriter(
            log: opened.log, transport: transport, metrics: configuration.settings.metrics)
        logWriter.start()
        let readers = WorkerPool(name: "reader", threads: 2, limit: 100_000)
        let scrubber = ScrubService(configuration.settings, directory, shared)
        let shell = ReplicaShell(
            configuration, directory: opened.directory, shared: shared, logWriter: logWriter,
            transport: transport, readers: readers, scrubber: scrubber)
        let core = ReplicaCore(
            configuration.settings, opened, environment: shell, now: MonotonicTime.now())
        let onFailure = configuration.onFailure
        let runner = CoreRunner(core, opened.directory, inbox, transport, timer) { failure in
            let failure = directory.noteDamage(of: failure)
            directory.noteFailure(failure)
            onFailure(failure)
        }
        let thread = OSThread.start("replica") { [settings = configuration.settings] in
            let watchdog = CoreWatchdog(settings, shared)
            runner.run()
            watchdog.stop()
            try? group.syncShutdownGracefully()
        }

        scrubber.start()
        return Replica(
            configuration, shared, thread, logWriter, transport, readers, scrubber, lock)
    }

    /// Stops cleanly: what is applied is committed, so that the next start replays nothing.
    /// Blocks until everything has ended.
    public func stop() {
        guard shared.beginStop() else { return }
        scrubber.stop()
        shared.inbox.sendAlways(.stop)
        thread.join()
        readers.stop()
    }

    public var status: ReplicaStatus { shared.status.withLock { $0 } }
    /// As `status` has it, for each answer to a client.
    public var term: UInt64 { shared.newestTerm }
    /// Whether the replica has no quorum, has stalled or has stepped aside, and
    /// has not caught up since.
    public var isOutOfService: Bool { shared.isOutOfService }
    public var clusterID: UInt64 { configuration.clusterID }
    public var electionMilliseconds: UInt64 { configuration.settings.electionMilliseconds }
    public var quotaBytes: UInt64 { configuration.settings.quotaBytes }

    /// The members at whose addresses a replica of another cluster has answered last.
    package var foreignPeers: [ReplicaMember] {
        transport.currentLinks.filter(\.isForeign).map(\.member)
    }

    public func peerURL(of member: ReplicaMember) -> String {
        (configuration.tls == nil ? "http://" : "https://") + member.peerAddress
    }

    /// The newest applied state; nil while the replica waits for its replacement. A snapshot from a
    /// peer replaces the object, so do not keep it.
    public var keyspace: Keyspace? { shared.keyspace.withLock { $0 } }

    /// As `Keyspace.fileUsage`. While the core is stalled, it gives the last known figures, because
    /// even a read transaction writes to LMDB's lock file, and would hang with the disk.
    package func fileUsage(of keyspace: Keyspace) -> (bytes: Int64, bytesInUse: Int64) {
        shared.isCoreStalled ? shared.notedUsage.withLock { $0 } : keyspace.fileUsage()
    }

    /// Proposes a command; answers with what applying it here answered.
    /// A command whose encoding is larger than `bytesMax` is refused.
    public func propose(
        _ command: Command, bytesMax: Int, _ done: @escaping Completion<CommandResult>
    ) {
        guard
            let write = PendingWrite(
                command, bytesMax: bytesMax, deadline: deadline(),
                metrics: configuration.settings.metrics, done: done)
        else { return done(.failure(.requestTooLarge)) }
        shared.submit(.write(write))
    }

    /// Calls `done` on a reading thread once this replica has applied everything that was
    /// committed in the cluster when the call was made.
    ///
    /// - Parameter queue: where a read of one key is served instead, if that is good enough.
    public func readBarrier(
        on queue: (any WorkQueue)? = nil, _ done: @escaping Completion<Keyspace>
    ) {
        let read = PendingRead(deadline: deadline(), queue: queue, done: done)
        shared.submit(.read(read), mayGather: true)
    }

    /// As `readBarrier`, for reading keys. A cluster's only member needs no barrier for that, and
    /// serves the call as `readLocally` does: `done` may be called before this returns.
    public func readLinearizably(
        on queue: (any WorkQueue)? = nil, _ done: @escaping Completion<Keyspace>
    ) {
        if shared.isAlone { readLocally(on: queue, done) } else { readBarrier(on: queue, done) }
    }

    /// Calls `done` on a reading thread with the state as it is, also out of service.
    public func readCopy(_ done: @escaping Completion<Keyspace>) {
        guard let keyspace else { return done(.failure(.noLeader)) }
        if !readers.run({ done(.success(keyspace)) }) { done(.failure(.tooManyRequests)) }
    }

    /// Calls `done` on a reading thread, with the state as it is. Fails out of service.
    ///
    /// - Parameter queue: the caller's, if it has one and reads one key: then `done` may be called
    ///   before this returns.
    public func readLocally(
        on queue: (any WorkQueue)? = nil, _ done: @escaping Completion<Keyspace>
    ) {
        if queue != nil, shared.servesInPlace { return shared.read(done) }
        let shared = shared
        if !readers.run({ shared.read(done) }) { done(.failure(.tooManyRequests)) }
    }

    /// Starts a lease's time anew, at the leader; answers the seconds.
    public func leaseKeepAlive(_ id: Int64, _ done: @escaping Completion<Int64>) {
        ask(.leaseKeepAlive(id), done)
    }

    /// Seconds left of a lease, from the leader's clock.
    public func leaseRemaining(_ id: Int64, _ done: @escaping Completion<Int64>) {
        ask(.leaseRemaining(id), done)
    }

    /// Changes the members, through the leader. Answers the id of the member that was asked for, 0
    /// for several, when this replica knows of the change. Takes as long as that takes, a minute at
    /// most.
    public func changeMembers(
        _ request: MemberRequest, _ done: @escaping Completion<UInt64>
    ) {
        ask(.changeMembers(request), milliseconds: 60_000) { result in
            // A replica that was removed hears no more of the others; the change holds all the
            // same.
            self.readBarrier { _ in done(result.map { UInt64(bitPattern: $0) }) }
        }
    }

    /// Hands leadership to a voter; member 0 stands for the fittest. Answers the new leader.
    public func transferLeadership(to member: UInt64, _ done: @escaping Completion<UInt64>) {
        ask(.transferLeadership(to: member)) { result in
            done(result.map { UInt64(bitPattern: $0) })
        }
    }

    /// Raises or clears an alarm for the whole cluster.
    public func changeAlarm(_ change: AlarmChange, _ done: @escaping Completion<Void>) {
        propose(.alarm(change), bytesMax: .max) { result in done(result.map { _ in }) }
    }

    /// Hashes all keys as they stand here at a revision, 0 for the newest.
    public func hash(
        revision: Int64, _ done: @escaping @Sendable (Result<RevisionHash, StoreError>) -> Void
    ) {
        guard let keyspace else { return done(.failure(.noLeader)) }
        guard shared.beginHash() else { return done(.failure(.tooManyRequests)) }
        let shared = shared
        // Seconds for millions of keys: not on a thread that others wait for.
        _ = OSThread.start("hash", .background) {
            let hash = keyspace.hash(atRevision: revision)
            shared.endHash()
            done(hash)
        }
    }

    /// The log may let go of the entries up to this one, as far as its archive is concerned. It
    /// keeps the others for that, unless the disk gets full.
    public func archived(through index: UInt64) { shared.archivedIndex = index }

    /// Reads everything that this replica has on disk, and checks it.
    public func scrub(_ done: @escaping @Sendable (Result<ScrubReport, StoreError>) -> Void) {
        scrubber.scrubNow(done)
    }

    private func ask(
        _ question: PeerQuestion, milliseconds: UInt64? = nil, _ done: @escaping Completion<Int64>
    ) {
        let asked = PendingQuestion(
            question: question, deadline: deadline(milliseconds: milliseconds), done: done)
        shared.submit(.question(asked))
    }

    private func deadline(milliseconds: UInt64? = nil) -> MonotonicTime {
        MonotonicTime.now().advanced(
            milliseconds: milliseconds ?? configuration.requestMilliseconds)
    }
}
