import Basics
import Bolt

extension EtcdDirectory {
    /// Stands for the contents of etcd's files. A copy of them has the same one.
    public struct Stamp: Sendable, Hashable {
        /// Changes when etcd writes to its log, or another snapshot is restored.
        public let text: String
        /// Whether another restore of the same snapshot could make these files again.
        public let isOfRestore: Bool
    }

    /// Reads the newest file of the log, and after a restore the database too.
    public func stamp() throws -> Stamp {
        let log = try EtcdLog(folder: path + "/wal", applied: .max, fileCount: 1)
        var checksum: UInt32 = log.checksum
        // A restore writes the same log whatever the snapshot holds.
        for bucket in ["auth", "authRoles", "authUsers", "key", "lease"] where !log.hasRequests {
            _ = try BoltReader(databasePath).forEach(in: Bytes(bucket.utf8)) { key, value in
                checksum = CRC32C.checksum(key, continuing: checksum)
                checksum = CRC32C.checksum(value, continuing: checksum)
            }
        }
        return Stamp(
            text: "\(try appliedIndex()) \(log.end.term) \(log.end.index) \(checksum)",
            isOfRestore: !log.hasRequests)
    }
}
