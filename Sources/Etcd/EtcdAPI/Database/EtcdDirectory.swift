import Basics
import Bolt
import Glibc
import Host
import Keyspace

/// The data directory of a member of etcd. Nothing in it is ever changed.
///
/// etcd answers a write before its database has it, so a member's data is its database with the
/// rest of its log applied.
public struct EtcdDirectory: Sendable {
    public struct Member: Sendable, Hashable {
        public var id: UInt64
        public var isLearner: Bool
        /// Empty until a member that was added has run.
        public var name: String = ""
        public var peerURLs: [String] = []
        public var clientURLs: [String] = []
    }

    /// An entry's place. Of two logs, the one with the greater last position is the newer.
    public struct Position: Sendable, Hashable, Comparable {
        public var term: UInt64
        public var index: UInt64

        public init(term: UInt64, index: UInt64) {
            (self.term, self.index) = (term, index)
        }

        public static func < (left: Position, right: Position) -> Bool {
            (left.term, left.index) < (right.term, right.index)
        }
    }

    /// What the log says, with all of its entries taken as committed.
    public struct Survey: Sendable {
        public let clusterID: UInt64
        public let memberID: UInt64
        /// By id. A member that was still catching up may be missing from its own list.
        public let members: [Member]
        public let end: Position
        let log: EtcdLog
        let applied: UInt64
    }

    /// What a conversion has made.
    public struct Contents: Sendable {
        /// The path of a snapshot file.
        public var snapshot: String
        public var revision: Int64
        /// What a keyspace with this data takes.
        public var bytesInUse: UInt64
        /// Whether the log changed keys, leases or users after the database's last entry.
        public var hadLaterWrites: Bool
        /// What the person should know.
        public var notes: [String]
    }

    /// Repairs the log, applies it, and has etcd 3.4 note how far that is.
    static let step: String =
        "start etcd again, stop its clients, write any key with `etcdctl put`, and stop etcd with"
        + " SIGTERM"

    let path: String
    public private(set) var databasePath: String

    public init(_ dataDirectory: String) { self.init(memberFolder: dataDirectory + "/member") }

    package init(memberFolder: String) {
        path = memberFolder
        databasePath = path + "/snap/db"
    }

    /// Whether etcd has left anything here.
    public func isPresent() throws -> Bool {
        try Files.isPresent(databasePath) || Files.isPresent(path + "/wal")
    }

    /// The last entry that the database claims to hold.
    public func appliedIndex() throws -> UInt64 {
        var index: UInt64 = 0
        _ = try BoltReader(databasePath).forEach(in: Bytes("meta".utf8)) { key, value in
            if key.elementsEqual("consistent_index".utf8) { index = EtcdDatabase.bigEndian(value) }
        }
        return index
    }

    /// Runs `body` while etcd cannot open the database. Throws if etcd has it open.
    public func whileStopped<Value>(_ body: () throws -> Value) throws -> Value {
        let lock: Int32 = unsafe open(databasePath, O_RDONLY | O_CLOEXEC)
        guard lock >= 0 else { throw EtcdDatabaseError(databasePath, errnoText(errno)) }
        defer { close(lock) }
        guard flock(lock, LOCK_SH | LOCK_NB) == 0 else {
            throw EtcdDatabaseError(databasePath, "etcd is running on it; stop etcd first")
        }
        return try body()
    }

    /// This directory with a copy of its database in a new file, for a trial while etcd runs. The
    /// copy may lack writes that were made meanwhile.
    public func copyingDatabase(to copy: String) throws -> EtcdDirectory {
        try BoltCopy.make(of: databasePath, at: copy)
        var other: EtcdDirectory = self
        other.databasePath = copy
        return other
    }

    /// Reads the log. Throws if it is damaged, or says that this member was removed.
    public func survey() throws -> Survey {
        let applied: UInt64 = try appliedIndex()
        let log: EtcdLog
        do {
            log = try EtcdLog(folder: path + "/wal", applied: applied)
        } catch let error as EtcdDatabaseError {
            throw EtcdDatabaseError(path, "the log cannot be read (\(error)); \(Self.step)")
        }
        guard log.memberID != 0, log.clusterID != 0 else {
            throw EtcdDatabaseError(path + "/wal", "there is no log of etcd")
        }
        return Survey(
            clusterID: log.clusterID, memberID: log.memberID, members: try members(log),
            end: log.end, log: log, applied: applied)
    }

    /// Whether this member is the only voter, so that all entries of its log get committed. The
    /// database is not read.
    package func isOnlyVoter() throws -> Bool {
        let log = try EtcdLog(folder: path + "/wal", applied: .max)
        return try members(log).filter { !$0.isLearner }.map(\.id) == [log.memberID]
    }

    /// Makes a snapshot file in the folder `scratch`, with every write of database and log. Throws,
    /// and names the step to take, where it cannot tell what etcd made of an entry.
    public func convert(_ survey: Survey, scratch: String) throws -> Contents {
        guard survey.log.continues(survey.applied) else {
            throw EtcdDatabaseError(
                databasePath,
                "it ends at entry \(survey.applied), and the log begins later; \(Self.step)")
        }
        let folder: String = scratch + "/import"
        Files.remove(folder)
        try Files.makeDirectories(folder)
        defer { Files.remove(folder) }
        let keyspace = try Keyspace.open(directory: folder)
        defer { keyspace.stop() }
        var hadLaterWrites: Bool = false
        let imported: EtcdDatabase.Imported = try EtcdDatabase.read(
            databasePath, into: keyspace, checksHash: false
        ) { users in
            let gate = EtcdGate(auth: users ?? AuthState(), alarms: try alarms())
            var replay = EtcdReplay(path: path, keyspace: keyspace, gate: gate)
            hadLaterWrites = try replay.run(survey.log.entries, after: survey.applied)
            let auth: AuthState = replay.gate.auth
            return auth.users.isEmpty && auth.roles.isEmpty ? nil : auth
        }
        let snapshot: String = scratch + "/imported.snapshot"
        try SnapshotFile.save(keyspace.snapshot(clusterID: 0), to: snapshot)
        return Contents(
            snapshot: snapshot, revision: keyspace.revision,
            bytesInUse: UInt64(clamping: keyspace.fileUsage().bytesInUse),
            hadLaterWrites: hadLaterWrites, notes: imported.notes)
    }

    private func alarms() throws -> Set<EtcdGate.Alarm> {
        var alarms: Set<EtcdGate.Alarm> = []
        _ = try BoltReader(databasePath).forEach(in: Bytes("alarm".utf8)) { key, _ in
            alarms.insert(try EtcdGate.Alarm(stored: Bytes(key)))
        }
        return alarms
    }
}
