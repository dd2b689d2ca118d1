import Basics
import ObjectCache
import Objects
import Pipeline
import Store

/// Reads the large values that the object cache leaves in the local store. The store checks what it
/// reads, and the cache has verified the same value, so these are not verified again.
extension ResourceService {
    /// The whole value of an object that a list has selected at `revision`.
    func value(of object: CachedObject, listedAt revision: Int64) async throws(APIError) -> Bytes {
        // The newest state is quicker to read, and no compaction takes it away.
        for asked in [0, revision] {
            var request = RangeRequest(.key(object.key), revision: asked)
            request.isSerializable = true
            let found: KeyValue? = try await range(request).keyValues.first
            if let found, object.isCopy(of: found) { return found.value }
        }
        throw Self.missing(object)
    }

    /// The whole value of an object that was replaced or deleted at `revision`. No range can tell
    /// it, because the revision before may lie in the same commit.
    func value(of object: CachedObject, replacedAt revision: Int64) async throws(APIError) -> Bytes
    {
        let history: any WatchStream = store.watch(
            WatchRequest(.key(object.key), startRevision: revision, wantsPrevious: true))
        defer { history.cancel() }
        // A store that no longer has the event must not make this wait.
        history.requestProgress()
        let batch: WatchBatch
        do { batch = try await history.next(bytesMax: 1) } catch { throw APIError(error) }
        guard let found: KeyValue = batch.events.first?.previous, object.isCopy(of: found) else {
            throw Self.missing(object)
        }
        return found.value
    }

    /// Makes the client list again.
    private static func missing(_ object: CachedObject) -> APIError {
        .expired("the store no longer has \(object.key.readable) at revision \(object.revision)")
    }
}
