import Basics
import Store

/// Shows each batch of another watch to an observer before the reader gets it.
final class TappedWatch: WatchStream {
    private let watch: any WatchStream
    private let observe: @Sendable ([Event]) -> Bool
    private let onEnd: @Sendable () -> Void

    /// `observe` returns false to end the watch.
    init(
        _ watch: any WatchStream, observe: @escaping @Sendable ([Event]) -> Bool,
        onEnd: @escaping @Sendable () -> Void
    ) {
        self.watch = watch
        self.observe = observe
        self.onEnd = onEnd
    }

    deinit { onEnd() }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        watch.next(bytesMax: bytesMax) { [observe] result in
            if case .success(let batch) = result, !batch.events.isEmpty, !observe(batch.events) {
                return done(.failure(StoreError(.unavailable, "the copy on disk needs a list")))
            }
            done(result)
        }
    }

    func requestProgress() { watch.requestProgress() }
    func cancel() { watch.cancel() }
}

/// A watch that has no events and only ends.
final class IdleWatch: WatchStream {
    private typealias Answer = @Sendable (Result<WatchBatch, StoreError>) -> Void

    private let state: Locked<(failure: StoreError?, waiter: Answer?)> = Locked((nil, nil))
    private let onEnd: @Sendable (ObjectIdentifier) -> Void

    init(onEnd: @escaping @Sendable (ObjectIdentifier) -> Void) { self.onEnd = onEnd }

    func end(_ error: StoreError) {
        let waiter: Answer? = state.withLock { state in
            state.failure = state.failure ?? error
            return state.waiter.take()
        }
        onEnd(ObjectIdentifier(self))
        waiter?(.failure(error))
    }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        let failure: StoreError? = state.withLock { state in
            if state.failure == nil { state.waiter = done }
            return state.failure
        }
        if let failure { done(.failure(failure)) }
    }

    func requestProgress() {}
    func cancel() { end(.cancelled) }
}
