import Basics
package import Store

/// What differs between the ways to open a store.
package protocol StoreBackend: Sendable {
    /// Throws once the store is closed or has failed.
    func store() throws(EmbeddedStoreError) -> any Store

    /// As `store`, but only after what has to come before the next request.
    func storeForRequest() async throws(EmbeddedStoreError) -> any Store

    func readLocally(_ request: RangeRequest) async throws -> RangeResponse

    /// Where a watch begins that names no revision.
    func watchStart() throws(EmbeddedStoreError) -> WatchStart

    /// Throws if the store is unavailable for a reason that no retry can remove.
    func requireHope() throws(EmbeddedStoreError)

    /// Returns a function that leaves the server which is in use now, if there are others.
    func departure() async -> @Sendable () -> Void

    /// The time since some moment of this process.
    var now: Duration { get }

    func sleep(until time: Duration) async throws

    func randomBits() -> UInt64

    /// Where the library's own unstructured tasks run; nil for anywhere.
    var executor: (any TaskExecutor)? { get }
}

/// The revision after which a watch begins.
package enum WatchStart: Sendable {
    case known(Int64)
    case asked(Task<Int64, any Error>)

    var revision: Int64 {
        get async throws {
            switch self {
            case .known(let revision): revision
            case .asked(let question): try await question.value
            }
        }
    }
}

extension StoreBackend {
    package func storeForRequest() async throws(EmbeddedStoreError) -> any Store { try store() }

    package func readLocally(_ request: RangeRequest) async throws -> RangeResponse {
        var request: RangeRequest = request
        request.isSerializable = true
        return try await store().range(request)
    }

    package func watchStart() throws(EmbeddedStoreError) -> WatchStart {
        guard let newest: Int64 = try store().newestRevision else {
            throw EmbeddedStoreError(.unavailable, "the replica is waiting for a snapshot")
        }
        return .known(newest)
    }

    package func requireHope() throws(EmbeddedStoreError) {}

    package func departure() async -> @Sendable () -> Void { {} }

    package var now: Duration { .nanoseconds(MonotonicTime.now().nanoseconds) }

    package func sleep(until time: Duration) async throws {
        // A sleep of more than a century would overflow the system's timers.
        try await Task.sleep(for: max(.zero, min(time - now, .seconds(1 << 32))))
    }

    package func randomBits() -> UInt64 { .random(in: .min ... .max) }

    package var executor: (any TaskExecutor)? { nil }

    /// Waits a moment before the next try of a request that found the store unavailable.
    func pauseBeforeRetry() async { try? await sleep(until: now + .milliseconds(50)) }

    /// The error of a request, or its cause if the store has closed or failed meanwhile.
    func explained(_ error: any Error) -> EmbeddedStoreError {
        let failure = EmbeddedStoreError(error)
        do throws(EmbeddedStoreError) {
            _ = try store()
            if failure.code == .unavailable { try requireHope() }
            return failure
        } catch {
            return error
        }
    }
}

extension StoreHandle {
    /// Repeats a request that does no harm twice, until it is answered or the task is cancelled.
    func untilAvailable<Value>(
        _ request: () async throws(EmbeddedStoreError) -> Value
    ) async throws(EmbeddedStoreError) -> Value {
        while !Task.isCancelled {
            do { return try await request() } catch {
                guard error.code == .unavailable else { throw error }
                await backend.pauseBeforeRetry()
            }
        }
        throw EmbeddedStoreError(CancellationError())
    }
}
