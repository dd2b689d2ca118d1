import Basics

/// Reads a range in key order, in pages that are bounded in bytes.
///
/// Martlet ends a page by its size. etcd only counts keys, so each page also asks
/// for a number of keys that suits the size of those in the previous one.
package struct RangePages: Sendable {
    private static let pageBytes: Int = 1 << 20
    /// etcd counts the rest of the range for every page, so its pages are larger.
    private static let countedPageBytes: Int = 4 << 20
    private static let firstKeys: Int64 = 64
    private static let keysMax: Int = 500
    private static let keysWithoutValues: Int64 = 10_000

    /// For the next page; nil after the last.
    package private(set) var request: RangeRequest?
    private let isPinned: Bool

    /// The request's own limit does not apply. If `isPinned`, all pages are of one revision.
    package init(_ whole: RangeRequest, isPinned: Bool = true) {
        self.isPinned = isPinned
        request = whole
        request?.limit = whole.keysOnly ? Self.keysWithoutValues : Self.firstKeys
        request?.bytesMax = Self.pageBytes
    }

    /// The next page; nil after the last.
    package mutating func next(from store: any Store) async throws(StoreError) -> RangeResponse? {
        guard let current: RangeRequest = request else { return nil }
        let page: RangeResponse = try await store.range(current)
        advance(past: page)
        // The local replica has just served this revision.
        if isPinned, store.newestRevision != nil { request?.isSerializable = true }
        return page
    }

    /// Takes the response to `request`, for a caller that sends it itself.
    package mutating func advance(past page: RangeResponse) {
        guard var next: RangeRequest = request.take(), page.more,
            let last: KeyValue = page.keyValues.last
        else { return }
        next.range.start = last.key + [0]
        if isPinned, next.revision <= 0 { next.revision = page.revision }
        if !next.keysOnly {
            let bytes: Int = page.keyValues.reduce(1) { $0 + $1.key.count + $1.value.count }
            let fitting: Int = Self.countedPageBytes * page.keyValues.count / bytes
            next.limit = Int64(max(1, min(fitting, Self.keysMax)))
        }
        request = next
    }
}
