package import Basics
package import Store

/// The last five minutes of a store's history, which any reader of an object may see.
///
/// Kubernetes compacts its store that often, so its permissions reach no further. Martlet keeps
/// much more, and uses the journal to tell where the rest begins.
package final class RecentPast: Sendable {
    package static let seconds: Int64 = 300

    private let store: any Store
    private let now: @Sendable () -> WallTime
    /// The last result, which holds for the second in which it was found.
    private let known: Locked<(second: Int64, start: Int64)?> = Locked(nil)

    package init(_ store: any Store, now: @escaping @Sendable () -> WallTime) {
        (self.store, self.now) = (store, now)
    }

    /// The last revision of the newest commit that is older than five minutes, or 0 if no such
    /// commit is retained. A read before it, or an event up to it, can show an older value.
    package func start() async throws(StoreError) -> Int64 {
        let time: WallTime = now()
        if let last = known.withLock({ $0 }), last.second == time.seconds { return last.start }
        let start: Int64 = try await lastRevision(before: time.adding(seconds: -Self.seconds))
        known.withLock { $0 = (time.seconds, start) }
        return start
    }

    private func lastRevision(before limit: WallTime) async throws(StoreError) -> Int64 {
        var (low, high): (Int64, Int64) = (0, try await read(at: 0).revision)
        var end: Int64 = 0
        while low < high {
            let middle: Int64 = high - (high - low) / 2
            let stored: KeyValue? = try await entry(at: middle)
            let decoded: JournalEntry? = stored.flatMap { JournalEntry($0.value) }
            if let decoded, decoded.time >= limit {
                high = middle - 1
                continue
            }
            low = middle
            // Writes without an entry may follow that commit at any time, so they count as recent.
            let count: Int64 = (decoded?.count ?? 1) - (store.commitsWhole ? 0 : 1)
            end = stored?.modRevision.saturatingAdd(count) ?? 0
        }
        return min(end, low)
    }

    /// Nil before the first entry, and at a compacted revision.
    private func entry(at revision: Int64) async throws(StoreError) -> KeyValue? {
        do {
            return try await read(at: revision).keyValues.first
        } catch {
            guard error.code == .compacted else { throw error }
            return nil
        }
    }

    /// A local replica answers without a quorum, as it does for the reads that this guards.
    private func read(at revision: Int64) async throws(StoreError) -> RangeResponse {
        var request = RangeRequest(.key(JournalEntry.key), revision: revision)
        request.isSerializable = store.newestRevision != nil
        return try await store.range(request)
    }
}
