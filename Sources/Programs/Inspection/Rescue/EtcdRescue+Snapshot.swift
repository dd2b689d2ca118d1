import Basics
import Bolt
import Documents
import EtcdAPI
import Keyspace

/// Writes what was rescued as a snapshot of etcd.
extension EtcdRescue {
    private static let bucketNames: [String] = [
        "alarm", "auth", "authRoles", "authUsers", "cluster", "key", "lease", "members",
        "members_removed", "meta",
    ]

    /// A history with holes would give watches and old reads wrong answers, so it is compacted.
    var keepsHistory: Bool {
        history.losses.isEmpty && !history.hasNewRevisions && history.isConsistent
            && !history.hasChangedRecords
    }

    /// `path` must not exist. Returns how many changes it has.
    ///
    /// - Parameter omitted: keys to leave out, along with the whole history.
    @discardableResult
    func writeSnapshot(to path: String, keepsAlarms: Bool, without omitted: Set<Bytes> = []) throws
        -> Int
    {
        var (root, records): (EtcdRoot, [EtcdRecord]) = (root, history.records)
        if root["meta", "consistent_index"] == nil {
            root["meta", "consistent_index"] = [0, 0, 0, 0, 0, 0, 0, 1]
            root["meta", "term"] = [0, 0, 0, 0, 0, 0, 0, 1]
            root["meta", "storageVersion"] = Bytes("3.6.0".utf8)
        }
        var compacted: Int64 = history.evidence.compactRevision
        if !keepsHistory || !omitted.isEmpty {
            records = state().filter { !omitted.contains($0.key) }
                .sorted { $0.position < $1.position }
            compacted = history.revision
        }
        if compacted > root.compactRevision || !keepsHistory {
            for name in ["finishedCompactRev", "scheduledCompactRev"] {
                root["meta", name] = EtcdPosition(revision: compacted).bytes
            }
        }
        if !keepsAlarms { root.buckets["alarm"] = nil }
        let writer = try BoltWriter(path)
        let names: [String] = Set(Self.bucketNames).union(root.buckets.keys)
            .sorted { isOrderedBefore(Bytes($0.utf8), Bytes($1.utf8)) }
        for name in names {
            try writer.begin(bucket: Bytes(name.utf8))
            if name == "key" { try write(records, to: writer) }
            let pairs: [Bytes: Bytes] = root.buckets[name] ?? [:]
            for (key, value) in pairs.sorted(by: { isOrderedBefore($0.key, $1.key) }) {
                try writer.add(key, value)
            }
        }
        try writer.finish()
        try EtcdDatabase.appendHash(path)
        return records.count
    }

    private func write(_ records: [EtcdRecord], to writer: BoltWriter) throws {
        let leases: Set<Int64> = root.leases
        for record in records {
            var found: KeyValue = try keyValue(record)
            if !leases.contains(found.lease) { found.lease = 0 }
            if record.isDelete { found.modRevision = 0 }
            let suffix: Bytes = record.isDelete ? [UInt8(ascii: "t")] : []
            try writer.add(record.position.bytes + suffix, found.protobufBytes)
        }
    }
}
