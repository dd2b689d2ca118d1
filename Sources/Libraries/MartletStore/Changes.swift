import LocalStore
import Store

/// A watch. It holds a position instead of a buffer, so a slow reader costs no memory.
///
/// It ends when its task is cancelled, and throws if the store closes or compacts unread changes.
public struct Changes: AsyncSequence, Sendable {
    public enum Element: Sendable, Hashable {
        case put(Entry)
        case delete(key: String, revision: Int64)
    }

    let store: EmbeddedStore
    let request: WatchRequest

    /// The same changes, with deleted keys as bytes.
    public var binary: BinaryChanges { BinaryChanges(changes: self) }

    public func makeAsyncIterator() -> Iterator { Iterator(self) }

    public final class Iterator: AsyncIteratorProtocol {
        private let store: EmbeddedStore
        private var request: WatchRequest
        private var stream: (any WatchStream)?
        private var pending: ArraySlice<Event> = []

        fileprivate init(_ changes: Changes) {
            store = changes.store
            request = changes.request
        }

        deinit { stream?.cancel() }

        public func next() async throws(EmbeddedStoreError) -> Element? {
            guard let event = try await nextEvent() else { return nil }
            let entry = Entry(event.keyValue)
            return event.kind == .put
                ? .put(entry) : .delete(key: entry.key, revision: entry.revision)
        }

        fileprivate func nextEvent() async throws(EmbeddedStoreError) -> Event? {
            while pending.isEmpty, !Task.isCancelled { try await fill() }
            return pending.popFirst()
        }

        private func fill() async throws(EmbeddedStoreError) {
            if stream == nil { stream = try store.current().store.watch(request) }
            guard let stream else { return }
            do {
                let batch: WatchBatch = try await withTaskCancellationHandler {
                    try await stream.next()
                } onCancel: {
                    stream.cancel()
                }
                pending = batch.events[...]
                request.startRevision = Swift.max(request.startRevision, batch.revision + 1)
            } catch {
                self.stream = nil
                _ = try store.current()
                // A lagging replica ends its watchers when it installs the leader's snapshot.
                let failure = EmbeddedStoreError(error)
                guard failure.code == .unavailable || Task.isCancelled else { throw failure }
                try? await Task.sleep(for: .milliseconds(50))
            }
        }
    }
}

/// A watch of keys that need not be UTF-8. See `Changes`.
public struct BinaryChanges: AsyncSequence, Sendable {
    public enum Element: Sendable, Hashable {
        case put(Entry)
        case delete(key: [UInt8], revision: Int64)
    }

    let changes: Changes

    public func makeAsyncIterator() -> Iterator { Iterator(events: changes.makeAsyncIterator()) }

    public struct Iterator: AsyncIteratorProtocol {
        let events: Changes.Iterator

        public func next() async throws(EmbeddedStoreError) -> Element? {
            guard let event = try await events.nextEvent() else { return nil }
            let entry = Entry(event.keyValue)
            return event.kind == .put
                ? .put(entry) : .delete(key: entry.keyBytes, revision: entry.revision)
        }
    }
}
