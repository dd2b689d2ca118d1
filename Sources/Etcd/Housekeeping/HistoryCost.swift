import Basics
package import Store

/// How the store's bytes divide between its current keys and their past versions.
package struct HistoryCost: Sendable {
    private typealias Mark = (revision: Int64, pastBytes: UInt64)

    /// Roughly what the keyspace adds to a key and its value.
    private static let recordBytes: Int = 100

    private var liveBytes: UInt64 = 0
    /// What a compaction to each revision drops. Each mark has 1/64 more than the one before it.
    private var marks: [Mark] = []
    private var newest: Mark = (0, 0)

    package init() {}

    /// Reads all keys and all history up to the revision of `status`.
    package init(of store: any Store, _ status: StoreStatus) async throws {
        var request = RangeRequest(.all, revision: status.revision)
        request.isSerializable = true
        var pages = RangePages(request)
        while let page: RangeResponse = try await pages.next(from: store) {
            try Task.checkCancellation()
            for keyValue in page.keyValues { add(live: keyValue) }
        }
        var reached: Int64 = max(1, status.compactRevision)
        let stream: any WatchStream = store.watch(
            WatchRequest(.all, startRevision: reached + 1, wantsPrevious: true))
        defer { stream.cancel() }
        while reached < status.revision {
            try Task.checkCancellation()
            stream.requestProgress()
            let batch: WatchBatch = try await stream.next()
            for event in batch.events where event.keyValue.modRevision <= status.revision {
                if let previous: KeyValue = event.previous {
                    add(past: previous, until: event.keyValue.modRevision)
                }
            }
            reached = batch.revision
        }
    }

    /// Of all versions in full, before any compression.
    package var totalBytes: UInt64 { liveBytes + newest.pastBytes }

    package mutating func add(live keyValue: KeyValue) { liveBytes += Self.bytes(keyValue) }

    /// Counts a version that was replaced or deleted at `revision`. Add the oldest first.
    package mutating func add(past keyValue: KeyValue, until revision: Int64) {
        newest = (revision, newest.pastBytes + Self.bytes(keyValue))
        let marked: UInt64 = marks.last?.pastBytes ?? 0
        if newest.pastBytes > marked + marked / 64 { marks.append(newest) }
    }

    /// The oldest revision to which a compaction frees what the shortage calls for. Nil if even all
    /// history would free less than half of the missing room. The newest tenth is worth more than
    /// the room that it takes, so it is not asked for.
    package func revision(relieving shortage: StoreRoom.Shortage) -> Int64? {
        guard totalBytes > 0 else { return nil }
        // Half-empty pages can double a version's size. More than that is not the versions' doing.
        let stored: UInt64 = min(shortage.keyspaceBytes, 2 * totalBytes) + shortage.snapshotBytes
        let scale = Double(stored) / Double(totalBytes)
        let freeable = Double(newest.pastBytes) * scale
        guard freeable >= Double(shortage.missingBytes) / 2 else { return nil }
        let goal: Double = min(Double(shortage.wantedBytes), freeable * 0.9)
        return marks.first { Double($0.pastBytes) * scale >= goal }?.revision
    }

    private static func bytes(_ keyValue: KeyValue) -> UInt64 {
        UInt64(keyValue.key.count + keyValue.value.count + recordBytes)
    }
}
