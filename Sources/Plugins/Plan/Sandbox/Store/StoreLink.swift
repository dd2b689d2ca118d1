import Basics
import Keyspace
package import Store

/// A fault, at the moment at which a process meets it.
package enum Mishap: Sendable {
    case partition, lateWatch, staleWatch, compaction, restore, refusedWrite, lostAnswer
}

/// One process's connection to the store. Every call is answered before it returns.
package final class StoreLink: Store, @unchecked Sendable {
    /// Asked for each commit. `refusedWrite` and `lostAnswer` have an effect.
    package var interference: (() -> Mishap?)?
    package var onMishap: ((Mishap) -> Void)?
    /// The longest delay of a change on its way to the process.
    package var watchDelayMilliseconds: Int = StoreLink.usualDelayMilliseconds
    package static let usualDelayMilliseconds: Int = 3

    let store: SandboxStore
    /// Until then the watch delivers nothing, although requests are answered.
    private(set) var stalledUntil: MonotonicTime = MonotonicTime(nanoseconds: 0)
    weak var follower: Follower?
    private var isCut: Bool = false

    private static let unsupported: StoreError = StoreError(
        .invalid, "a sandbox serves only ranges, watches, commits and leases")

    init(_ store: SandboxStore) { self.store = store }

    package var newestRevision: Int64? { store.revision }
    package var isReachable: Bool { store.isUp && !isCut }
    /// Whether the process follows the store and has seen every commit.
    package var isCurrent: Bool { follower?.isCurrent ?? false }

    package func setCut(_ isCut: Bool) {
        self.isCut = isCut
        if isCut { follower?.interrupt(.partition) } else { follower?.wake() }
    }

    /// Holds the watch back. Does nothing to one that is behind already, so that delays do not add.
    package func stall(milliseconds: UInt64) {
        if isCurrent { stalledUntil = store.timeline.now.advanced(milliseconds: milliseconds) }
    }

    /// Throws if a request would not arrive.
    func reach() throws(StoreError) {
        guard !isReachable else { return }
        if isCut { onMishap?(.partition) }
        throw StoreError(.unavailable, "no server answers")
    }

    /// Throws if a commit is not applied. Returns whether its answer is lost.
    func beginCommit() throws(StoreError) -> Bool {
        try reach()
        guard let mishap: Mishap = interference?() else { return false }
        onMishap?(mishap)
        if mishap == .refusedWrite { throw .noSpace }
        return true
    }

    private func answer<Value>(_ body: () -> Result<Value, StoreError>) -> Result<Value, StoreError>
    {
        store.timeline.use.begin()
        defer { store.timeline.use.end() }
        do { try reach() } catch { return .failure(error) }
        return body()
    }

    package func range(_ request: RangeRequest, _ done: @escaping Completion<RangeResponse>) {
        done(answer { store.keyspace.range(request) })
    }

    package func commit(_ request: CommitRequest, _ done: @escaping Completion<CommitResponse>) {
        store.timeline.use.begin()
        defer { store.timeline.use.end() }
        let losesAnswer: Bool
        do { losesAnswer = try beginCommit() } catch { return done(.failure(error)) }
        guard case .commit(let result) = store.apply(.commit(request)) else {
            return done(.failure(.noSpace))
        }
        done(losesAnswer ? .failure(.timeout) : result)
    }

    package func leaseGrant(id: Int64, ttlSeconds: Int64, _ done: @escaping Completion<LeaseStatus>)
    {
        done(answer { id == 0 ? store.grant(ttlSeconds: ttlSeconds) : .failure(Self.unsupported) })
    }

    package func leaseRevoke(id: Int64, _ done: @escaping Completion<Int64>) {
        done(answer { store.revoke(id) })
    }

    package func leaseKeepAlive(id: Int64, _ done: @escaping Completion<LeaseStatus>) {
        done(answer { store.keepAlive(id) })
    }

    /// For reading the history. Processes get their changes from a `Follower`.
    package func watch(_ request: WatchRequest) -> any WatchStream {
        PastWatch(store.keyspace.watch(request))
    }

    package func transaction(
        _ request: TransactionRequest, _ done: @escaping Completion<TransactionResponse>
    ) { done(.failure(Self.unsupported)) }

    package func compact(to revision: Int64, _ done: @escaping Completion<Int64>) {
        done(.failure(Self.unsupported))
    }

    package func leaseTimeToLive(id: Int64, keys: Bool, _ done: @escaping Completion<LeaseStatus>) {
        done(.failure(Self.unsupported))
    }

    package func leases(_ done: @escaping Completion<[Int64]>) { done(.failure(Self.unsupported)) }

    package func status(_ done: @escaping Completion<StoreStatus>) {
        done(.failure(Self.unsupported))
    }

    /// It never waits, because nothing else would run meanwhile.
    private final class PastWatch: WatchStream {
        private let watch: KeyspaceWatch

        init(_ watch: KeyspaceWatch) { self.watch = watch }

        func next(
            bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void
        ) {
            watch.requestProgress()
            watch.next(bytesMax: bytesMax, done)
        }

        func requestProgress() {}
        func cancel() { watch.cancel() }
    }
}
