package import Store

/// The keys of a range in one state, in key order and in pages of a bounded size.
///
/// A conforming type is a value, so a copy reads the same pages again.
package protocol KeyPages {
    /// Returns nil after the last page. A page may be empty.
    mutating func next() async throws -> [KeyValue]?
}

/// The pages of a running store at one of its revisions.
package struct StorePages: KeyPages {
    private let store: any Store
    private var pages: RangePages

    package init(_ store: any Store, _ range: KeyRange, at revision: Int64) {
        self.store = store
        pages = RangePages(RangeRequest(range, revision: revision))
    }

    package mutating func next() async throws -> [KeyValue]? {
        try await pages.next(from: store)?.keyValues
    }
}
