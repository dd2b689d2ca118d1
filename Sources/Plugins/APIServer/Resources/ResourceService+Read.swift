import Basics
import Documents
import HTTP
import ObjectCache
import Objects
import Pipeline
import Store

extension ResourceService {
    func list(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let (page, cursor): (Page, ListCursor) = try await open(context)
        var metadata: JSON = ["resourceVersion": .string(String(page.revision))]
        if let next = page.next { metadata["continue"] = .string(next.text) }
        if let remaining = page.remaining { metadata["remainingItemCount"] = .integer(remaining) }
        return try await respond(cursor, metadata: metadata)
    }

    func respond(_ cursor: ListCursor, metadata: JSON) async throws(APIError) -> APIResponse {
        try await offLoop(if: cursor.isLong) {
            () async throws(APIError) in
            try await ListRemainder.response(cursor, metadata: metadata)
        }
    }

    struct Page {
        var revision: Int64
        var next: ContinueToken?
        var remaining: Int64?
    }

    /// The page that a request asks for. Its items are in the cursor.
    func open(_ context: RequestContext) async throws(APIError) -> (Page, ListCursor) {
        var cursor = try ListCursor(self, context, isWatch: false)
        let page: Page = try await storedPage(&cursor, context.query)
        return (page, cursor)
    }

    private func storedPage(
        _ cursor: inout ListCursor, _ query: QueryParameters
    ) async throws(APIError) -> Page {
        let selection: Selection = cursor.selection
        let options: ResourceVersionOptions = cursor.options
        var limit: Int64 = 0
        if let text = query["limit"] {
            guard let number = Int64(text) else {
                throw .badRequest(
                    "strconv.ParseInt: parsing \"\(text)\": invalid syntax")
            }
            limit = min(max(0, number), Int64(Int32.max))
        }
        let token = try query["continue"].map { text throws(APIError) in
            try ContinueToken(parsing: text)
        }
        if token != nil, let version = options.version, version != 0 {
            throw .badRequest(
                "specifying resource version is not allowed when using continue")
        }
        if options.version == 0, token == nil { limit = 0 }
        if let token {
            guard !token.isExpired(now: .now()) else { throw token.expiry }
        } else if options.exactVersion(limit: limit) == nil,
            try await prefersCache(cursor, limit: limit),
            let list: CachedList = try await cachedList(selection, options)
        {
            cursor.cachedAt = list.revision
            if selection.servedTest != nil {
                cursor.cached = list.objects[...]
                return try await servedPage(&cursor, limit: limit, at: list.revision)
            }
            var page = Page(revision: list.revision)
            cursor.cached = list.objects.prefix(limit > 0 ? Int(limit) : .max)
            if cursor.cached.count < list.objects.count, let last = cursor.cached.last {
                page.next = selection.token(after: last.key, at: list.revision)
                if selection.isEverything { page.remaining = Int64(list.objects.count) - limit }
            }
            return page
        }
        do throws(APIError) {
            let page: Page = try await collect(&cursor, limit: limit, token: token)
            guard selection.servedTest != nil else { return page }
            return try await servedPage(&cursor, limit: limit, at: page.revision)
        } catch {
            throw error.code == 410 ? token?.expiry ?? error : error
        }
    }

    /// Applies the limit to a list whose items are selected only after their conversion.
    private func servedPage(
        _ cursor: inout ListCursor, limit: Int64, at revision: Int64
    ) async throws(APIError) -> Page {
        guard limit > 0 else { return Page(revision: revision) }
        let last: Bytes? = try await offLoop(if: cursor.isLong) {
            () async throws(APIError) in try await cursor.shorten(to: Int(limit))
        }
        guard let last else { return Page(revision: revision) }
        return Page(revision: revision, next: cursor.selection.token(after: last, at: revision))
    }

    /// Whether a list costs less to read from the cache. That sorts all of a collection, which does
    /// not pay for a small part.
    private func prefersCache(_ cursor: ListCursor, limit: Int64) async throws(APIError) -> Bool {
        if cursor.selection.isSelective { return true }
        let selector: ObjectSelector = cursor.selection.selector
        guard cursor.selection.isEverything, store.newestRevision != nil else { return false }
        guard let count: Int = cache.followedCount(selector.kind, namespace: selector.namespace)
        else {
            // This loads the kind. The store would be read twice, and a watch usually follows.
            guard limit == 0, cursor.representer.wanted.media == .protobuf else { return false }
            return try await isMostOfItsKind(selector)
        }
        return limit == 0 || count <= 8 * limit
    }

    /// Whether loading the kind would mostly load objects that are asked for.
    private func isMostOfItsKind(_ selector: ObjectSelector) async throws(APIError) -> Bool {
        guard selector.namespace != nil else { return true }
        var request = RangeRequest(selector.range)
        (request.countOnly, request.isSerializable) = (true, true)
        let asked: Int64 = try await range(request).count
        // A short list is not worth counting the rest.
        guard asked > 16 else { return false }
        request.range = ObjectSelector(selector.kind).range
        return try await range(request).count <= 2 * asked
    }

    /// The selected objects, or nil if the cache is behind the requested version.
    func cachedList(
        _ selection: Selection, _ options: ResourceVersionOptions
    ) async throws(APIError) -> CachedList? {
        // Version 0 must be served without a quorum, which loading a kind may need.
        if options.version == 0, cache.version(of: [selection.selector.kind]) == nil { return nil }
        let selector: ObjectSelector = selection.selector
        // Selecting and sorting a few objects costs less than leaving the event loop.
        let count: Int? =
            selection.readsNoValue && !selection.isIndexed
            ? cache.followedCount(selector.kind, namespace: selector.namespace) : nil
        do throws(StoreError) {
            let list: CachedList = try await offLoop(
                if: !selection.isIndexed && count ?? .max > 256
            ) { () async throws(StoreError) in
                try await cache.list(
                    selector, options.version == nil ? .current : .local, needsData: false)
            }
            return list.revision >= options.version ?? 0 ? list : nil
        } catch {
            guard options.version == nil else { return nil }
            throw APIError(error)
        }
    }

    /// Points the cursor at `limit` selected objects in the store, or with 0 at all of them.
    /// A selection that needs the served version gets all, because they cannot be counted yet.
    func collect(_ cursor: inout ListCursor, limit asked: Int64, token: ContinueToken?)
        async throws(APIError) -> Page
    {
        let (selection, options) = (cursor.selection, cursor.options)
        let limit: Int64 = selection.servedTest == nil ? asked : 0
        var request = RangeRequest(
            token == nil ? selection.selector.range : selection.range)
        if let token {
            request.revision = max(0, token.revision)
            request.range.start = selection.range.start + token.start
            guard selection.range.contains(request.range.start) else {
                throw .badRequest("continue key is not valid: it lies outside of the list")
            }
        } else if let version = options.exactVersion(limit: asked) {
            request.revision = version
        }
        request.isSerializable = request.revision > 0 || options.version != nil
        var first: RangeRequest = RangePages(request).request ?? request
        if limit > 0, selection.isEverything {
            // The keys tell where such a page ends, which the list states before its items.
            (first.limit, first.bytesMax, first.keysOnly) = (limit, 0, limit > 4)
        }
        var response = try await firstRange(first, options, isPinned: first.revision > 0)
        if request.revision == 0 { request.revision = response.revision }
        request.isSerializable = true
        var pages = RangePages(request)
        if first.keysOnly, !response.keyValues.isEmpty {
            if options.exactVersion(limit: asked) == nil,
                let held = try await heldObjects(response.keyValues, at: request.revision, cursor)
            {
                (cursor.cached, cursor.cachedAt) = (held[...], request.revision)
            } else {
                cursor.unfetched = pages
            }
        }
        var page = Page(revision: request.revision)
        var (count, bytes): (Int64, Int) = (0, 0)
        while true {
            for (index, found) in response.keyValues.enumerated() where selection.matches(found) {
                (count, bytes) = (count + 1, bytes + found.value.count)
                if !first.keysOnly, cursor.unfetched == nil { cursor.fetched.append(found) }
                guard count == limit, response.more || index < response.keyValues.count - 1
                else { continue }
                page.next = selection.token(after: found.key, at: page.revision)
                if selection.isEverything { page.remaining = response.count - Int64(index) - 1 }
                if var rest: RangeRequest = cursor.unfetched?.request {
                    rest.range.end = .before(found.key + [0])
                    cursor.unfetched = RangePages(rest)
                }
                return page
            }
            pages.advance(past: response)
            guard let next: RangeRequest = pages.request else { return page }
            if cursor.unfetched == nil, limit == 0 || bytes > ListCursor.heldBytesMax {
                cursor.unfetched = pages
            }
            if limit == 0 { return page }
            response = try await firstRange(next, options, isPinned: true)
        }
    }

    /// The objects of a page's keys, if the cache has nearly all of them as they were at the page's
    /// revision. The others are read one by one.
    private func heldObjects(_ keys: [KeyValue], at revision: Int64, _ cursor: ListCursor)
        async throws(APIError) -> [CachedObject]?
    {
        let kind: ResourceKind = cursor.selection.selector.kind
        // The cache is locked while it looks the keys up.
        guard store.newestRevision != nil, keys.count <= 10_000,
            var held: [CachedObject?] = cache.held(kind, keys)
        else { return nil }
        let changed: [Int] = held.indices.filter { held[$0] == nil }
        guard changed.count <= keys.count / 16 else { return nil }
        var bytes: Int = 0
        for index in changed {
            var request = RangeRequest(.key(keys[index].key), revision: revision)
            request.isSerializable = true
            let response = try await firstRange(request, cursor.options, isPinned: true)
            guard let found: KeyValue = response.keyValues.first else { return nil }
            bytes += found.value.count
            guard bytes <= ListCursor.heldBytesMax else { return nil }
            held[index] = CachedObject(found, kind: kind)
        }
        return held.compactMap { $0 }
    }

    func firstRange(
        _ request: RangeRequest, _ options: ResourceVersionOptions, isPinned: Bool
    ) async throws(APIError) -> RangeResponse {
        var request = request
        do {
            let response = try await store.range(request)
            guard !isPinned, let version = options.version, response.revision < version else {
                return response
            }
            request.isSerializable = false
            let newest = try await store.range(request)
            guard newest.revision < version else { return newest }
            throw APIError.resourceVersionTooLarge(asked: version, current: newest.revision)
        } catch let error as StoreError {
            guard error.code == .futureRevision else { throw APIError(error) }
            // This replica may be behind: ask for what is committed.
            do {
                if request.isSerializable {
                    request.isSerializable = false
                    return try await store.range(request)
                }
            } catch {
                if error.code != .futureRevision { throw APIError(error) }
            }
            let current = (try? await store.status())?.revision ?? 0
            throw .resourceVersionTooLarge(asked: request.revision, current: current)
        } catch let error as APIError {
            throw error
        } catch {
            throw .internalError("\(error)")
        }
    }
}
