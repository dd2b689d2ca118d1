import Basics
import Objects
import Reconciling
import Store

/// Follows single objects by their keys, which is how the node gate shows Secrets and ConfigMaps.
final class ObjectWatcher: Sendable {
    /// Each watch takes a stream of the store connection. Further objects are polled.
    private static let watchesMax: Int = 500
    private static let namespaceWatchesMax: Int = 250

    private let store: any Store
    /// By namespace.
    private let watches: Locked<[String: Int]> = Locked([:])

    init(store: any Store) { self.store = store }

    /// Calls `load` with each reading, which may be the same as the last or nil for a missing
    /// object, and `fail` after four failures in a row. Returns when the task is cancelled.
    func follow(
        _ object: ObjectReference, load: (KeyValue?) throws -> Void, fail: (any Error) -> Void
    ) async {
        let range = KeyRange.key(object.kind.key(namespace: object.namespace, name: object.name))
        var failures: Int = 0
        while !Task.isCancelled {
            do {
                let response: RangeResponse = try await store.range(RangeRequest(range))
                if !Task.isCancelled { try load(response.keyValues.first) }
                failures = 0
                if reserveWatch(in: object.namespace) {
                    defer { releaseWatch(in: object.namespace) }
                    try await waitForChange(of: range, after: response.revision)
                } else {
                    try await Task.sleep(for: .seconds(10))
                }
            } catch {
                failures += 1
                if failures == 4, !Task.isCancelled { fail(error) }
                try? await Task.sleep(for: .milliseconds(200 * min(failures, 10)))
            }
        }
    }

    func waitForChange(of range: KeyRange, after revision: Int64) async throws {
        let watch: any WatchStream = store.watch(WatchRequest(range, startRevision: revision + 1))
        defer { watch.cancel() }
        try await withTaskCancellationHandler {
            while try await watch.next().events.isEmpty {}
        } onCancel: {
            watch.cancel()
        }
    }

    private func reserveWatch(in namespace: String) -> Bool {
        watches.withLock { counts in
            guard counts.values.reduce(0, +) < Self.watchesMax,
                counts[namespace, default: 0] < Self.namespaceWatchesMax
            else { return false }
            counts[namespace, default: 0] += 1
            return true
        }
    }

    private func releaseWatch(in namespace: String) {
        watches.withLock { counts in
            counts[namespace, default: 0] -= 1
            if counts[namespace] == 0 { counts[namespace] = nil }
        }
    }
}
