import Backup
import BackupFiles
import Basics
import Bolt
import Glibc
import Host
import Keyspace
import KeyspaceInspection

/// What PATH names. Files are known by their first bytes.
struct Place {
    enum Kind {
        case replica, keyspace, snapshot, archive, backup
        /// Of snapshots, archives and backups.
        case folder
        case etcdDatabase, etcdDirectory
    }

    /// As it is shown.
    private(set) var path: String
    private(set) var kind: Kind = .snapshot
    /// The file that holds the state, where one does.
    private(set) var file: String
    /// All replicas, if PATH is a data directory. The place is the one that has applied most.
    private(set) var replicas: [String] = []
    private(set) var isEncrypted: Bool = false
    /// Of a compressed database of etcd. It is `file` then.
    private(set) var decompressed: Decompressed?
    /// Whether another process has the keyspace open.
    private(set) var isLive: Bool = false

    /// Call it before any keyspace is open: closing a lock file gives up the process's locks on it.
    init(_ path: String) throws {
        var path: String = try InputPath.readable(path)
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        (self.path, file) = (path, path)
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            throw DumpError("\(path): \(errnoText(errno))")
        }
        switch status.st_mode & S_IFMT {
        case S_IFDIR: try recognizeFolder()
        case S_IFREG: try recognizeFile()
        default: throw DumpError("\(path) is neither a file nor a folder")
        }
        isLive = lockFile.map(Self.isLocked) ?? false
    }

    var isOfEtcd: Bool { kind == .etcdDatabase || kind == .etcdDirectory }

    /// What messages call `file`.
    var fileName: String { decompressed == nil ? file : path }

    /// Where the keyspace of a replica is.
    var keyspacePath: String { kind == .replica ? path + "/keyspace" : path }

    /// Of etcd's data directory.
    var etcdLogPath: String { Files.folder(of: Files.folder(of: file)) + "/wal" }

    /// LMDB's table of readers.
    var lockFile: String? {
        guard let real = Files.resolved(file), real.hasSuffix("/" + Keyspace.fileName) else {
            return nil
        }
        return Files.folder(of: real) + "/lock.mdb"
    }

    /// In a folder, by name.
    var backups: [String] {
        [".backup", ".backup.age"].flatMap { Source.files(in: path, suffix: $0) }.sorted()
    }

    var needsIdentity: Bool { isEncrypted || backups.contains { $0.hasSuffix(".age") } }

    /// Calls `body` with a place that can be read. The plain copy of a backup never has a name.
    func decrypted<Value>(with identity: String?, _ body: (Place) throws -> Value) throws -> Value {
        if decompressed != nil {
            do { return try body(self) } catch { throw DumpError(text(of: error)) }
        }
        guard isEncrypted else { return try body(self) }
        guard let identity else {
            throw DumpError("\(path) is encrypted; pass --backup-identity FILE")
        }
        return try BackupEncryption.withPlaintext(of: path, identity: identity, host: nil) {
            var plain: Place = self
            plain.file = $0
            return try body(plain)
        }
    }

    private mutating func recognizeFile() throws {
        let beginning: Bytes = try Files.read(path, bytesMax: 64)
        let magic = Bytes(beginning.dropFirst(16).prefix(4))
        isEncrypted = BackupEncryption.isEncrypted(beginning: beginning)
        if ArchiveFile(path: path) != nil {
            kind = .archive
        } else if isEncrypted || BackupFile.isBackup(beginning: beginning) {
            kind = .backup
        } else if beginning.starts(with: "MRTLSNAP".utf8) {
            kind = .snapshot
        } else if magic == [0xde, 0xc0, 0xef, 0xbe] || path.hasSuffix(Keyspace.fileName) {
            kind = .keyspace
        } else if magic == [0xed, 0xda, 0x0c, 0xed] {
            kind = .etcdDatabase
        } else if beginning.starts(with: "MRTLARCH".utf8) {
            throw DumpError("\(path) is a log archive; give it back its name, FIRST-LAST.entries")
        } else if path.hasSuffix(".wal") {
            throw DumpError("\(path) is one file of a log; name the folder above the log's")
        } else if let content = try Decompressed(path, beginning: beginning) {
            guard (try? BoltPages(content.file.path)) != nil else {
                let other: String = "it is compressed, and is no snapshot of etcd; unpack it first"
                throw DumpError("\(path): \(content.fault ?? other)")
            }
            (kind, file, decompressed) = (.etcdDatabase, content.file.path, content)
        } else if (try? BoltPages(path)) != nil {
            kind = .etcdDatabase
        }
    }

    private mutating func recognizeFolder() throws {
        let names: [String] = try Files.entries(path).sorted()
        let folder: String = path
        let found: [String] = try Self.replicas(in: folder)
        let databases: [String] = [path + "/member/snap/db", path + "/snap/db"]
        // etcd's log may be all that is left of a member.
        let lost: String? = ["/member", ""].first { Files.isDirectory("\(folder)\($0)/wal") }
            .map { "\(folder)\($0)/snap/db" }
        if names.contains(Keyspace.fileName) {
            (kind, file) = (.keyspace, "\(path)/\(Keyspace.fileName)")
        } else if let newest = Self.newest(found) {
            self = try Place(newest)
            replicas = found
        } else if let database = databases.first(where: Files.exists) {
            (kind, file) = (.etcdDirectory, database)
        } else if Self.isReplica(path) {
            (kind, file) = (.replica, "\(path)/keyspace/\(Keyspace.fileName)")
        } else if !backups.isEmpty
            || names.contains(where: { $0.hasSuffix(".snapshot") || $0.hasSuffix(".entries") })
        {
            kind = .folder
        } else if let lost {
            (kind, file) = (.etcdDirectory, lost)
        } else {
            let isLog: Bool = names.contains { $0.hasSuffix(".wal") }
            throw DumpError(
                "\(path) holds neither a replica nor snapshots"
                    + (isLog ? ": it is a replica's log; name the folder above it" : ""))
        }
    }

    /// The paths of the folders `replica-N`, by name.
    static func replicas(in folder: String) throws -> [String] {
        try Files.entries(folder).sorted()
            .filter { $0.hasPrefix("replica-") && UInt($0.dropFirst(8)) != nil }
            .map { "\(folder)/\($0)" }.filter(isReplica)
    }

    private static func isReplica(_ path: String) -> Bool {
        Files.exists(path + "/keyspace") || Files.exists(path + "/log")
            || Files.exists(path + "/member") && !Files.isDirectory(path + "/member")
    }

    /// One that does not open counts as the oldest.
    private static func newest(_ replicas: [String]) -> String? {
        let applied: [UInt64] = replicas.map { path in
            (try? Place(path).inspector().summary())?.state.appliedIndex ?? 0
        }
        return zip(replicas, applied).max { $0.1 < $1.1 }?.0
    }

    private static func isLocked(_ path: String) -> Bool {
        let descriptor: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var lock = flock(l_type: Int16(F_WRLCK), l_whence: 0, l_start: 0, l_len: 1, l_pid: 0)
        return unsafe fcntl(descriptor, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK
    }
}
