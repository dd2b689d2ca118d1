import Basics
import Store

/// A key-value store with revisions, transactions, watches and leases.
///
/// Write your code against this protocol, and open the store in one of these ways:
///
/// - `EmbeddedStore` is durable, and runs in your process, alone or as one replica of several.
/// - `StoreClient` connects to a running Martlet store or to etcd.
/// - `MemoryStore` keeps nothing on disk, and is meant for tests.
/// - The library `MartletSimulation` gives your code a simulated store, under faults.
///
/// Reads and writes are linearizable. A store may be used from many tasks at once.
public protocol KeyValueStore: Sendable {
    /// The store without its concrete type. All requests go through it.
    var handle: StoreHandle { get }
}

/// A store together with the rules for the requests that go through this value.
public struct StoreHandle: KeyValueStore {
    let backend: any StoreBackend
    var timeout: Duration?
    var readsLocally: Bool = false
    /// The conditions of the locks under which every write takes place.
    var fences: [Compare] = []

    package init(_ backend: any StoreBackend) { self.backend = backend }

    public var handle: StoreHandle { self }
}

extension KeyValueStore {
    /// The same store, read from one replica's own copy, which may be stale.
    ///
    /// Such reads ask no other replica. An embedded replica answers them without a quorum too.
    public var local: StoreHandle {
        var view: StoreHandle = handle
        view.readsLocally = true
        return view
    }

    /// The same store, where a request throws `unavailable` once it has taken this long.
    ///
    /// A write may still take effect afterwards. Without a timeout, a request that gets no answer
    /// fails within ten seconds.
    public func withTimeout(_ timeout: Duration) -> StoreHandle {
        var view: StoreHandle = handle
        view.timeout = min(timeout, view.timeout ?? timeout)
        return view
    }
}

extension StoreHandle {
    /// Makes one request. It also runs in a cancelled task, so that a cleanup can write.
    func perform<Value: Sendable>(
        _ request: @escaping @Sendable (any Store) async throws -> Value
    ) async throws(EmbeddedStoreError) -> Value {
        do {
            guard let timeout else { return try await request(backend.storeForRequest()) }
            return try await answer(within: timeout) { [backend] in
                try await request(backend.storeForRequest())
            }
        } catch {
            throw backend.explained(error)
        }
    }

    func read(_ request: RangeRequest) async throws(EmbeddedStoreError) -> RangeResponse {
        guard readsLocally else { return try await perform { try await $0.range(request) } }
        return try await perform { [backend] _ in try await backend.readLocally(request) }
    }

    /// Throws `lockLost`, and writes nothing, unless all fences hold.
    func write(
        _ request: TransactionRequest
    ) async throws(EmbeddedStoreError) -> TransactionResponse {
        if fences.isEmpty { return try await perform { try await $0.transaction(request) } }
        let fenced = TransactionRequest(compares: fences, success: [.transaction(request)])
        let outer: TransactionResponse = try await perform { try await $0.transaction(fenced) }
        guard case .transaction(var response)? = outer.responses.first else { throw .lockLost }
        response.revision = outer.revision
        return response
    }

    /// For the requests that delete data, but take no condition.
    func requireNoFence(for request: String) throws(EmbeddedStoreError) {
        guard !fences.isEmpty else { return }
        throw EmbeddedStoreError(
            .invalidArgument, "a lock cannot guard \(request); call it on the store itself")
    }

    /// A request cannot be cancelled, so after the timeout it runs on and its answer is dropped.
    private func answer<Value: Sendable>(
        within timeout: Duration, _ request: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            let waiter: Locked<CheckedContinuation<Value, any Error>?> = Locked(continuation)
            let timer: Task<Void, any Error> = Task(executorPreference: backend.executor) {
                try await clock.sleep(for: min(timeout, .seconds(86_400)))
                let error = EmbeddedStoreError(.unavailable, "no answer within \(timeout)")
                waiter.withLock { $0.take() }?.resume(throwing: error)
            }
            Task(executorPreference: backend.executor) {
                defer { timer.cancel() }
                do {
                    let value: Value = try await request()
                    waiter.withLock { $0.take() }?.resume(returning: value)
                } catch {
                    waiter.withLock { $0.take() }?.resume(throwing: error)
                }
            }
        }
    }
}
