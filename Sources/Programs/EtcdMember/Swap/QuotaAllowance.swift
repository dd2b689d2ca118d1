import Basics
import Bolt
package import Host
import Keyspace
package import Logging
import ReplicaCore
package import Settings

/// The bytes by which etcd's data grew when it was converted. They do not count against
/// `--quota-backend-bytes`, so a member has at least the room left that etcd had.
package struct QuotaAllowance {
    private let path: String

    package init(_ directory: DataDirectory) { path = directory.path + "/quota-allowance" }

    /// A database that cannot be read counts as empty: the data is then another member's.
    static func bytes(converting database: String, to bytesInUse: UInt64) -> UInt64 {
        guard let reader = try? BoltReader(database) else { return bytesInUse }
        return bytesInUse.saturatingSubtract(
            reader.pageEnd.saturatingMultiply(UInt64(reader.pageBytes)))
    }

    /// Saves it for a replica that was just laid out from etcd's data, and is not open.
    package func write(database: String, replica: String) throws {
        let keyspace = try KeyspaceInspector(directory: ReplicaDirectory(replica).keyspace)
        try write(database: database, bytesInUse: UInt64(clamping: keyspace.summary().bytesInUse))
    }

    func write(database: String, bytesInUse: UInt64) throws {
        let bytes: UInt64 = Self.bytes(converting: database, to: bytesInUse)
        try Files.save(path, text: "\(bytes)\n", mode: 0o600)
    }

    /// Returns the quota that holds for the flag's value, and logs it if it differs. 0 is none.
    package func added(to quota: UInt64, _ log: Logger) throws(CommandError) -> UInt64 {
        guard quota > 0, Files.exists(path) else { return quota }
        guard let bytes = UInt64(try Files.loadText(path).prefix { $0 != "\n" }) else {
            throw CommandError("\(path) holds no number; delete it, and raise the quota instead")
        }
        if bytes > 0 { log.info(Self.note(quota: quota, bytes: bytes)) }
        return quota.saturatingAdd(bytes)
    }

    static func note(quota: UInt64, bytes: UInt64) -> String {
        "the data takes \(bytes) bytes more than in etcd, which are added to the quota; give new"
            + " members --quota-backend-bytes=\(quota.saturatingAdd(bytes))"
    }
}
