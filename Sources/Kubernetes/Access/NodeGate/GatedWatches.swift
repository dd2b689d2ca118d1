import Basics
import ObjectCache
import Store

/// A watch on one object that ends when the client no longer needs the object.
final class ReferencedWatch: WatchStream {
    private let watch: any WatchStream
    private let client: GateClient
    private let reference: GateClient.Reference
    private let cache: ObjectCache

    init(
        _ request: WatchRequest, _ client: GateClient, _ reference: GateClient.Reference,
        _ cache: ObjectCache
    ) {
        watch = cache.store.watch(request)
        self.client = client
        self.reference = reference
        self.cache = cache
    }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        Task {
            do throws(StoreError) {
                try await client.require(reference, cache)
                let batch: WatchBatch = try await watch.next(bytesMax: bytesMax)
                if !batch.events.isEmpty { try await client.require(reference, cache) }
                done(.success(batch))
            } catch {
                watch.cancel()
                done(.failure(error))
            }
        }
    }

    func requestProgress() { watch.requestProgress() }
    func cancel() { watch.cancel() }
}

/// A watch on a range that the client may not read.
final class RefusedWatch: WatchStream {
    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        done(.failure(.permissionDenied))
    }

    func requestProgress() {}
    func cancel() {}
}
