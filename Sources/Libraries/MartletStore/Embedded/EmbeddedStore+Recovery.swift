import Backup
import Basics
import Host
import Keyspace
import ReplicaCore

/// What `EmbeddedStore.recover` has saved.
public struct RecoveredSnapshot: Sendable, Hashable {
    public let revision: Int64
    /// False if damage has cost writes that the replica once had. The notes say which.
    public let isComplete: Bool
    public let notes: [String]
}

extension EmbeddedStore {
    /// Writes a snapshot from the directory of a closed replica, for when a majority is gone for
    /// good. Pass the file to `restore`. The replica's data stays as it is.
    ///
    /// The snapshot has every write in the replica's log, also those that it did not yet know to
    /// be acknowledged. It lacks any write that reached only the lost replicas.
    public static func recover(
        _ directory: String, toSnapshot path: String
    ) async throws(EmbeddedStoreError) -> RecoveredSnapshot {
        try await blocking {
            let replica = ReplicaDirectory(directory)
            guard try replica.readIdentity() != nil else {
                throw EmbeddedStoreError(.invalidArgument, "\(directory) holds no store")
            }
            // A process that is being spawned shares the lock of a closed store for a moment.
            let wait: UInt64 = Limits.killedProcessMilliseconds
            guard let lock = try DirectoryLock(path: replica.lock, waitingMilliseconds: wait) else {
                throw EmbeddedStoreError(.invalidArgument, "close the store in \(directory) first")
            }
            defer { lock.release() }
            let scratch: String = "\(path).recovering-\(UInt32.random(in: 0 ... .max))"
            try Files.makeDirectory(scratch, mode: 0o700)
            defer { Files.remove(scratch) }
            let found = try Recovery(replica: directory, committedOnly: false).run(scratch: scratch)
            try Files.rename(found.path, to: path)
            try Files.sync(directory: Files.folder(of: path))
            return RecoveredSnapshot(
                revision: found.header.revision, isComplete: !found.isPartial, notes: found.notes)
        }
    }
}
