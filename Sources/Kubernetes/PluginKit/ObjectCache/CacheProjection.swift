import Basics
package import Objects
package import Store

/// A value that is computed from the objects of some kinds. The first reader after a change gives
/// it the objects that changed, so it is never older than the cache.
package final class CacheProjection<Value: Sendable>: Sendable {
    package typealias Update = @Sendable (inout Value, [ChangeCursor.Change]) -> Void

    private struct State: Sendable {
        var cursor: ChangeCursor
        var value: Value
    }

    private let cache: ObjectCache
    private let kinds: [ResourceKind]
    private let update: Update
    private let state: Locked<State>

    /// `empty` is the value for no objects. `update` must not read this projection.
    package init(
        _ cache: ObjectCache, kinds: [ResourceKind], empty: Value, update: @escaping Update
    ) {
        self.cache = cache
        self.kinds = kinds
        self.update = update
        state = Locked(State(cursor: ChangeCursor(kinds: kinds), value: empty))
    }

    /// Nil while a kind is loading. Keep it briefly: an update copies what a reader still holds.
    package var cached: Value? {
        guard let version: UInt64 = cache.version(of: kinds) else { return nil }
        return state.withLock { state -> Value? in
            if state.cursor.version < version {
                guard let changes = state.cursor.advance(in: cache) else { return nil }
                if !changes.isEmpty { update(&state.value, changes) }
            }
            return state.value
        }
    }

    /// Waits until the kinds are loaded and fresh.
    package func value(_ freshness: ObjectCache.Freshness) async throws(StoreError) -> Value {
        if freshness != .cached { try await cache.synchronize(kinds, freshness) }
        while true {
            if let cached { return cached }
            try await cache.synchronize(kinds)
        }
    }
}
