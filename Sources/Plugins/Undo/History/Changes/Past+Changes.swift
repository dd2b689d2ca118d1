import Basics
import Journal
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

/// Where in the history something was written.
extension Past {
    /// A scan for deletions passes about so many revisions in the time of one key's lookup.
    static let revisionsPerDeletion: Int64 = 64

    /// Visits the retained deletions of all objects, or at least those in these ranges. Those of
    /// one key come oldest first.
    func deletions(around ranges: [KeyRange]?, _ visit: (Event) async throws(APIError) -> Void)
        async throws(APIError)
    {
        var searched: [KeyRange] = [.prefix(Bytes("/registry/".utf8))]
        if let ranges,
            let all = try await index?.changes(in: ranges, after: oldest, through: newest)
        {
            let keys: Set<Bytes> = Set(all.filter(\.isDeletion).map(\.key))
            if keys.count <= (newest - oldest) / Self.revisionsPerDeletion {
                searched = keys.map(KeyRange.key)
            }
        }
        for keys in searched { try await deletions(in: keys, after: 0, visit) }
    }

    /// The journal's values between two revisions, oldest first. Heartbeats, which are most of a
    /// large cluster's history, have none.
    func journal(after low: Int64, through high: Int64) async throws(APIError) -> [KeyValue] {
        do throws(StoreError) {
            if isLocal,
                let few = try await store.rareVersions(
                    of: JournalEntry.key, after: low, through: high)
            {
                return few
            }
        } catch {
            guard error.code == .compacted else { throw APIError(error) }
        }
        let last: Int64 = try await value(JournalEntry.key, at: high)?.modRevision ?? 0
        var values: [KeyValue] = []
        let reader = EventReader(self, .key(JournalEntry.key), after: low, wantsPrevious: false)
        while let event: Event = try await reader.next(through: last) {
            values.append(event.keyValue)
        }
        return values
    }

    /// The same, but only the values whose commits may hold one of these ascending revisions.
    func journal(after low: Int64, through high: Int64, around wanted: [Int64])
        async throws(APIError) -> [KeyValue]
    {
        var values: [KeyValue] = []
        // The commit at `high` may reach beyond it.
        var revision: Int64 = high
        while revision > low {
            if let found: KeyValue = try await value(JournalEntry.key, at: revision),
                found.modRevision <= revision
            {
                if found.modRevision > low { values.append(found) }
                revision = found.modRevision
            }
            revision = wanted[..<wanted.count(below: revision)].last ?? low
        }
        return values.reversed()
    }

    /// The changes of these namespaces, of their objects and of further keys, oldest first and
    /// without Events and Leases. It may include others. Nil if only a scan can find them.
    func changes(
        in namespaces: Set<String>, and others: [KeyRange] = [], after low: Int64,
        through high: Int64
    ) async throws(APIError) -> [KeyChange]? {
        let definitions: KeyRange = ResourceKind.customResourceDefinition.prefix()
        guard let index,
            let edits = try await index.changes(in: [definitions], after: low, through: newest)
        else { return nil }
        let served: Set<ResourceKind> = Set(Kinds.all.filter(\.isStored).map(\.storageKind))
        var ranges: [KeyRange] = others
        for namespace in namespaces {
            ranges.append(.key(ResourceKind.namespace.key(namespace: "", name: namespace)))
            for kind in served where kind.isNamespaced && kind != .event && kind != .lease {
                ranges.append(kind.prefix(namespace: namespace))
            }
        }
        // A definition may be gone, or may have had another scope.
        let known: Set<String> = Set(served.map(\.qualifiedPlural))
        func name(_ key: Bytes) -> String? { ObjectName(key: key)?.name }
        var unsure: Set<String> = Set(edits.filter(\.isDeletion).compactMap { name($0.key) })
        let present: [KeyValue] = try await keys(in: definitions, at: newest)
        unsure.formUnion(present.compactMap { name($0.key) }.filter { !known.contains($0) })
        ranges += unsure.map { .prefix(Bytes(Self.folder(ofDefinition: $0).utf8)) }
        return try await index.changes(in: ranges, after: low, through: high)
    }
}
