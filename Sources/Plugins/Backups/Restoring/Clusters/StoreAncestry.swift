package import Basics
import Keyspace
import Store

/// Tells a store that was rolled back from a clock that was wrong.
///
/// Both leave a backup with a later date and a lower revision than another. After a wrong clock,
/// the higher backup continues the lower one. After a rollback, as with a snapshot of a virtual
/// machine, the two have used the same revisions for different writes.
package struct StoreAncestry {
    private struct Version {
        let revision: Int64
        /// Nil for a deletion.
        let checksum: UInt32?
    }

    /// That of the lower backup. Only changes up to it can be compared.
    private let limit: Int64
    private var versions: [Bytes: Version] = [:]
    /// The keys that have changed after the limit.
    private var later: Set<Bytes> = []

    package init(upTo limit: Int64) { self.limit = limit }

    /// Reads a snapshot file. Blocks.
    init(snapshot: String, upTo limit: Int64) throws {
        self.init(upTo: limit)
        let history = try SnapshotHistory(snapshot)
        while case .change(let change)? = try history.next() {
            let found: KeyValue = change.keyValue
            add(found.key, change.isDelete ? nil : found.value, at: found.modRevision)
        }
    }

    /// Takes a store's changes in the order of their revisions. A deletion has no value.
    package mutating func add(_ key: Bytes, _ value: Bytes?, at revision: Int64) {
        if revision <= limit {
            versions[key] = Version(
                revision: revision, checksum: value.map { CRC32C.checksum($0, continuing: 0) })
        } else if versions[key] != nil {
            later.insert(key)
        }
    }

    /// True only if this store has a write that `lower` would have to know, and does not.
    /// Compaction may have dropped old versions from either, so a missing one proves nothing.
    package func contradicts(_ lower: StoreAncestry) -> Bool {
        versions.contains { key, own in
            let isCurrent: Bool = own.checksum != nil && !later.contains(key)
            guard let theirs = lower.versions[key] else { return isCurrent }
            guard theirs.revision == own.revision else {
                return theirs.revision < own.revision || isCurrent
            }
            return theirs.checksum != own.checksum
        }
    }
}
