/// Follows the positions of changes, and tells where one is missing. Above the compact revision
/// revisions come one after another, and so do the changes of each: nothing else was ever written.
struct Succession {
    private let compactRevision: Int64
    private(set) var last: RecordPosition

    /// - Parameter revision: the positions that come are behind it.
    init(after revision: Int64 = 0, compactRevision: Int64) {
        self.compactRevision = compactRevision
        // A new store is at revision 1.
        last = RecordPosition(revision: max(revision, compactRevision, 1), sub: 0)
    }

    /// - Parameter start: the first position that comes, or a revision's beginning.
    init(from start: RecordPosition, compactRevision: Int64) {
        self.init(after: start.revision - 1, compactRevision: compactRevision)
        guard start.sub > 0, start.revision > compactRevision else { return }
        last = RecordPosition(revision: start.revision, sub: start.sub - 1)
    }

    /// False if there has to be something between the last position and this one.
    mutating func take(_ next: RecordPosition) -> Bool {
        // Of what is compacted some changes are gone.
        guard next.revision > compactRevision else { return true }
        defer { last = next }
        return next.revision == last.revision
            ? next.sub == last.sub &+ 1 : next.revision == last.revision &+ 1 && next.sub == 0
    }
}
