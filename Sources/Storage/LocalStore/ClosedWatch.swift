import Keyspace

/// A watcher of a store that has no state to show.
final class ClosedWatch: WatchStream {
    private let error: StoreError

    init(_ error: StoreError) {
        self.error = error
    }

    func next(
        bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void
    ) {
        done(.failure(error))
    }

    func requestProgress() {}
    func cancel() {}
}
