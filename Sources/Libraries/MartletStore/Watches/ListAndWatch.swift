import Basics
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
    /// They may overlap. One watch covers all that lies between them, so that their changes come in
    /// the order of the revisions.
    let ranges: [KeyRange]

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
                    guard let revision: Revision = try await revisions.next() else { break }
                    let own: [Revision.Change] = revision.changes.filter { change in
                        source.ranges.contains { $0.contains(change.keyBytes) }
                    }
                    if !own.isEmpty {
                        return .changes(Revision(number: revision.number, changes: own))
                    }
                } catch {
                    guard [.compacted, .unavailable].contains(error.code) else { throw error }
                    revisions = nil
                    await source.store.backend.pauseBeforeRetry()
                }
            }
            return nil
        }

        private func list() async throws(EmbeddedStoreError) -> Element {
            var (found, revision): ([KeyValue], Int64) = ([], 0)
            var span: KeyRange?
            for var range in source.ranges.sorted(by: { isOrderedBefore($0.start, $1.start) }) {
                if let covered: KeyRange = span {
                    guard let bound: Bytes = covered.bound else { break }
                    guard range.bound.map({ isOrderedBefore(bound, $0) }) ?? true else { continue }
                    if isOrderedBefore(range.start, bound) { range.start = bound }
                    span?.end = range.bound.map { .before($0) } ?? .unbounded
                } else {
                    span = range
                }
                var pages = RangePages(RangeRequest(range, revision: revision))
                while let request: RangeRequest = pages.request {
                    let page: RangeResponse = try await source.store.read(request)
                    if revision == 0 { revision = page.revision }
                    found += page.keyValues
                    pages.advance(past: page)
                }
            }
            guard let span else { throw EmbeddedStoreError(.invalidArgument, "no key is watched") }
            revisions = try source.store.watch(Keys(span), after: revision).revisions
                .makeAsyncIterator()
            return .list(found.map(Entry.init), revision: revision)
        }
    }
}

extension KeyValueStore {
    /// Lists the keys and then follows them, also across a compaction.
    public func listAndWatch(_ keys: Keys) -> ListAndWatch {
        ListAndWatch(store: handle, ranges: [keys.range])
    }
}
