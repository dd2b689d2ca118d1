package import Basics
package import Objects
package import Store

/// Lists objects for one examination, without reading those that the previous one had no use for
/// and that have not changed since. In a large cluster, those are nearly all pods and Events.
package struct ObjectSurvey: Sendable {
    /// Up to this many values are read in vain, to save a request.
    private static let gapMax: Int = 8

    /// Hashes of a list, a key and its revision.
    private let skippable: Set<Int>
    private var dismissed: Set<Int> = []
    /// The number of keys so far, with the skipped ones.
    package private(set) var count: Int = 0
    /// The keys of the values that are no objects, which the caller has to report.
    package private(set) var unreadable: [ResourceKind: Set<Bytes>] = [:]

    package init(after previous: ObjectSurvey? = nil) { skippable = previous?.dismissed ?? [] }

    /// A `ClusterFaults.Lister` that holds one page at a time.
    package mutating func visit(
        _ kind: ResourceKind, in namespace: String?, of store: any Store, _ keeps: (Object) -> Bool
    ) async throws(StoreError) {
        var whole = RangeRequest(kind.prefix(namespace: namespace))
        whole.keysOnly = true
        var keys = RangePages(whole, isPinned: false)
        while let listed: RangeResponse = try await keys.next(from: store) {
            count += listed.keyValues.count
            for range in rangesToRead(among: listed.keyValues, in: namespace) {
                var request = RangeRequest(range)
                // The local replica has just served the keys.
                request.isSerializable = store.newestRevision != nil
                var values = RangePages(request, isPinned: false)
                while let page: RangeResponse = try await values.next(from: store) {
                    for stored in page.keyValues { offer(stored, kind, in: namespace, to: keeps) }
                }
            }
        }
    }

    /// Dismisses the skippable keys again, and returns ranges that hold all others.
    private mutating func rangesToRead(among keys: [KeyValue], in namespace: String?) -> [KeyRange]
    {
        var ranges: [KeyRange] = []
        var gap: Int = 0
        for stored in keys {
            let mark: Int = Self.mark(stored, in: namespace)
            if skippable.contains(mark) {
                dismissed.insert(mark)
                gap += 1
                continue
            }
            let joined: KeyRange? = gap <= Self.gapMax ? ranges.popLast() : nil
            ranges.append(
                KeyRange(start: joined?.start ?? stored.key, end: .before(stored.key + [0])))
            gap = 0
        }
        return ranges
    }

    private mutating func offer(
        _ stored: KeyValue, _ kind: ResourceKind, in namespace: String?, to keeps: (Object) -> Bool
    ) {
        let mark: Int = Self.mark(stored, in: namespace)
        guard !skippable.contains(mark) else { return }
        guard let object = try? Object.decode(stored, as: kind) else {
            unreadable[kind, default: []].insert(stored.key)
            return
        }
        if !keeps(object) { dismissed.insert(mark) }
    }

    private static func mark(_ stored: KeyValue, in namespace: String?) -> Int {
        var hasher = Hasher()
        hasher.combine(namespace == nil ? -stored.modRevision : stored.modRevision)
        unsafe stored.key.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        return hasher.finalize()
    }
}
