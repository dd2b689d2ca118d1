import Basics
import Kinds
import Objects
import Store

/// When keys were removed. One scan of the history serves all objects of an undo.
final class Removals {
    /// The revisions at which one object was created, last written and removed.
    typealias Life = (start: Int64, written: Int64, end: Int64)

    private let past: Past
    private var lives: [Bytes: [Life]] = [:]
    /// All removals after this revision are known.
    private var floor: Int64

    init(_ past: Past) { (self.past, floor) = (past, past.newest) }

    /// By key, oldest first, and without Events. It may include earlier ones.
    func all(after revision: Int64) async throws(APIError) -> [Bytes: [Life]] {
        guard revision < floor else { return lives }
        // Doubling the reach bounds the number of scans, in whatever order the revisions come.
        let start: Int64 = max(0, min(revision, floor - (past.newest - floor)))
        let events: KeyRange = ResourceKind.event.prefix()
        var found: [Bytes: [Life]] = [:]
        try await past.deletions(in: .prefix(Bytes("/registry/".utf8)), after: start) { event in
            guard !events.contains(event.keyValue.key) else { return }
            found[event.keyValue.key, default: []].append(
                (
                    event.previous?.createRevision ?? 0, event.previous?.modRevision ?? 0,
                    event.keyValue.modRevision
                ))
        }
        (lives, floor) = (found, start)
        return lives
    }

    /// Oldest first.
    func of(_ key: Bytes, after revision: Int64) async throws(APIError) -> [Life] {
        try await all(after: revision)[key]?.filter { $0.end > revision } ?? []
    }
}
