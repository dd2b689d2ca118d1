import ObjectCache
import Objects

/// The items of a list, a batch at a time and all at one revision. A copy repeats them.
struct ListCursor: Sendable {
    static let batchItems: Int = 128

    let service: ResourceService
    let selection: Selection
    let options: ResourceVersionOptions
    /// The sources, in the order in which they are used.
    var read: ArraySlice<StoredItem> = []
    var cached: ArraySlice<CachedObject> = []
    var storePosition: ContinueToken?

    var isAtEnd: Bool { read.isEmpty && cached.isEmpty && storePosition == nil }

    /// What `next` would take from the cache; empty if it would use another source.
    var nextCached: ArraySlice<CachedObject> { read.isEmpty ? cached.prefix(Self.batchItems) : [] }

    /// May be empty before the end.
    mutating func next() async throws(APIError) -> [StoredItem] {
        var items: [StoredItem] = []
        if !read.isEmpty {
            items = Array(read.prefix(Self.batchItems))
            read.removeFirst(items.count)
        } else if !cached.isEmpty {
            for object in cached.prefix(Self.batchItems) {
                items.append(try StoredItem(kind: selection.kind, keyValue: object.keyValue))
            }
            cached.removeFirst(items.count)
        } else if let token: ContinueToken = storePosition {
            let page: ResourceService.Page = try await service.collect(
                selection, options, limit: Int64(Self.batchItems), token: token)
            (items, storePosition) = (page.items, page.next)
        }
        return items
    }

    mutating func all() async throws(APIError) -> [StoredItem] {
        var items: [StoredItem] = []
        while !isAtEnd { items += try await next() }
        return items
    }
}
