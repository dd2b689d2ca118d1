import Store

/// The state of some keys, and then their changes. It is all that a cache of those keys needs.
///
/// It waits while the store is unavailable. If the store has compacted changes that were not read
/// yet, or was restored, it begins again with a new list.
public struct ListAndWatch: AsyncSequence, Sendable {
    public enum Element: Sendable, Hashable {
        /// All keys at a revision, in ascending order. They replace all that came before.
        case list([Entry], revision: Int64)
        case changes(Revision)
    }

    let store: StoreHandle
    let keys: Keys

    public func makeAsyncIterator() -> Iterator { Iterator(self) }

    public final class Iterator: AsyncIteratorProtocol {
        private let source: ListAndWatch
        /// Nil while a list is due.
        private var revisions: Revisions.Iterator?

        fileprivate init(_ source: ListAndWatch) { self.source = source }

        public func next() async throws(EmbeddedStoreError) -> Element? {
            while !Task.isCancelled {
                do throws(EmbeddedStoreError) {
                    guard let revisions else { return try await list() }
                    return try await revisions.next().map { .changes($0) }
                } catch {
                    guard [.compacted, .unavailable].contains(error.code) else { throw error }
                    revisions = nil
                    await pauseBeforeRetry()
                }
            }
            return nil
        }

        private func list() async throws(EmbeddedStoreError) -> Element {
            var (entries, revision): ([Entry], Int64) = ([], 0)
            var pages = RangePages(RangeRequest(source.keys.range))
            while let request: RangeRequest = pages.request {
                let page: RangeResponse = try await source.store.read(request)
                if revision == 0 { revision = page.revision }
                entries += page.keyValues.map(Entry.init)
                pages.advance(past: page)
            }
            revisions = try source.store.watch(source.keys, after: revision).revisions
                .makeAsyncIterator()
            return .list(entries, revision: revision)
        }
    }
}

extension KeyValueStore {
    /// Lists the keys and then follows them, also across a compaction.
    public func listAndWatch(_ keys: Keys) -> ListAndWatch {
        ListAndWatch(store: handle, keys: keys)
    }
}
