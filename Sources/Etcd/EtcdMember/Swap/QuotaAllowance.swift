import Basics
import Bolt
package import Host
import KeyspaceInspection
package import Logging
package import MemberFiles
import ReplicaCore

/// How much etcd's data grew when it was converted. `--quota-backend-bytes` grows in proportion, so
/// that a member holds as much of such data as etcd would.
package struct QuotaAllowance {
    /// The growth of less data than this is mostly that of empty tables.
    private static let sampleBytesMin: UInt64 = 1 << 20

    private let path: String

    package init(_ directory: DataDirectory) { path = directory.path + "/quota-allowance" }

    /// What is added to a quota if data of `before` bytes in etcd takes `after` bytes here. The
    /// room that etcd had left is doubled at most.
    package static func bytes(quota: UInt64, before: UInt64, after: UInt64) -> UInt64 {
        let growth: UInt64 = after.saturatingSubtract(before)
        let sample: UInt64 = max(before, growth, sampleBytesMin)
        let product = quota.saturatingSubtract(before).multipliedFullWidth(by: growth)
        return growth.saturatingAdd(sample.dividingFullWidth(product).quotient)
    }

    /// A database that cannot be read counts as empty: the data is then another member's.
    static func bytesInUse(of database: String) -> UInt64 {
        guard let reader = try? BoltReader(database),
            let usages = try? reader.buckets().map(reader.usage)
        else { return 0 }
        // Two meta pages and the root belong to no bucket.
        let pages: UInt64 = usages.reduce(3) {
            $0 + $1.branchPages + $1.leafPages + $1.overflowPages
        }
        return pages.saturatingMultiply(UInt64(reader.pageBytes))
    }

    /// Saves it for a replica that was just laid out from etcd's data, and is not open.
    package func write(database: String, replica: String) throws {
        let keyspace = try KeyspaceInspector(directory: ReplicaDirectory(replica).keyspace)
        try write(database: database, bytesInUse: UInt64(clamping: keyspace.summary().bytesInUse))
    }

    func write(database: String, bytesInUse: UInt64) throws {
        let before: UInt64 = Self.bytesInUse(of: database)
        try Files.save(path, text: "\(before) \(bytesInUse)\n", mode: 0o600)
    }

    /// Returns the quota that holds for the flag's value, and logs it if it differs. 0 is none.
    package func added(to quota: UInt64, _ log: Logger) throws(HostError) -> UInt64 {
        guard quota > 0, Files.exists(path) else { return quota }
        let words: [Substring] = try Files.loadText(path).split(whereSeparator: \.isWhitespace)
        guard words.count == 2, let before = UInt64(words[0]), let after = UInt64(words[1]) else {
            throw HostError("\(path) is damaged; delete it, and raise the quota instead")
        }
        let bytes: UInt64 = Self.bytes(quota: quota, before: before, after: after)
        if bytes > 0 { log.info(Self.note(quota: quota, bytes: bytes)) }
        return quota.saturatingAdd(bytes)
    }

    static func note(quota: UInt64, bytes: UInt64) -> String {
        "the data takes more than in etcd, so \(bytes) bytes are added to the quota; give new and"
            + " replaced members --quota-backend-bytes=\(quota.saturatingAdd(bytes))"
    }
}
