import Basics
import Bolt
import Crypto
import Documents
import EtcdMessages
import Glibc
import Host
import Keyspace

/// The data directory of a stopped etcd 3.4 to 3.6. Nothing in it is ever changed.
///
/// etcd answers a write before its database has it, so the database alone may lack acknowledged
/// writes. It is taken only if no entry of the log behind it would change anything.
public struct EtcdDirectory: Sendable {
    public struct Member: Sendable, Hashable {
        public var id: UInt64
        public var name: String
        public var peerURL: String
        public var clientURLs: [String]
    }

    /// What a replica can begin with.
    public struct Contents: Sendable {
        public var clusterID: UInt64
        public var memberID: UInt64
        /// By id.
        public var members: [Member]
        /// The path of a snapshot file.
        public var snapshot: String
        public var imported: EtcdDatabase.Imported
        public var appliedIndex: UInt64
        /// Equal on two members if they have the same cluster, members and data. Never 0.
        public var fingerprint: UInt64
    }

    /// Repairs a torn log, applies the log, and has etcd 3.4 note how far that is.
    static let step: String =
        "start etcd again, stop its clients, write any key with `etcdctl put`, and stop etcd with"
        + " SIGTERM"

    let path: String

    public init(_ dataDirectory: String) {
        path = dataDirectory + "/member"
    }

    var databasePath: String { path + "/snap/db" }

    /// Whether etcd has left anything here.
    public func isPresent() throws -> Bool {
        try Files.isPresent(databasePath) || Files.isPresent(path + "/wal")
    }

    /// The last entry that the database is known to hold.
    public func appliedIndex() throws -> UInt64 {
        var index: UInt64 = 0
        _ = try BoltReader(databasePath).forEach(in: Bytes("meta".utf8)) { key, value in
            if key.elementsEqual("consistent_index".utf8) { index = EtcdDatabase.bigEndian(value) }
        }
        return index
    }

    /// Makes a snapshot file in `scratch`, an empty folder. Throws, and names the step to take, if
    /// it might lack an acknowledged write.
    public func read(scratch: String) throws -> Contents {
        let lock: Int32 = unsafe open(databasePath, O_RDONLY | O_CLOEXEC)
        guard lock >= 0 else {
            throw EtcdDatabaseError(databasePath, unsafe String(cString: strerror(errno)))
        }
        defer { close(lock) }
        guard flock(lock, LOCK_SH | LOCK_NB) == 0 else {
            throw EtcdDatabaseError(databasePath, "etcd is running on it; stop etcd first")
        }
        let applied: UInt64 = try appliedIndex()
        let log: EtcdLog
        do { log = try EtcdLog(folder: path + "/wal", applied: applied) } catch {
            throw EtcdDatabaseError(path, "the log cannot be read (\(error)); \(Self.step)")
        }
        let members: [Member] = try self.members(log)
        let folder: String = scratch + "/import"
        try Files.makeDirectories(folder)
        defer { Files.remove(folder) }
        let keyspace = try Keyspace.open(directory: folder)
        defer { keyspace.stop() }
        let imported: EtcdDatabase.Imported = try EtcdDatabase.read(
            databasePath, into: keyspace, checksHash: false, isOneOfSeveral: members.count > 1)
        let snapshot: String = scratch + "/imported.snapshot"
        _ = try SnapshotFile.save(keyspace.snapshot(clusterID: 0), to: snapshot)
        guard try isWhole(keyspace, log, applied: applied) else {
            throw EtcdDatabaseError(
                databasePath,
                "it ends at entry \(applied), and the log has later writes; \(Self.step)")
        }
        return Contents(
            clusterID: log.clusterID, memberID: log.memberID, members: members, snapshot: snapshot,
            imported: imported, appliedIndex: applied,
            fingerprint: try fingerprint(snapshot, log.clusterID, members))
    }

    /// Tries the rest of the log on the keyspace, which is of no other use afterwards.
    private func isWhole(_ keyspace: Keyspace, _ log: EtcdLog, applied: UInt64) throws -> Bool {
        let end: UInt64 = max(log.lastIndex, log.snapshotIndexes.max() ?? 0)
        guard end > applied else { return true }
        guard log.firstIndex <= applied + 1, log.lastIndex == end else { return false }
        let revision: Int64 = keyspace.revision
        let leases = Set(try keyspace.leases().get().map(\.id))
        for entry in log.entries where entry.index > applied && !entry.isOfMembers {
            guard let command = try? Self.command(of: entry.data) else { return false }
            let next = AppliedEntry(
                index: keyspace.appliedIndex + 1, term: 1, command: command, isAwaited: false)
            _ = try keyspace.apply([next])
            guard keyspace.revision == revision else { return false }
        }
        return Set(try keyspace.leases().get().map(\.id)) == leases
    }

    /// What an `InternalRaftRequest` does to keys and leases; nil if it does something else that
    /// must not be lost, or something unknown.
    private static func command(of data: Bytes) throws(DecodingFailure) -> Command? {
        let request = try EtcdFields(data)
        // Field 100 is the header. A request of the v2 API begins with its method, in field 2.
        guard let field = request.partNumbers.first(where: { $0 != 100 }) else {
            return Command.nothing
        }
        let body: Bytes = request.bytes(field)
        switch field {
        case 4:
            return .transaction(TransactionRequest(success: [.put(try PutRequest(protobuf: body))]))
        case 5:
            let deletion = try DeleteRangeRequest(protobuf: body)
            return .transaction(TransactionRequest(success: [.deleteRange(deletion)]))
        case 6: return .transaction(try TransactionRequest(protobuf: body))
        case 8:
            let id = Int64(bitPattern: try EtcdFields(body).number(2))
            return .leaseGrant(id: id, ttlSeconds: 60)
        case 9: return .leaseRevoke(id: Int64(bitPattern: try EtcdFields(body).number(1)))
        // The v2 API, reads, compaction, alarms, lease times, logins, and members' attributes.
        case 2, 3, 7, 10, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300...1302, 9900:
            return Command.nothing
        default: return nil
        }
    }

    private func fingerprint(_ snapshot: String, _ cluster: UInt64, _ members: [Member]) throws
        -> UInt64
    {
        let descriptor: Int32 = unsafe open(snapshot, O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        guard let data = EtcdDatabase.hash(descriptor, bytes: .max) else {
            throw EtcdDatabaseError(snapshot, "it cannot be read")
        }
        let names: String = members.map { "\($0.id) \($0.name) \($0.peerURL)" }.joined(
            separator: ",")
        let digest = SHA256.hash(data: data + Bytes("\(cluster) \(names)".utf8))
        return max(1, EtcdDatabase.bigEndian(digest.prefix(8)))
    }
}
