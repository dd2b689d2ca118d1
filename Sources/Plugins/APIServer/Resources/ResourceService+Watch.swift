import Basics
import HTTP
import ObjectCache
import Objects
import Pipeline
import Store

extension ResourceService {
    private static let bookmarkMilliseconds: UInt64 = 60_000
    private static let defaultWatchSeconds: Int64 = 1800

    func watch(_ context: RequestContext, _ writer: HTTPResponseWriter) async throws(APIError) {
        let query: QueryParameters = context.query
        let options = try ResourceVersionOptions(query, isWatch: true)
        let selection = try Selection(context)
        let deadline: MonotonicTime = .now().advanced(milliseconds: try timeout(query))
        let sendsBookmarks: Bool = query.flag("allowWatchBookmarks")
        let isStreamingList: Bool = query.flag("sendInitialEvents")
        var start: Int64 = options.version ?? 0
        var initial: [CachedObject] = []
        if isStreamingList || (start == 0 && !query.has("sendInitialEvents")) {
            (initial, start) = try await initialState(selection, options)
        } else if start == 0 {
            start = try await range(RangeRequest(.key(selection.range.start))).revision
        }
        metrics.watchStarted()
        defer { metrics.watchEnded() }
        var session = WatchSession(
            selection: selection, representation: context.representation, writer: writer)
        session.start()
        do {
            try await withTaskExecutorPreference(offLoop(if: initial.count > 16)) {
                for first in stride(from: 0, to: initial.count, by: 500) {
                    try await session.sendInitial(initial[first...].prefix(500).map(\.keyValue))
                }
            }
            initial = []
            if isStreamingList { try await session.sendBookmark(start, endsInitial: true) }
            try await session.flush()
            try await follow(
                cache.watch(selection.selector, after: start), &session, from: start,
                until: deadline, sendsBookmarks: sendsBookmarks)
        } catch {
            // The client is gone; there is nobody to tell.
        }
        writer.finish()
    }

    /// In milliseconds.
    private func timeout(_ query: QueryParameters) throws(APIError) -> UInt64 {
        let text: String = query["timeoutSeconds"] ?? "0"
        guard var seconds = Int64(text) else {
            throw .badRequest("strconv.ParseInt: parsing \"\(text)\": invalid syntax")
        }
        if seconds <= 0 {
            seconds = Self.defaultWatchSeconds + Int64.random(in: 0...Self.defaultWatchSeconds)
        }
        return UInt64(seconds).saturatingMultiply(1000)
    }

    /// From the cache, the bytes are shared among all clients that are starting a watch.
    private func initialState(
        _ selection: Selection, _ options: ResourceVersionOptions
    ) async throws(APIError) -> ([CachedObject], Int64) {
        var request = RangeRequest(selection.selector.range)
        if request.range.end != .single,
            let list: CachedList = try await cachedList(selection, options)
        {
            return (list.objects, list.revision)
        }
        request.isSerializable = options.version != nil
        let response: RangeResponse = try await firstRange(request, options, isPinned: false)
        let kind: ResourceKind = selection.selector.kind
        let objects: [CachedObject] = response.keyValues.map { CachedObject($0, kind: kind) }
        return (objects.filter(selection.selector.matches), response.revision)
    }

    private func follow(
        _ watch: CacheWatch, _ session: inout WatchSession, from start: Int64,
        until deadline: MonotonicTime, sendsBookmarks: Bool
    ) async throws {
        session.writer.onCancel { watch.cancel() }
        let timer: Task<Void, any Error> = Task {
            var now: MonotonicTime = .now()
            repeat {
                let left: UInt64 = max(now, deadline).milliseconds(since: now) + 1
                try await Task.sleep(for: .milliseconds(min(left, Self.bookmarkMilliseconds)))
                now = .now()
                watch.requestProgress()
            } while now < deadline
            // A store that does not report progress must not keep the watch open.
            try await Task.sleep(for: .seconds(2))
            watch.cancel()
        }
        // When a definition changes, the watch delivers what it has and the client reconnects.
        let isReplaced: Locked<Bool> = Locked(false)
        let replacement: Task<Void, any Error>? = session.kind.custom.map { custom in
            Task {
                await custom.waitUntilReplaced()
                try Task.checkCancellation()
                isReplaced.withLock { $0 = true }
                watch.requestProgress()
                try await Task.sleep(for: .seconds(2))
                watch.cancel()
            }
        }
        defer {
            replacement?.cancel()
            timer.cancel()
            watch.cancel()
        }
        repeat {
            let batch: CacheBatch
            do throws(StoreError) {
                batch = try await watch.next()
            } catch {
                if error.code == .cancelled { return }
                return try await session.sendError(
                    error.code == .compacted
                        ? .tooOld(asked: start, oldest: error.compactRevision) : APIError(error))
            }
            try await withTaskExecutorPreference(offLoop(if: batch.events.count > 64)) {
                for event in batch.events { try await session.send(event) }
            }
            if batch.events.isEmpty, sendsBookmarks {
                try await session.sendBookmark(max(start, batch.revision), endsInitial: false)
            }
            try await session.flush()
            if batch.events.isEmpty, isReplaced.withLock({ $0 }) { return }
        } while MonotonicTime.now() < deadline
    }
}
