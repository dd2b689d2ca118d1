import Basics
import Kinds
import Objects
import Rewinding
import Store

/// When keys were removed. A few keys are looked up one by one. For many, or on etcd, one scan of
/// the history serves all objects of an undo.
final class Removals {
    /// The revisions at which one object was created, last written and removed.
    typealias Life = (start: Int64, written: Int64, end: Int64)

    private static let namespacesMax: Int = 16

    private let past: Past
    private var scanned: [Bytes: [Life]] = [:]
    /// The scan has found all removals after this revision.
    private var floor: Int64
    private var lookedUp: [Bytes: (floor: Int64, lives: [Life])] = [:]

    init(_ past: Past) { (self.past, floor) = (past, past.newest) }

    /// Oldest first.
    func of(_ key: Bytes, after revision: Int64) async throws(APIError) -> [Life] {
        let lives: [Life]
        if let known = lookedUp[key], known.floor <= revision {
            lives = known.lives
        } else if prefersLookup(after: revision) {
            lives = try await read(.key(key), after: revision)[key] ?? []
            lookedUp[key] = (revision, lives)
        } else {
            try await scan(after: revision)
            lives = scanned[key] ?? []
        }
        return lives.filter { $0.end > revision }
    }

    /// The keys in these namespaces that were removed after the revision, in order. It may
    /// lack Events and Leases, and may include the keys of other namespaces.
    func keys(in namespaces: Set<String>, after revision: Int64) async throws(APIError) -> [Bytes] {
        let keys: Set<Bytes>
        if revision < floor, namespaces.count <= Self.namespacesMax,
            let changes: [KeyChange] = try await past.changes(
                in: namespaces.subtracting([""]), after: max(revision, past.oldest),
                through: past.newest)
        {
            keys = Set(changes.filter(\.isDeletion).map(\.key))
        } else {
            try await scan(after: revision)
            keys = Set(scanned.filter { $0.value.contains { $0.end > revision } }.keys)
        }
        return keys.sorted(by: isOrderedBefore)
    }

    private func prefersLookup(after revision: Int64) -> Bool {
        let cost = Int64(lookedUp.count + 1) * Past.revisionsPerDeletion
        return past.index != nil && revision < floor
            && cost <= past.newest - max(revision, past.oldest)
    }

    private func scan(after revision: Int64) async throws(APIError) {
        guard revision < floor else { return }
        // Doubling the reach bounds the number of scans, in whatever order the revisions come.
        let start: Int64 = max(0, min(revision, floor - (past.newest - floor)))
        scanned = try await read(.prefix(Bytes("/registry/".utf8)), after: start)
        floor = start
    }

    private func read(_ keys: KeyRange, after start: Int64) async throws(APIError)
        -> [Bytes: [Life]]
    {
        let events: KeyRange = ResourceKind.event.prefix()
        var found: [Bytes: [Life]] = [:]
        try await past.deletions(in: keys, after: start) { event in
            guard !events.contains(event.keyValue.key) else { return }
            found[event.keyValue.key, default: []].append(
                (
                    event.previous?.createRevision ?? 0, event.previous?.modRevision ?? 0,
                    event.keyValue.modRevision
                ))
        }
        return found
    }
}
