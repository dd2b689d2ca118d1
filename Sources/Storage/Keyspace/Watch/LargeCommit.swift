import Basics

/// What one commit has for a watcher, if that is too much to hold: it is read in pages.
///
/// Nothing is held between two pages. A compaction that overtakes the reader makes the next page
/// fail, and one to the commit's own revision takes the previous values out of the events.
public struct LargeCommit: Sendable {
    public typealias Answer = @Sendable (Result<Page, StoreError>) -> Void

    /// Where a page begins.
    public struct Mark: Sendable {
        let position: RecordPosition
    }

    public struct Page: Sendable {
        /// At least one.
        public var events: [Event]
        /// Nil after the last page.
        public var next: Mark?
    }

    /// A page that waits for the thread that reads history.
    struct Read: Sendable {
        let commit: LargeCommit
        let mark: Mark
        let bytesMax: Int
        let done: Answer
    }

    public let start: Mark
    /// The revision at which the commit ends.
    public let revision: Int64
    let watch: KeyspaceWatch

    /// Answers with about `bytesMax` bytes of events, on any thread. A page may be read again.
    public func page(at mark: Mark, bytesMax: Int, _ done: @escaping Answer) {
        watch.hub.enqueue(Read(commit: self, mark: mark, bytesMax: bytesMax, done: done))
    }
}

extension StateView {
    func page(_ read: LargeCommit.Read) throws(KeyspaceError) -> Result<
        LargeCommit.Page, StoreError
    > {
        guard read.mark.position.revision >= state.compactRevision else {
            return .failure(.compacted(at: state.compactRevision))
        }
        let watch: KeyspaceWatch = read.commit.watch
        var page = LargeCommit.Page(events: [], next: nil)
        var bytes: Int = 0
        var walk = try RecordWalk(self, from: read.mark.position)
        while let step = unsafe try walk.next() {
            let record: Record = unsafe step.record
            guard record.position.revision <= read.commit.revision else { break }
            guard watch.wants(record) else { continue }
            guard page.events.isEmpty || bytes < read.bytesMax else {
                page.next = LargeCommit.Mark(position: record.position)
                break
            }
            let event: Event = unsafe try event(step, withPrevious: watch.request.wantsPrevious)
            bytes += event.bytes
            page.events.append(event)
        }
        return .success(page)
    }
}
