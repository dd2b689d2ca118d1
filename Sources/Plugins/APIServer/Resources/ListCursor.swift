import Basics
import ObjectCache
import Objects
import Store

/// The items of a list, a batch at a time and all at one revision. A copy repeats them.
struct ListCursor: Sendable {
    /// Of stored values. The last item of a batch may go beyond it.
    private static let batchBytes: Int = 512 << 10
    /// What a list keeps of a first pass over its items. It reads or encodes the rest again.
    static let heldBytesMax: Int = 2 << 20

    let service: ResourceService
    let selection: Selection
    let options: ResourceVersionOptions
    let representer: Representer
    /// The sources, in the order in which they are used.
    var cached: ArraySlice<CachedObject> = []
    var fetched: ArraySlice<KeyValue> = []
    var unfetched: RangePages?
    /// The revision at which the cached objects were selected.
    var cachedAt: Int64 = 0
    /// If false, large Secrets and ConfigMaps may come without their data.
    var needsData: Bool

    init(_ service: ResourceService, _ context: RequestContext, isWatch: Bool) throws(APIError) {
        self.service = service
        selection = try Selection(context)
        options = try ResourceVersionOptions(context.query, isWatch: isWatch)
        representer = Representer(
            context.kind, as: context.representation, cache: service.representations, for: .list)
        needsData = representer.showsData
    }

    var isAtEnd: Bool {
        cached.isEmpty && fetched.isEmpty && unfetched?.request == nil
    }

    /// Whether encoding the rest could hold up an event loop.
    var isLong: Bool {
        guard unfetched == nil, cached.count + fetched.count <= 64 else { return true }
        let bytes: Int = cached.reduce(0) {
            $0 + (!needsData && $1.omitsData ? $1.heldBytes : $1.valueBytes)
        }
        return fetched.reduce(bytes) { $0 + $1.value.count } > Self.batchBytes
    }

    /// Items in the served version. May be empty before the end. After its first item, a batch of
    /// cached objects also ends before one for which `isBoundary` holds.
    mutating func next(until isBoundary: (CachedObject) -> Bool = { _ in false })
        async throws(APIError) -> [ReadItem]
    {
        if cached.isEmpty, fetched.isEmpty, let request: RangeRequest = unfetched?.request {
            let response = try await service.firstRange(request, options, isPinned: true)
            fetched = response.keyValues.filter(selection.matches)[...]
            unfetched?.advance(past: response)
        }
        var items: [ReadItem] =
            cached.isEmpty
            ? Self.take(&fetched, size: { $0.value.count }, until: { _ in false }).map(
                ReadItem.init)
            : Self.take(&cached, size: { $0.valueBytes }, until: isBoundary).map(ReadItem.init)
        for index in items.indices where needsData {
            guard let object: CachedObject = items[index].objectWithoutData else { continue }
            let value: WholeValue = try await object.wholeValue {
                [service, cachedAt] () async throws(APIError) in
                try await service.value(of: object, listedAt: cachedAt)
            }
            items[index].source = .completed(object, value)
        }
        return try await selection.presented(items, by: representer)
    }

    /// Ends the list after `count` selected items, which it converts to find them. Returns the key
    /// of the last one, unless no object follows it.
    mutating func shorten(to count: Int) async throws(APIError) -> Bytes? {
        var ahead: ListCursor = self
        var missing: Int = count
        while !ahead.isAtEnd {
            if Task.isCancelled { throw .timeout("the list was cancelled") }
            let items: [ReadItem] = try await ahead.next()
            if items.count > missing || (items.count == missing && !ahead.isAtEnd) {
                let last: Bytes = items[missing - 1].key
                end(before: last + [0])
                return last
            }
            missing -= items.count
        }
        return nil
    }

    private mutating func end(before key: Bytes) {
        cached = cached.prefix { $0.key.lexicographicallyPrecedes(key) }
        fetched = fetched.prefix { $0.key.lexicographicallyPrecedes(key) }
        guard var rest: RangeRequest = unfetched?.request else { return }
        rest.range.end = .before(key)
        unfetched = rest.range.start.lexicographicallyPrecedes(key) ? RangePages(rest) : nil
    }

    private static func take<Item>(
        _ items: inout ArraySlice<Item>, size: (Item) -> Int, until isBoundary: (Item) -> Bool
    ) -> ArraySlice<Item> {
        var bytes: Int = 0
        let batch: ArraySlice<Item> = items.prefix { item in
            defer { bytes += size(item) }
            return bytes == 0 || bytes < batchBytes && !isBoundary(item)
        }
        // An empty slice would keep its whole array alive.
        items = batch.count == items.count ? [] : items.dropFirst(batch.count)
        return batch
    }
}
