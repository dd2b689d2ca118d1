import Basics
import ObjectCache
import Objects

/// The conversions of custom resources that are under way. All watches get an event at once, so
/// without this they would all miss the cache.
final class Conversions: Sendable {
    typealias Key = RepresentationCache.Key

    /// What one reader converts for all.
    final class Batch: Sendable {
        private let state: Locked<(values: [Key: Bytes]?, waiters: [Wakeup])> = Locked((nil, []))

        /// Waits for the batch. Nil if its reader failed or was cancelled.
        func value(_ key: Key) async throws(APIError) -> Bytes? {
            if let values: [Key: Bytes] = state.withLock({ $0.values }) { return values[key] }
            let wakeup = Wakeup()
            state.withLock { $0.waiters.append(wakeup) }
            while !Task.isCancelled {
                if let values: [Key: Bytes] = state.withLock({ $0.values }) { return values[key] }
                await wakeup.wait()
            }
            throw .timeout("the request was cancelled while it waited for a conversion")
        }

        fileprivate func finish(_ values: [Key: Bytes]) {
            state.withLock { $0.values = values }
            WakeBatch.whole { for waiter in state.withLock({ $0.waiters }) { waiter.signal() } }
        }
    }

    enum Claim: Sendable {
        case done(Bytes)
        case underWay(Batch)
        /// The caller converts it, and must call `finish`.
        case granted
    }

    private let running: Locked<[Key: Batch]> = Locked([:])

    func claim(_ key: Key, for batch: Batch, unlessIn cache: RepresentationCache) -> Claim {
        running.withLock { running in
            if let value: Bytes = cache.find(key) { return .done(value) }
            if let other: Batch = running[key] { return .underWay(other) }
            running[key] = batch
            return .granted
        }
    }

    /// `values` are in the order of `keys`, or empty after a failure.
    func finish(_ batch: Batch, keys: [Key], values: [Bytes]) {
        batch.finish(Dictionary(zip(keys, values)) { first, _ in first })
        running.withLock { running in for key in keys { running[key] = nil } }
    }
}
