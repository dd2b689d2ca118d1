import Store

/// A watch. It holds a position instead of a buffer, so a slow reader costs no memory.
///
/// It ends when its task is cancelled, and throws if the store closes or compacts unread changes.
public struct Changes: AsyncSequence, Sendable {
    public enum Element: Sendable, Hashable {
        case put(Entry)
        case delete(key: String, revision: Int64)
    }

    let backend: any StoreBackend
    let range: KeyRange
    let start: WatchStart

    /// The same changes, with deleted keys as bytes.
    public var binary: BinaryChanges { BinaryChanges(changes: self) }

    /// The same changes, a whole transaction at a time and with the previous values.
    public var revisions: Revisions { Revisions(changes: self) }

    public func makeAsyncIterator() -> Iterator { Iterator(position: WatchPosition(self)) }

    public struct Iterator: AsyncIteratorProtocol {
        let position: WatchPosition

        public func next() async throws(EmbeddedStoreError) -> Element? {
            guard let event = try await position.nextEvent() else { return nil }
            let entry = Entry(event.keyValue)
            return event.kind == .put
                ? .put(entry) : .delete(key: entry.key, revision: entry.revision)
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

    public func makeAsyncIterator() -> Iterator { Iterator(position: WatchPosition(changes)) }

    public struct Iterator: AsyncIteratorProtocol {
        let position: WatchPosition

        public func next() async throws(EmbeddedStoreError) -> Element? {
            guard let event = try await position.nextEvent() else { return nil }
            let entry = Entry(event.keyValue)
            return event.kind == .put
                ? .put(entry) : .delete(key: entry.keyBytes, revision: entry.revision)
        }
    }
}

extension KeyValueStore {
    /// The changes after a revision. By default they begin now, so they include every write that
    /// is made through this store after the call.
    public func watch(
        _ keys: Keys, after revision: Int64? = nil
    ) throws(EmbeddedStoreError) -> Changes {
        let backend: any StoreBackend = handle.backend
        guard let revision else {
            return Changes(backend: backend, range: keys.range, start: try backend.watchStart())
        }
        _ = try backend.store()
        guard (0..<Int64.max).contains(revision) else {
            throw EmbeddedStoreError(.invalidArgument, "\(revision) is not a revision")
        }
        return Changes(backend: backend, range: keys.range, start: .known(revision))
    }
}
