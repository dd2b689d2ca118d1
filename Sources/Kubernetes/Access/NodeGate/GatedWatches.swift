import Basics
import Journal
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

/// A watch that ends as compacted if it would deliver a change from before the `RecentPast`.
final class RecentWatch: WatchStream {
    private let watch: any WatchStream
    private let past: RecentPast
    /// The last revision whose events are hidden. Nil until that is known, and 0 once it is passed.
    private let hidden: Locked<Int64?> = Locked(nil)

    init(_ watch: any WatchStream, _ past: RecentPast) {
        self.watch = watch
        self.past = past
    }

    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        guard let last: Int64 = hidden.withLock({ $0 }) else { return begin(bytesMax, done) }
        guard last > 0 else { return watch.next(bytesMax: bytesMax, done) }
        watch.next(bytesMax: bytesMax) { [self] result in
            guard case .success(let batch) = result else { return done(result) }
            guard !batch.events.contains(where: { $0.keyValue.modRevision <= last }) else {
                watch.cancel()
                return done(.failure(.compacted(at: last)))
            }
            if batch.revision >= last { hidden.withLock { $0 = 0 } }
            done(result)
        }
    }

    private func begin(
        _ bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void
    ) {
        Task(priority: .utility) {
            do throws(StoreError) {
                let last: Int64 = try await past.start()
                hidden.withLock { $0 = last }
                next(bytesMax: bytesMax, done)
            } catch {
                watch.cancel()
                done(.failure(error))
            }
        }
    }

    func eventsAtHand(bytesMax: Int) -> WatchBatch? {
        hidden.withLock { $0 } == 0 ? watch.eventsAtHand(bytesMax: bytesMax) : nil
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
