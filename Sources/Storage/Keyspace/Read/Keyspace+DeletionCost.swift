import Basics
import LMDB

/// A deletion takes room until a compaction: each key gets a record and an entry in `history`, and
/// LMDB copies the pages that these change.
extension Keyspace {
    /// What a key takes beside its name, and how often its name is written, with half-empty pages.
    private static let deletedKeyBytes: Int64 = 260
    private static let deletedNameCopies: Int64 = 4
    private static let pageBytes: Int64 = 4096

    /// About how much a command makes the file grow by deleting ranges or the keys of a lease,
    /// whichever branch of it is taken. The count ends once it is above `limit`.
    public func deletionBytes(of command: Command, limit: Int64) -> Int64 {
        let (ranges, lease): ([KeyRange], Int64?) =
            switch command.unstamped {
            case .transaction(let request): (request.deletedRanges, nil)
            case .leaseRevoke(let id): ([], id)
            default: ([], nil)
            }
        guard !ranges.isEmpty || lease != nil else { return 0 }
        // Damage is noted by the read, and applying the command meets it too.
        let bytes: Int64?? = try? readers.read { view throws(KeyspaceError) in
            let perKey: Int64 = Self.deletedKeyBytes + min(Self.pageBytes, try view.historyPerKey())
            var sum: Int64 = 0
            func add(keyBytes: Int) -> Bool {
                sum += perKey + Self.deletedNameCopies * Int64(keyBytes)
                return sum <= limit
            }
            for range in ranges where sum <= limit {
                unsafe try view.scanCurrent(range) { key, _ in unsafe add(keyBytes: key.count) }
            }
            if let lease { try view.visitKeys(ofLease: lease) { add(keyBytes: $0.count) } }
            return sum
        }
        return bytes.flatMap { $0 } ?? 0
    }
}

extension StateView {
    /// The bytes of `history` in the file, for each key that exists there.
    fileprivate func historyPerKey() throws(KeyspaceError) -> Int64 {
        try lmdb { () throws(LMDBError) in
            let file = unsafe LayeredView(transaction.file)
            let keys: Int = unsafe try file.entries(of: tables.current)
            return keys == 0 ? 0 : unsafe try file.bytes(of: tables.history) / Int64(keys)
        }
    }
}

extension TransactionRequest {
    fileprivate var deletedRanges: [KeyRange] {
        (success + failure).flatMap { operation -> [KeyRange] in
            switch operation {
            case .deleteRange(let request) where request.range.end != .single: [request.range]
            case .transaction(let request): request.deletedRanges
            default: []
            }
        }
    }
}
