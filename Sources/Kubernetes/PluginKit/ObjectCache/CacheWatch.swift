import Basics
import Objects
public import Store

extension ObjectCache {
    /// Every change of the selected objects after `revision`.
    public func watch(_ selector: ObjectSelector, after revision: Int64) -> CacheWatch {
        watch(selector, after: revision, needsData: true)
    }

    /// Without `needsData`, an event's old object may omit its data. The new one never does.
    package func watch(_ selector: ObjectSelector, after revision: Int64, needsData: Bool)
        -> CacheWatch
    {
        CacheWatch(self, selector, after: revision, needsData: needsData)
    }
}

/// A watch that shares the cache's events while it keeps up, and otherwise reads the store's
/// history. A watch on one key always uses the store, which dispatches by key itself.
public final class CacheWatch: Sendable {
    private struct State: Sendable {
        var stream: (any WatchStream)?
        var wantsProgress: Bool = false
        var isCancelled: Bool = false
    }

    private let cache: ObjectCache
    private let feed: Feed
    private let selector: ObjectSelector
    private let range: KeyRange
    private let needsData: Bool
    private let inbox: Inbox
    private let state: Locked<State> = Locked(State())

    /// Revision -1 starts at the store's newest revision.
    init(_ cache: ObjectCache, _ selector: ObjectSelector, after revision: Int64, needsData: Bool) {
        self.cache = cache
        self.needsData = needsData
        self.selector = selector
        feed = cache.feed(selector.kind)
        range = selector.range
        // The store adds to a start revision, so leave room.
        let position: Int64 = min(revision, Int64.max / 2)
        inbox = Inbox(
            of: feed, wakeup: Wakeup(), bucket: selector.buckets.first, position: position)
        if revision < 0 { _ = storeStream() }
    }

    deinit {
        cancel()
    }

    /// Waits for events or a progress request. One call at a time; an error ends the watch.
    public func next() async throws(StoreError) -> CacheBatch {
        while true {
            let before: State = state.withLock { $0 }
            guard !before.isCancelled, !Task.isCancelled else { throw .cancelled }
            let newest: Int64 = before.wantsProgress ? cache.store.newestRevision ?? 0 : 0
            if newest > 0, isShared {
                try await feed.read(selector.kind, atLeast: newest, needsData: needsData) { _, _ in
                }
            }
            var batch: CacheBatch
            var answersProgress: Bool = before.wantsProgress
            if range.end != .single,
                let queued: CacheBatch = feed.withState({
                    $0.poll(watch: inbox, selector.kind, needsData: needsData)
                })
            {
                state.withLock { $0.stream.take() }?.cancel()
                batch = queued
                if batch.events.isEmpty, !answersProgress { await inbox.wakeup.wait() }
            } else {
                batch = try await readStore()
                answersProgress = state.withLock { $0.wantsProgress }
            }
            batch.events = batch.events.compactMap(select)
            if !batch.events.isEmpty { return batch }
            if answersProgress, batch.revision >= newest {
                state.withLock { $0.wantsProgress = false }
                return batch
            }
        }
    }

    /// Whether events currently come from the cache.
    public var isShared: Bool { feed.withState { _ in inbox.isAttached } }

    /// Makes `next` return an empty batch once there are no more events.
    public func requestProgress() {
        let stream: (any WatchStream)? = state.withLock { state in
            state.wantsProgress = true
            return state.stream
        }
        stream?.requestProgress()
        inbox.wakeup.signal()
    }

    /// Makes `next` throw `cancelled`.
    public func cancel() {
        let stream: (any WatchStream)? = state.withLock { state in
            state.isCancelled = true
            return state.stream
        }
        stream?.cancel()
        feed.withState { $0.kinds[selector.kind]?.detach(inbox, at: $0.revision) }
        inbox.wakeup.signal()
    }

    private func select(_ event: CacheEvent) -> CacheEvent? {
        var selected: CacheEvent = event
        if let old: CachedObject = event.old, !selector.matches(old) { selected.old = nil }
        if let new: CachedObject = event.new, !selector.matches(new) { selected.new = nil }
        return selected.old == nil && selected.new == nil ? nil : selected
    }

    private func storeStream() -> any WatchStream {
        if let open: any WatchStream = state.withLock({ $0.stream }) { return open }
        let position: Int64 = feed.withState { _ in inbox.position }
        let stream: any WatchStream = cache.store.watch(
            WatchRequest(range, startRevision: position + 1, wantsPrevious: true))
        let current: State = state.withLock { state in
            state.stream = stream
            return state
        }
        if current.isCancelled { stream.cancel() }
        return stream
    }

    private func readStore() async throws(StoreError) -> CacheBatch {
        let stream: any WatchStream = storeStream()
        if state.withLock({ $0.wantsProgress }) { stream.requestProgress() }
        let batch: WatchBatch = try await stream.next()
        let kind: ResourceKind = selector.kind
        var events: [CacheEvent] = []
        for event in batch.events {
            let current: KeyValue = event.keyValue
            let isCreation: Bool = current.createRevision == current.modRevision
            guard isCreation || event.previous != nil else {
                throw .compacted(at: current.modRevision)
            }
            events.append(
                CacheEvent(
                    kind: kind, key: current.key, revision: current.modRevision,
                    old: isCreation ? nil : event.previous.map { CachedObject($0, kind: kind) },
                    new: event.kind == .put ? CachedObject(current, kind: kind) : nil))
        }
        feed.withState { _ in inbox.position = max(inbox.position, batch.revision) }
        return CacheBatch(events: events, revision: batch.revision)
    }
}
