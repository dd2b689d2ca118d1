import Basics
import LMDB

extension Keyspace {
    /// About how much a command makes the file grow by what it does not carry, whichever branch of
    /// it is taken: the deletions of ranges or of a lease's keys, and values that it keeps. The
    /// count ends once it is above `limit`.
    public func growthBytes(of command: Command, limit: Int64) -> Int64 {
        let (operations, lease): ([Operation], Int64?) =
            switch command.unstamped {
            case .transaction(let request): (request.openEndedOperations, nil)
            case .leaseRevoke(let id): ([], id)
            default: ([], nil)
            }
        guard !operations.isEmpty || lease != nil else { return 0 }
        // Damage is noted by the read, and applying the command meets it too.
        let bytes: Int64?? = try? readers.read { view throws(KeyspaceError) in
            let cost = try DeletionCost(view)
            var sum: Int64 = 0
            func add(keyBytes: Int, valueBytes: Int64 = 0) -> Bool {
                sum += cost.bytes(keyBytes: Int64(keyBytes)) + valueBytes + valueBytes / 8
                return sum <= limit
            }
            for operation in operations where sum <= limit {
                if case .deleteRange(let request) = operation {
                    unsafe try view.scanUnordered(request.range) { key, _ in
                        unsafe add(keyBytes: key.count)
                    }
                } else if case .put(let put) = operation, let entry = try view.indexed(put.key) {
                    _ = add(keyBytes: put.key.count, valueBytes: Int64(entry.valueBytes))
                }
            }
            if let lease { try view.visitKeys(ofLease: lease) { add(keyBytes: $0.count) } }
            return sum
        }
        return bytes.flatMap { $0 } ?? 0
    }

    /// The room that it takes to delete all keys, at once or in parts, without a compaction in
    /// between. It follows from the sizes of the tables, so no key is read.
    public func deletionReserve() -> UInt64 {
        let cost: DeletionCost?? = try? readers.read { view throws(KeyspaceError) in
            try DeletionCost(view)
        }
        // Each part makes `history` larger, and with it the estimate for the next one.
        return UInt64(clamping: cost??.ofAllKeys ?? 0) / 4 * 5
    }
}

/// A deletion takes room until a compaction: each key gets a record and an entry in `history`, and
/// LMDB copies the pages that these change.
private struct DeletionCost {
    /// What a key takes beside its name, and how often its name is written, with half-empty pages.
    private static let deletedKeyBytes: Int64 = 260
    private static let nameCopies: Int64 = 4
    /// Only the record has the rest of a long key.
    private static let restCopies: Int64 = 2
    private static let pageBytes: Int64 = 4096
    /// The leaves and inner pages of three indexes that one long key may make LMDB copy.
    private static let pagesPerLongKey: Int64 = 9
    /// What an entry of `current` takes beside its name.
    private static let entryBytes = Int64(IndexEntry.bytes + 10)

    private let perKey: Int64
    /// Each page of a deletion of long keys may copy all of the indexes.
    private let perLongKey: Int64
    /// No less than the sum of `bytes` over all keys.
    let ofAllKeys: Int64

    init(_ view: StateView) throws(KeyspaceError) {
        func bytes(_ table: Database) throws(KeyspaceError) -> Int64 {
            try lmdb { () throws(LMDBError) in unsafe try view.transaction.bytes(of: table) }
        }
        let tables: Tables = view.tables
        let (filedKeys, filedBytes): (Int, Int64) = try lmdb { () throws(LMDBError) in
            let file = unsafe LayeredView(view.transaction.file)
            return unsafe try (file.entries(of: tables.current), file.bytes(of: tables.current))
        }
        let (current, history): (Int64, Int64) = try (bytes(tables.current), bytes(tables.history))
        // Counting the buffer's keys would take a search for each.
        let keys = Int64(filedKeys) + max(0, current - filedBytes) / Self.entryBytes
        let indexes: Int64 = try current + history + bytes(tables.leaseKeys)
        perKey = Self.deletedKeyBytes + min(Self.pageBytes, history / max(1, keys))
        perLongKey = min(
            Self.pagesPerLongKey * Self.pageBytes, indexes / Int64(view.longKeysPerPass))
        let names: Int64 = max(0, current - Int64(filedKeys) * Self.entryBytes)
        let longBytes: Int64 = try bytes(tables.longKeys)
        let longKeys: Int64 = min(keys, min(names, longBytes) / Int64(KeyName.shortBytesMax))
        ofAllKeys =
            keys * perKey + Self.nameCopies * names + longKeys * perLongKey
            + Self.restCopies * min(longBytes, longKeys * Int64(Limits.keyBytesMax))
    }

    func bytes(keyBytes: Int64) -> Int64 {
        let name: Int64 = min(keyBytes, Int64(KeyName.shortBytesMax))
        return perKey + Self.nameCopies * name
            + (keyBytes > name ? perLongKey + Self.restCopies * (keyBytes - name) : 0)
    }
}

extension TransactionRequest {
    /// The deletions of ranges and the puts that keep a value, in all branches.
    fileprivate var openEndedOperations: [Operation] {
        (success + failure).flatMap { operation -> [Operation] in
            switch operation {
            case .deleteRange(let request) where request.range.end != .single: [operation]
            case .put(let put) where put.ignoresValue: [operation]
            case .transaction(let request): request.openEndedOperations
            default: []
            }
        }
    }
}
