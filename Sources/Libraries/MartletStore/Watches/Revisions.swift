import Store

/// What one transaction has done to the watched keys.
public struct Revision: Sendable, Hashable {
    /// A key before and after the transaction.
    public struct Change: Sendable, Hashable {
        public let keyBytes: [UInt8]
        /// Nil if the key was created.
        public let previous: Entry?
        /// Nil if the key was deleted.
        public let current: Entry?

        /// The key as text. Bytes that are not UTF-8 are replaced.
        public var key: String { String(decoding: keyBytes, as: UTF8.self) }
    }

    public let number: Int64
    /// In the order of the transaction's writes. There is at least one.
    public let changes: [Change]
}

/// A watch that never shows a part of a transaction. See `Changes`.
public struct Revisions: AsyncSequence, Sendable {
    let changes: Changes

    public func makeAsyncIterator() -> Iterator {
        Iterator(position: WatchPosition(changes, wantsPrevious: true))
    }

    public struct Iterator: AsyncIteratorProtocol {
        let position: WatchPosition

        public func next() async throws(EmbeddedStoreError) -> Revision? {
            guard let events: [Event] = try await position.nextRevision() else { return nil }
            return Revision(
                number: events[0].keyValue.modRevision, changes: try events.map(Self.change))
        }

        private static func change(_ event: Event) throws(EmbeddedStoreError) -> Revision.Change {
            let isPut: Bool = event.kind == .put
            // Without its previous value, an update would pass for a creation.
            guard event.previous != nil || isPut && event.keyValue.version == 1 else {
                throw EmbeddedStoreError(
                    .compacted,
                    "the values before revision \(event.keyValue.modRevision) are compacted")
            }
            return Revision.Change(
                keyBytes: event.keyValue.key, previous: event.previous.map(Entry.init),
                current: isPut ? Entry(event.keyValue) : nil)
        }
    }
}
