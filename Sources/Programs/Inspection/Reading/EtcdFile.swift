import Basics
import Bolt
import EtcdAPI
import Glibc
import Host
import Keyspace
import KeyspaceInspection

/// A database of etcd: a snapshot, an export, or the file of a stopped member.
struct EtcdFile {
    let path: String
    let reader: BoltReader

    /// Throws if the file is cut off, or is no database.
    init(_ path: String) throws {
        self.path = path
        reader = try BoltReader(path)
        let pages: Int = reader.fileBytes / reader.pageBytes
        guard reader.pageEnd <= pages else {
            throw DumpError("\(path) is cut off: it has \(pages) of its \(reader.pageEnd) pages")
        }
    }

    /// A running etcd reuses pages without regard for other readers.
    static func requireStopped(_ path: String) throws {
        let descriptor: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        if descriptor < 0, errno == ENOENT { return }
        guard descriptor >= 0 else { throw DumpError("\(path): \(errnoText(errno))") }
        defer { close(descriptor) }
        guard flock(descriptor, LOCK_SH | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
        throw DumpError(
            "etcd is running on \(path); stop it, or read the file of `etcdctl snapshot save`")
    }

    /// Whether anything follows the pages, as in the file of `etcdctl snapshot save`.
    var hasHash: Bool { !reader.fileBytes.isMultiple(of: reader.pageBytes) }

    /// A small bucket, by key; empty if there is none.
    func bucket(_ name: String) throws -> [String: Bytes] {
        var found: [String: Bytes] = [:]
        _ = try reader.forEach(in: Bytes(name.utf8)) { found[Bytes($0).readable] = Bytes($1) }
        return found
    }

    /// The last entry that the database is known to hold. etcd 3.4 stores no term.
    func applied() throws -> (index: UInt64, term: UInt64) {
        let meta: [String: Bytes] = try bucket("meta")
        func number(_ key: String) -> UInt64 {
            (meta[key] ?? []).reduce(0) { $0 << 8 | UInt64($1) }
        }
        return (number("consistent_index"), number("term"))
    }

    /// Imports it into a temporary keyspace, as a restore would.
    func unpack() throws -> KeyspaceInspector {
        try TemporaryFolder.use { folder in
            do {
                let keyspace = try Keyspace.open(directory: folder)
                defer { keyspace.stop() }
                _ = try EtcdDatabase.read(path, into: keyspace, checksHash: false)
            }
            return try KeyspaceInspector(directory: folder)
        }
    }

    func pageUsage() throws -> PageUsage {
        var usage = PageUsage(pageBytes: reader.pageBytes, pages: reader.pageEnd)
        for name in try reader.buckets() {
            let tree: BoltReader.Usage = try reader.usage(of: name)
            usage.tables.append(
                (
                    name.readable, tree.entries, tree.depth, tree.branchPages, tree.leafPages,
                    tree.overflowPages
                ))
        }
        return usage
    }
}
