public import Store

extension ObjectCache {
    /// A store watch that shows only the selected objects. One that leaves the selection is
    /// reported as deleted.
    public func storeWatch(_ request: WatchRequest, _ selector: ObjectSelector) -> any WatchStream {
        let start: Int64? =
            request.startRevision > 0 ? request.startRevision - 1 : store.newestRevision
        return SelectedWatchStream(watch(selector, after: start ?? -1), request)
    }
}

private final class SelectedWatchStream: WatchStream {
    private let watch: CacheWatch
    private let request: WatchRequest

    init(_ watch: CacheWatch, _ request: WatchRequest) {
        self.watch = watch
        self.request = request
    }

    deinit {
        watch.cancel()
    }

    /// The cache's own limit bounds a batch.
    func next(bytesMax: Int, _ done: @escaping @Sendable (Result<WatchBatch, StoreError>) -> Void) {
        // Thousands of nodes must not wait in the same queue as the cache and users.
        Task(priority: .utility) { [watch, request] in
            do throws(StoreError) {
                let batch: CacheBatch = try await watch.next()
                let events: [Event] = batch.events.compactMap { $0.event(for: request) }
                done(.success(WatchBatch(events: events, revision: batch.revision)))
            } catch {
                done(.failure(error))
            }
        }
    }

    func requestProgress() { watch.requestProgress() }

    func cancel() { watch.cancel() }
}

extension CacheEvent {
    fileprivate func event(for request: WatchRequest) -> Event? {
        let isExcluded: Bool = new == nil ? request.excludesDeletes : request.excludesPuts
        guard !isExcluded, request.range.contains(key) else { return nil }
        let previous: KeyValue? = request.wantsPrevious ? old?.keyValue : nil
        if let new { return Event(kind: .put, keyValue: new.keyValue, previous: previous) }
        let gone = KeyValue(
            key: key, value: [], createRevision: 0, modRevision: revision, version: 0)
        return Event(kind: .delete, keyValue: gone, previous: previous)
    }
}
