import Basics
import ObjectCache
import Store

extension Store {
    /// When a single key was last written; nil if it does not exist now.
    func modRevision(of key: KeyRange) async throws(StoreError) -> Int64? {
        var request = RangeRequest(key)
        request.keysOnly = true
        return try await range(request).keyValues.first?.modRevision
    }
}

/// A watch on one object that ends when the client no longer needs the object. It shows only the
/// present value: changes that have been overwritten are skipped, and previous values left out.
final class ReferencedWatch: WatchStream {
    private let watch: any WatchStream
    private let key: KeyRange
    private let client: GateClient
    private let reference: GateClient.Reference
    private let cache: ObjectCache

    init(
        _ request: WatchRequest, _ client: GateClient, _ reference: GateClient.Reference,
        _ cache: ObjectCache
    ) {
        var plain: WatchRequest = request
        plain.wantsPrevious = false
        watch = cache.store.watch(plain)
        key = request.range
        self.client = client
        self.reference = reference
        self.cache = cache
    }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        Task(priority: .utility) {
            do throws(StoreError) {
                try await client.require(reference, cache)
                var batch: WatchBatch = try await watch.next(bytesMax: bytesMax)
                if let last: Event = batch.events.last {
                    let present: Int64? = try await cache.store.modRevision(of: key)
                    try await client.require(reference, cache)
                    let shown: Int64? = last.kind == .put ? last.keyValue.modRevision : nil
                    batch.events = shown == present ? [last] : []
                }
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

/// A watch that delivers nothing unless the cluster uses a feature at its start. It then goes on,
/// so that the client sees the feature's last objects go.
final class FeatureWatch: WatchStream {
    private let watch: any WatchStream
    private let feature: GateClient.Feature
    private let cache: ObjectCache
    private let isAdmitted: Locked<Bool> = Locked(false)

    init(_ watch: any WatchStream, _ feature: GateClient.Feature, _ cache: ObjectCache) {
        self.watch = watch
        self.feature = feature
        self.cache = cache
    }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        if isAdmitted.withLock({ $0 }) { return watch.next(bytesMax: bytesMax, done) }
        Task(priority: .utility) {
            do throws(StoreError) {
                try await feature.require(cache)
                isAdmitted.withLock { $0 = true }
                watch.next(bytesMax: bytesMax, done)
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
