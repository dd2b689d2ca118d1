import Basics
import Bolt
public import Keyspace
public import ReplicaCore

/// Reads parts of a database without importing it. The file's hash is not checked.
extension EtcdDatabase {
    /// Visits the changes of a range up to `revision`, or all for 0, oldest first. They count only
    /// once it has returned. It throws a `StoreError` for a revision that cannot be read.
    public static func changes(
        _ path: String, in range: KeyRange, upTo revision: Int64,
        _ visit: (SnapshotHistory.Change) -> Void
    ) throws {
        let reader = try BoltReader(path)
        let compacted: Int64 = try EtcdMeta(reader, path).compactRevision
        if revision > 0, revision < compacted { throw StoreError.compacted(at: compacted) }
        var newest: Int64 = 1
        let hasKeys: Bool = try reader.forEach(in: Bytes("key".utf8)) {
            key, value throws(EtcdDatabaseError) in
            if value.isEmpty, isBump(Bytes(key), upTo: compacted) { return }
            let found: SnapshotHistory.Change = try change(path, Bytes(key), Bytes(value))
            newest = found.keyValue.modRevision
            guard revision == 0 || newest <= revision else { return }
            if range.contains(found.keyValue.key) { visit(found) }
        }
        guard hasKeys else {
            throw EtcdDatabaseError(path, "no database of etcd 3.x: it has no bucket \"key\"")
        }
        if revision > max(newest, compacted) { throw StoreError.futureRevision }
    }

    /// The alarms that are on.
    public static func alarms(_ path: String) throws -> [ClusterAlarm] {
        var alarms: [ClusterAlarm] = []
        _ = try BoltReader(path).forEach(in: Bytes("alarm".utf8)) {
            key, _ throws(DecodingFailure) in
            let alarm = try EtcdFields(Bytes(key))
            if let kind = AlarmChange.Kind(rawValue: UInt8(clamping: alarm.number(2))) {
                alarms.append(ClusterAlarm(memberID: alarm.number(1), kind: kind))
            }
        }
        return alarms
    }

    /// Nil if there are neither users nor roles.
    public static func users(_ path: String) throws -> AuthState? {
        try readAuth(try BoltReader(path), path)
    }
}
