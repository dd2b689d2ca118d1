public import Basics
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
/// writes. It is taken only if no later entry of the log would change anything.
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
        /// Equal on two members if they have the same cluster, members and data. Never 0. The low
        /// 24 bits stand for the password hashes, which etcd 3.4 salts on each member by itself.
        public var fingerprint: UInt64
        /// The users and roles, for `read` on another member. Empty if there are none.
        public var users: Bytes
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

    /// A line that changes whenever etcd runs here or a restore replaces the files, even with equal
    /// ones: the last entry of the database, and the newest time at which a file was written.
    public func stamp() throws -> String {
        let logs: [String] = try Files.entriesIfPresent(path + "/wal").filter {
            $0.hasSuffix(".wal")
        }
        var newest: (Int, Int) = (0, 0)
        for file in [databasePath] + logs.map({ "\(path)/wal/\($0)" }) {
            var status = stat()
            guard unsafe stat(file, &status) == 0 else {
                throw EtcdDatabaseError(file, unsafe String(cString: strerror(errno)))
            }
            let time: (Int, Int) = (status.st_mtim.tv_sec, status.st_mtim.tv_nsec)
            if time > newest { newest = time }
        }
        return "\(try appliedIndex()) \(newest.0) \(newest.1)\n"
    }

    /// Whether the files are those of an earlier `stamp`, or a copy that kept whole seconds.
    public func isUnchanged(since earlier: String) throws -> Bool {
        let now: String = try stamp()
        return now == earlier || now.hasSuffix(" 0\n") && earlier.hasPrefix(now.dropLast(2))
    }

    /// Makes a snapshot file in `scratch`, an empty folder. Throws, and names the step to take, if
    /// it might lack an acknowledged write.
    ///
    /// - Parameter offered: `Contents.users` of another member, to take in place of this one's.
    public func read(scratch: String, users offered: Bytes = []) throws -> Contents {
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
        var common = SHA256()
        var users: Bytes = []
        let imported: EtcdDatabase.Imported = try EtcdDatabase.read(
            databasePath, into: keyspace, checksHash: false
        ) { own in
            let stream: SnapshotStream = try keyspace.snapshot(clusterID: 0)
            while let part = try stream.next() { common.update(data: part) }
            guard var auth = own else { return nil }
            common.update(data: Self.withoutSalts(auth))
            if auth.isEnabled, members.count > 1 { auth.secret = EtcdDatabase.commonSecret(auth) }
            if !offered.isEmpty {
                let other = try AuthState(decoding: offered)
                guard Self.withoutSalts(other) == Self.withoutSalts(auth) else {
                    throw EtcdDatabaseError(databasePath, "another member has other users")
                }
                auth = other
            }
            users = auth.encode()
            return auth
        }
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
            fingerprint: Self.fingerprint(common, log.clusterID, members, users: users),
            users: users)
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
                index: keyspace.appliedIndex + 1, term: 1, command: command, isAwaited: true)
            let results: [CommandResult] = try keyspace.apply([next])
            guard keyspace.revision == revision, results.allSatisfy(Self.isAsInEtcd) else {
                return false
            }
        }
        return Set(try keyspace.leases().get().map(\.id)) == leases
    }

    /// False for a transaction that failed at a limit of Martlet's, which etcd may have applied.
    private static func isAsInEtcd(_ result: CommandResult) -> Bool {
        guard case .transaction(.failure(let error)) = result else { return true }
        let shared: [StoreError] = [.leaseNotFound, .keyNotFound, .futureRevision]
        return shared.contains(error) || error.code == .compacted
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

    /// What all members agree on. Members of etcd 3.4 also count the changes differently.
    private static func withoutSalts(_ auth: AuthState) -> Bytes {
        var plain: AuthState = auth
        (plain.revision, plain.version, plain.secret) = (1, 0, [])
        for (name, user) in auth.users where user.passwordHash != nil {
            plain.users[name]?.passwordHash = [1]
        }
        return plain.encode()
    }

    private static func fingerprint(
        _ data: SHA256, _ cluster: UInt64, _ members: [Member], users: Bytes
    ) -> UInt64 {
        let names: String = members.map { "\($0.id) \($0.name) \($0.peerURL)" }.joined(
            separator: ",")
        var common: SHA256 = data
        common.update(data: Bytes("\(cluster) \(names)".utf8))
        let high: UInt64 = max(1, EtcdDatabase.bigEndian(common.finalize().prefix(5)))
        return high << 24 | EtcdDatabase.bigEndian(SHA256.hash(data: users).prefix(3))
    }
}
