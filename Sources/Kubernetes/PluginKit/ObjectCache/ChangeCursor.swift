import Basics
package import Objects

/// Tells which objects of some kinds differ from when it last looked.
///
/// Unlike a subscription, it has no queue, and shows what the cache holds even while the store's
/// watch is broken. After a new list or a long pause it compares all objects, without decoding any.
package struct ChangeCursor: Sendable {
    package struct Change: Sendable {
        package let old: CachedObject?
        package let new: CachedObject?
        /// `new`, or `old` after a deletion.
        package let latest: CachedObject
    }

    private struct Reading: Sendable {
        let version: UInt64
        let present: [CachedObject]
        /// Nil if `present` is the whole kind.
        let absent: [Bytes]?
    }

    private let kinds: [ResourceKind]
    private var versions: [UInt64]
    private var known: [[BytesKey: CachedObject]]
    /// The cache's `version(of:)` the kinds at the last look; 0 before the first.
    package private(set) var version: UInt64 = 0

    package init(kinds: [ResourceKind]) {
        self.kinds = kinds
        versions = kinds.map { _ in 0 }
        known = kinds.map { _ in [:] }
    }

    /// At most one change for each object, by namespace and name. Nil while a kind is loading.
    package mutating func advance(in cache: ObjectCache) -> [Change]? {
        let readings: [Reading] = read(cache)
        guard readings.count == kinds.count else { return nil }
        var changes: [Change] = []
        for (index, reading) in readings.enumerated() {
            versions[index] = reading.version
            let absent: [BytesKey] =
                reading.absent?.map { BytesKey($0) }
                ?? Array(
                    Set(known[index].keys).subtracting(reading.present.map { BytesKey($0.key) }))
            for key in absent {
                guard let old = known[index].removeValue(forKey: key) else { continue }
                changes.append(Change(old: old, new: nil, latest: old))
            }
            for new in reading.present {
                let old: CachedObject? = known[index].updateValue(new, forKey: BytesKey(new.key))
                if old !== new { changes.append(Change(old: old, new: new, latest: new)) }
            }
        }
        version = versions.reduce(0, &+)
        return changes.sorted { $0.latest.precedes($1.latest) }
    }

    /// Kinds of one feed are read together, so that no reader sees a state that never was.
    private func read(_ cache: ObjectCache) -> [Reading] {
        let feeds: [Feed] = kinds.map(cache.feed)
        let isShared: Bool = feeds.count > 1 && feeds[0] === feeds[1]
        let batches: [Range<Int>] = isShared ? [kinds.indices] : kinds.indices.map { $0..<$0 + 1 }
        return batches.flatMap { (batch: Range<Int>) -> [Reading] in
            feeds[batch.lowerBound].withState { [kinds, versions] state in
                batch.compactMap { Self.read(state.use(kinds[$0]), after: versions[$0]) }
            }
        }
    }

    private static func read(_ cached: CachedKind, after version: UInt64) -> Reading? {
        guard cached.isLoaded else { return nil }
        if cached.changedKeys == nil { cached.changedKeys = ChangedKeys(after: cached.version) }
        guard let keys: [Bytes] = cached.changedKeys?.keys(after: version) else {
            return Reading(version: cached.version, present: cached.table.objects, absent: nil)
        }
        return Reading(
            version: cached.version, present: keys.compactMap { cached.table[$0] },
            absent: keys.filter { cached.table[$0] == nil })
    }
}
