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
        return try await respond(cursor, as: context.representation, metadata: metadata)
    }

    func respond(
        _ cursor: ListCursor, as wanted: Representation, metadata: JSON
    ) async throws(APIError) -> APIResponse {
        let isLong: Bool =
            cursor.storePosition != nil || cursor.read.count + cursor.cached.count > 16
        return try await withTaskExecutorPreference(offLoop(if: isLong)) {
            () async throws(APIError) in
            guard wanted.media == .yaml else {
                return try await ListRemainder.response(cursor, as: wanted, metadata: metadata)
            }
            var rest: ListCursor = cursor
            let items: [StoredItem] = try await rest.all()
            return APIResponse(
                body: try wanted.list(cursor.selection.kind, items, metadata: metadata))
        }
    }

    struct Page {
        var revision: Int64
        var items: [StoredItem]
        var next: ContinueToken?
        var remaining: Int64?
    }

    /// The page that a request asks for. Its items are in the cursor.
    func open(_ context: RequestContext) async throws(APIError) -> (Page, ListCursor) {
        var cursor: ListCursor = ListCursor(
            service: self, selection: try Selection(context),
            options: try ResourceVersionOptions(context.query, isWatch: false))
        var page: Page = try await storedPage(&cursor, context.query)
        (cursor.read, page.items) = (page.items[...], [])
        if context.kind.custom != nil {
            // A failed conversion must become an error status, not a broken response.
            let stored: [StoredItem] = try await cursor.all()
            cursor.read = try await cursor.selection.presented(stored)[...]
        }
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
        } else if selection.isSelective || limit == 0 && isCached(selection),
            options.exactVersion(limit: limit) == nil,
            let list: CachedList = try await cachedList(selection, options)
        {
            var page: Page = Page(revision: list.revision, items: [])
            cursor.cached = list.objects.prefix(limit > 0 ? Int(limit) : .max)
            if cursor.cached.count < list.objects.count, let last = cursor.cached.last {
                page.next = selection.token(after: last.keyValue, at: list.revision)
            }
            return page
        }
        do throws(APIError) {
            if limit > 0 {
                return try await collect(selection, options, limit: limit, token: token)
            }
            // Reading in batches must not imply an exact version, as a client's limit does.
            var batched: ResourceVersionOptions = options
            batched.match = options.match ?? .notOlderThan
            let first: Page = try await collect(
                selection, batched, limit: Int64(ListCursor.batchItems), token: token)
            cursor.storePosition = first.next
            return Page(revision: first.revision, items: first.items)
        } catch {
            throw error.code == 410 ? token?.expiry ?? error : error
        }
    }

    /// Whether a whole collection is in memory already, where it costs less to read.
    private func isCached(_ selection: Selection) -> Bool {
        selection.isEverything && store.newestRevision != nil
            && cache.isFollowing(selection.selector.kind)
    }

    /// The selected objects, or nil if the cache is behind the requested version.
    func cachedList(
        _ selection: Selection, _ options: ResourceVersionOptions
    ) async throws(APIError) -> CachedList? {
        // Version 0 must be served without a quorum, which loading a kind may need.
        if options.version == 0, cache.version(of: [selection.selector.kind]) == nil { return nil }
        do throws(StoreError) {
            let list: CachedList = try await withTaskExecutorPreference(
                offLoop(if: !selection.isIndexed)
            ) { () async throws(StoreError) in
                try await cache.list(selection.selector, options.version == nil ? .current : .local)
            }
            return list.revision >= options.version ?? 0 ? list : nil
        } catch {
            guard options.version == nil else { return nil }
            throw APIError(error)
        }
    }

    /// Reads ranges until `limit` objects are selected; all ranges are of one revision.
    func collect(
        _ selection: Selection, _ options: ResourceVersionOptions, limit: Int64,
        token: ContinueToken?
    ) async throws(APIError) -> Page {
        var request = RangeRequest(
            token == nil ? selection.selector.range : selection.range, limit: limit)
        if let token {
            request.revision = max(0, token.revision)
            request.range.start = selection.range.start + token.start
            guard selection.range.contains(request.range.start) else {
                throw .badRequest("continue key is not valid: it lies outside of the list")
            }
        } else if let version = options.exactVersion(limit: limit) {
            request.revision = version
        }
        request.isSerializable = request.revision > 0 || options.version != nil
        if limit > 0, !selection.isEverything { request.limit = max(limit, 500) }
        var page = Page(revision: request.revision, items: [])
        while true {
            let response = try await firstRange(request, options, isPinned: request.revision > 0)
            if page.revision == 0 { page.revision = response.revision }
            request.revision = page.revision
            request.isSerializable = true
            for (index, keyValue) in response.keyValues.enumerated() {
                guard selection.matches(keyValue) else { continue }
                page.items.append(try StoredItem(kind: selection.kind, keyValue: keyValue))
                let isLast = index == response.keyValues.count - 1 && !response.more
                if limit > 0, page.items.count == Int(limit), !isLast {
                    page.next = selection.token(after: keyValue, at: page.revision)
                    if selection.isEverything {
                        page.remaining = response.count - Int64(index) - 1
                    }
                    return page
                }
            }
            guard response.more, let last = response.keyValues.last else { return page }
            request.range.start = last.key + [0]
        }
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
