import Basics
import Keyspace
import ReplicaCore
import Synchronization

/// What a replica's threads and its callers share.
final class ReplicaShared: Sendable {
    private static let hashesMax = 4

    let inbox = Mailbox<ReplicaInput>(limit: 100_000)
    let status = Locked(ReplicaStatus())
    private let term = Atomic<UInt64>(0)
    let keyspace = Locked<Keyspace?>(nil)
    private let archived = Atomic(UInt64.max)
    private let stopping = Locked(false)
    private let isSmall = Atomic(true)
    private let alone = Atomic(false)
    private let outOfService = Atomic(false)
    private let published: Atomic<UInt64> = Atomic(0)
    private let coreStalled: Atomic<Bool> = Atomic(false)
    private let refusing: Atomic<Bool> = Atomic(false)
    private let hashes = Atomic(0)
    /// When the size of the keyspace file was looked at, by the thread that runs the core.
    private let fileNoted = Atomic<UInt64>(0)
    let notedUsage: Locked<(bytes: Int64, bytesInUse: Int64)> = Locked((0, 0))

    /// See `ReplicaEnvironment`.
    var archivedIndex: UInt64 {
        get { archived.load(ordering: .relaxed) }
        set { archived.store(newValue, ordering: .relaxed) }
    }

    /// See `ReplicaEnvironment.publish(isAlone:)`.
    var isAlone: Bool {
        get { alone.load(ordering: .sequentiallyConsistent) }
        set { alone.store(newValue, ordering: .sequentiallyConsistent) }
    }

    /// See `ReplicaEnvironment.publish(isOutOfService:)`.
    var isOutOfService: Bool {
        get { refusesRequests || outOfService.load(ordering: .acquiring) }
        set { outOfService.store(newValue, ordering: .releasing) }
    }

    /// The core's progress counter: each round adds to it, and a long one several times.
    var rounds: UInt64 { published.load(ordering: .relaxed) }

    /// The verdict of `CoreWatchdog`.
    var isCoreStalled: Bool {
        get { coreStalled.load(ordering: .acquiring) }
        set { coreStalled.store(newValue, ordering: .releasing) }
    }

    /// Whether requests are turned away without the core, because it is stalled.
    var refusesRequests: Bool {
        get { refusing.load(ordering: .acquiring) }
        set { refusing.store(newValue, ordering: .releasing) }
    }

    /// Hands a client's request to the core, or answers it with the reason why not.
    func submit(_ request: ReplicaInput, mayGather: Bool = false) {
        guard !refusesRequests else { return request.refuse(.outOfService) }
        if !inbox.send(request, mayGather: mayGather) { request.refuse(.tooManyRequests) }
    }

    /// Answers the requests that the core has not taken yet. None of them can take effect.
    func refuseWaiting(_ error: StoreError) {
        for request in inbox.take(where: \.isRequest) { request.refuse(error) }
    }

    func noteProgress() { published.wrappingAdd(1, ordering: .relaxed) }

    func publish(_ new: ReplicaStatus) {
        noteProgress()
        term.store(new.term, ordering: .relaxed)
        status.withLock { $0 = new }
    }

    /// That of `status`, for each answer to a client: without the lock that every round takes.
    var newestTerm: UInt64 { term.load(ordering: .relaxed) }

    /// False if somebody stops it already.
    func beginStop() -> Bool {
        stopping.withLock { isStopping in
            defer { isStopping = true }
            return !isStopping
        }
    }

    /// Lets somebody look at the state as it is.
    func read(_ done: (Result<Keyspace, StoreError>) -> Void) {
        if let keyspace = keyspace.withLock({ $0 }) {
            done(isOutOfService ? .failure(.outOfService) : .success(keyspace))
        } else {
            done(.failure(isStopping ? .stopped : .noLeader))
        }
    }

    /// Each hash has a thread and a reader's place in the keyspace file for seconds: false when as
    /// many as may be are under way.
    func beginHash() -> Bool {
        guard hashes.add(1, ordering: .relaxed).newValue > Self.hashesMax else { return true }
        endHash()
        return false
    }

    func endHash() { hashes.subtract(1, ordering: .relaxed) }

    /// Nobody reads the inbox any more: answers whoever still waits in it.
    func close(_ error: StoreError) {
        stopping.withLock { $0 = true }
        for input in inbox.close() { input.refuse(error) }
    }

    /// Whether reads of one key need no thread of their own.
    var servesInPlace: Bool { isSmall.load(ordering: .relaxed) }

    /// Looks at the size of the keyspace file, once a second at most.
    func noteFile(inPlaceBytesMax: Int64) {
        let now = MonotonicTime.now()
        let last = MonotonicTime(nanoseconds: fileNoted.load(ordering: .relaxed))
        guard now.milliseconds(since: last) >= 1000 else { return }
        fileNoted.store(now.nanoseconds, ordering: .relaxed)
        guard let keyspace = keyspace.withLock({ $0 }) else { return }
        let usage: (bytes: Int64, bytesInUse: Int64) = keyspace.fileUsage()
        notedUsage.withLock { $0 = usage }
        isSmall.store(usage.bytes <= inPlaceBytesMax, ordering: .relaxed)
    }

    var isStopping: Bool { stopping.withLock { $0 } }
}

extension ReplicaInput {
    fileprivate var isRequest: Bool {
        switch self {
        case .write, .read, .question: true
        default: false
        }
    }

    fileprivate func refuse(_ error: StoreError) {
        switch self {
        case .write(let write): write.done(.failure(error))
        case .read(let read): read.done(.failure(error))
        case .question(let question): question.done(.failure(error))
        default: break
        }
    }
}
