package import Basics
import Kinds
import Objects

/// The clocks and random numbers of a process that runs in a simulation.
package struct SimulatedInputs: Sendable {
    package let wall: @Sendable () -> WallTime
    package let monotonic: @Sendable () -> MonotonicTime
    package let random: @Sendable () -> UInt64

    package init(
        wall: @escaping @Sendable () -> WallTime,
        monotonic: @escaping @Sendable () -> MonotonicTime,
        random: @escaping @Sendable () -> UInt64
    ) {
        self.wall = wall
        self.monotonic = monotonic
        self.random = random
    }
}

/// A cache with `SimulatedInputs` has no task. Its owner gives it every list and every change, and
/// a read returns what it holds, however fresh the reader wants it.
extension ObjectCache {
    /// The clocks of the process that the cache belongs to.
    package var wallTime: WallTime { simulation?.wall() ?? .now() }
    package var monotonicTime: MonotonicTime { simulation?.monotonic() ?? .now() }

    /// Replaces all objects, as the list after a broken watch does.
    package func install(_ objects: [CachedObject], at revision: Int64) {
        feed(.pod).withState { state in
            state.interrupt(nil)
            var tables: [ResourceKind: ObjectTable] = [:]
            for (kind, _) in state.kinds.all { tables[kind] = ObjectTable() }
            for object in objects {
                _ = state.use(object.kind)
                tables[object.kind, default: ObjectTable()].replace(object.key, with: object)
            }
            state.install(tables, at: revision)
        }
    }

    /// Takes whole commits, as from the store's watch.
    package func apply(_ batch: CacheBatch) {
        feed(.pod).withState { state in
            for event in batch.events { _ = state.use(event.kind) }
            state.apply(batch)
        }
    }
}

extension CacheEvent {
    package init(_ object: CachedObject, old: CachedObject?, isDeletion: Bool, revision: Int64) {
        self.init(
            kind: object.kind, key: object.key, revision: revision, old: old,
            new: isDeletion ? nil : object)
    }
}

extension CacheBatch {
    package init(_ events: [CacheEvent], through revision: Int64) {
        self.init(events: events, revision: revision)
    }
}
