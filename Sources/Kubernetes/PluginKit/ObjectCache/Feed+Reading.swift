import Basics
import Objects
import Store

extension Feed {
    private static let patienceMilliseconds: UInt64 = 10_000

    /// Runs `body` on the kind and the feed's revision, once the kind is as new as `target`.
    @inline(__always) func read<Value: Sendable>(
        _ kind: ResourceKind, atLeast target: Int64, needsData: Bool = true,
        _ body: @Sendable (CachedKind, Int64) -> Value
    ) async throws(StoreError) -> Value {
        if let value: Value = attempt(kind, target, needsData, body) { return value }
        return try await wait(kind, atLeast: target, needsData, body)
    }

    @inline(never) private func wait<Value: Sendable>(
        _ kind: ResourceKind, atLeast target: Int64, _ needsData: Bool,
        _ body: @Sendable (CachedKind, Int64) -> Value
    ) async throws(StoreError) -> Value {
        let wakeup = Wakeup()
        let failuresBefore: Int = withState { state in
            state.waiters[ObjectIdentifier(wakeup)] = wakeup
            return state.failures.count
        }
        defer { withState { $0.waiters[ObjectIdentifier(wakeup)] = nil } }
        // A local watch always answers or fails, so the usual short wait needs no timer.
        if let newest: Int64 = store.newestRevision, target <= newest {
            for _ in 0..<2 {
                if let value: Value = attempt(kind, target, needsData, body) { return value }
                guard !Task.isCancelled, requestProgress() else { break }
                await wakeup.wait()
            }
            if let value: Value = attempt(kind, target, needsData, body) { return value }
        }
        let deadline: MonotonicTime = .now().advanced(milliseconds: Self.patienceMilliseconds)
        var pause: UInt64 = 10
        while MonotonicTime.now() < deadline {
            // The target may be the revision of a key outside the watch.
            requestProgress()
            let retry: MonotonicTime = .now().advanced(milliseconds: pause)
            repeat {
                if let value: Value = attempt(kind, target, needsData, body) { return value }
                let failures: (count: Int, last: StoreError) = withState { $0.failures }
                guard failures.count == failuresBefore else { throw failures.last }
                guard !Task.isCancelled else { throw .cancelled }
                await wakeup.wait(until: retry)
            } while MonotonicTime.now() < retry
            if store.newestRevision == nil { try await confirm(kind, target) }
            pause = min(pause * 2, 500)
        }
        throw .timeout
    }

    private func attempt<Value: Sendable>(
        _ kind: ResourceKind, _ target: Int64, _ needsData: Bool,
        _ body: @Sendable (CachedKind, Int64) -> Value
    ) -> Value? {
        withState { state -> Value? in
            let cached: CachedKind = state.use(kind, needsData: needsData)
            let reached: Int64 = state.isLive ? max(state.revision, cached.confirmed) : 0
            guard cached.isLoaded, reached >= target else { return nil }
            return .some(body(cached, state.revision))
        }
    }

    /// Older etcd versions cannot report a watch's progress. A table is current all the same if
    /// the store has as many keys, and none that is newer.
    private func confirm(_ kind: ResourceKind, _ target: Int64) async throws(StoreError) {
        let held: (revision: Int64, count: Int, version: UInt64)? = attempt(kind, 0, false) {
            ($1, $0.table.count, $0.version)
        }
        guard let held, held.revision < target else { return }
        var request = RangeRequest(kind.prefix(), limit: 1)
        request.keysOnly = true
        request.minModRevision = held.revision + 1
        let response: RangeResponse = try await store.range(request)
        guard response.keyValues.isEmpty, response.count == held.count else { return }
        withState { state in
            let cached: CachedKind = state.use(kind, needsData: false)
            if cached.version == held.version { cached.confirmed = response.revision }
        }
    }
}
