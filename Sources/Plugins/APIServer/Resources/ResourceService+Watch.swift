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
        var initial = try ListCursor(self, context, isWatch: true)
        let selection: Selection = initial.selection
        let deadline: MonotonicTime = .now().advanced(milliseconds: try timeout(query))
        let sendsBookmarks: Bool = query.flag("allowWatchBookmarks")
        let isStreamingList: Bool = query.flag("sendInitialEvents")
        var start: Int64 = initial.options.version ?? 0
        if isStreamingList || (start == 0 && !query.has("sendInitialEvents")) {
            start = try await selectInitialState(&initial)
        } else if start == 0 {
            start = try await range(RangeRequest(.key(selection.range.start))).revision
        }
        metrics.watchStarted()
        defer { metrics.watchEnded() }
        guard let output: any WatchOutput = try await context.startWatch(on: writer) else { return }
        var session = WatchSession(
            service: self, selection: selection, representer: initial.representer, output: output,
            backlog: context.backlog)
        do {
            try await offLoop(if: initial.isLong) {
                try await session.sendInitial(&initial)
                try await session.flush()
            }
            if isStreamingList { try await session.sendBookmark(start, endsInitial: true) }
            try await session.flush()
            let changes: CacheWatch = cache.watch(
                selection.selector, after: start, needsData: false)
            // A watch that waits for the store does not notice that its task is cancelled.
            try await withTaskCancellationHandler {
                try await follow(
                    changes, &session, from: start, hiding: context.lastHiddenRevision,
                    until: deadline, sendsBookmarks: sendsBookmarks)
            } onCancel: {
                changes.cancel()
            }
        } catch {
            // The client is gone; there is nobody to tell.
        }
        await output.end()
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

    /// Returns its revision. The cache's objects are shared by all clients that start a watch.
    private func selectInitialState(_ cursor: inout ListCursor) async throws(APIError) -> Int64 {
        guard cursor.selection.selector.range.end != .single,
            let list: CachedList = try await cachedList(cursor.selection, cursor.options)
        else { return try await collect(&cursor, limit: 0, token: nil).revision }
        (cursor.cached, cursor.cachedAt) = (list.objects[...], list.revision)
        return list.revision
    }

    private func follow(
        _ watch: CacheWatch, _ session: inout WatchSession, from start: Int64,
        hiding hidden: Int64, until deadline: MonotonicTime, sendsBookmarks: Bool
    ) async throws {
        session.output.onCancel { watch.cancel() }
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
            if let first: CacheEvent = batch.events.first, first.revision <= hidden {
                return try await session.sendError(.tooOld(asked: start, oldest: hidden))
            }
            let bytes: Int = batch.events.reduce(0) { $0 + (($1.new ?? $1.old)?.valueBytes ?? 0) }
            try await offLoop(if: bytes > 256 << 10) {
                for event in batch.events { try await session.send(event) }
                try await session.flush()
            }
            if batch.events.isEmpty, sendsBookmarks {
                try await session.sendBookmark(max(start, batch.revision), endsInitial: false)
            }
            try await session.flush()
            if batch.events.isEmpty, isReplaced.withLock({ $0 }) { return }
        } while MonotonicTime.now() < deadline
    }
}
