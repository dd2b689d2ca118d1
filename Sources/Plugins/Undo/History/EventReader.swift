import Basics
import Objects
import Pipeline
import Store

/// Reads retained events in order, a small batch at a time.
final class EventReader {
    private let stream: any WatchStream
    private let isLocal: Bool
    private var events: ArraySlice<Event> = []
    private var reached: Int64
    /// Without this, a batch is a single commit.
    var readsAhead: Bool = true

    init(_ past: Past, _ keys: KeyRange, after revision: Int64, wantsPrevious: Bool) {
        stream = past.store.watch(
            WatchRequest(keys, startRevision: revision + 1, wantsPrevious: wantsPrevious))
        (isLocal, reached) = (past.isLocal, revision)
    }

    deinit { stream.cancel() }

    /// Nil if there is no further event up to `last`. Older versions of etcd report no progress,
    /// so the range must have an event at or after `last`.
    func next(through last: Int64) async throws(APIError) -> Event? {
        while events.isEmpty, reached < last {
            if Task.isCancelled { throw APIError(StoreError.cancelled) }
            if isLocal { stream.requestProgress() }
            let batch: WatchBatch
            do { batch = try await stream.next(bytesMax: readsAhead ? 64 << 10 : 1) } catch {
                throw APIError(error)
            }
            (events, reached) = (batch.events[...], max(reached, batch.revision))
        }
        guard let event: Event = events.first, event.keyValue.modRevision <= last else {
            return nil
        }
        return events.removeFirst()
    }
}
