package import Store

/// The keys of a range in one state, in key order and in pages of a bounded size.
///
/// A conforming type is a value, so a copy reads the same pages again.
package protocol KeyPages {
    /// Returns nil after the last page. A page may be empty.
    mutating func next() async throws -> [KeyValue]?
}

/// The pages of a running store at one of its revisions.
///
/// For every page, etcd counts all the keys that follow in the range. To keep that short, a listing
/// without values first cuts the range into stretches. Martlet remembers its count, and needs none.
package struct StorePages: KeyPages {
    private let store: any Store
    /// Its next page is the next stretch. Nil after the last one.
    private var listing: RangePages?
    private var stretch: RangePages?

    package init(_ store: any Store, _ range: KeyRange, at revision: Int64) {
        var request = RangeRequest(range, revision: revision)
        request.keysOnly = true
        self.store = store
        listing = RangePages(request)
    }

    package mutating func next() async throws -> [KeyValue]? {
        let store: any Store = store
        if let page: RangeResponse = try await stretch?.next(from: store) { return page.keyValues }
        guard let rest: RangeRequest = listing?.request else { return nil }
        var range: KeyRange = rest.range
        if store.commitsWhole { listing = nil }
        _ = try await listing?.next(from: store)
        if let following: RangeRequest = listing?.request {
            range.end = .before(following.range.start)
        }
        stretch = RangePages(RangeRequest(range, revision: rest.revision))
        return []
    }
}
