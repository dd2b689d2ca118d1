import Store

/// One reader's place in a watch. It opens the store's stream when it is first read, and again
/// whenever that breaks.
final class WatchPosition {
    private let backend: any StoreBackend
    private let start: WatchStart
    private var request: WatchRequest
    private var stream: (any WatchStream)?
    private var pending: ArraySlice<Event> = []

    init(_ changes: Changes, wantsPrevious: Bool = false) {
        (backend, start) = (changes.backend, changes.start)
        request = WatchRequest(changes.range, wantsPrevious: wantsPrevious)
    }

    deinit { stream?.cancel() }

    /// Nil once the task is cancelled.
    func nextEvent() async throws(EmbeddedStoreError) -> Event? {
        while pending.isEmpty, !Task.isCancelled { try await fill() }
        return pending.popFirst()
    }

    /// All events of the next revision, which the store never splits between batches.
    func nextRevision() async throws(EmbeddedStoreError) -> [Event]? {
        guard let first: Event = try await nextEvent() else { return nil }
        let others = pending.prefix { $0.keyValue.modRevision == first.keyValue.modRevision }
        pending = pending.dropFirst(others.count)
        return [first] + others
    }

    private func fill() async throws(EmbeddedStoreError) {
        if request.startRevision == 0 {
            do { request.startRevision = try await start.revision + 1 } catch {
                throw backend.explained(error)
            }
        }
        if stream == nil { stream = try backend.store().watch(request) }
        guard let stream else { return }
        do {
            let batch: WatchBatch = try await withTaskCancellationHandler {
                try await stream.next()
            } onCancel: {
                stream.cancel()
            }
            pending = batch.events[...]
            request.startRevision = max(request.startRevision, batch.revision + 1)
        } catch {
            self.stream = nil
            _ = try backend.store()
            // A replica ends its watches when it loses its quorum or installs a snapshot.
            let failure = EmbeddedStoreError(error)
            guard failure.code == .unavailable || Task.isCancelled else { throw failure }
            await backend.pauseBeforeRetry()
        }
    }
}
