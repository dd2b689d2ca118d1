import Basics
import Disks
import Keyspace
import Raft

/// A few bytes can delete any number of keys, and a deletion takes room before a compaction gives
/// any back. One that does not fit would end every member that applies it, so it is not proposed.
extension ReplicaCore {
    /// A deletion up to this size is always taken, so that a full store can be emptied in parts.
    private static let smallDeletionBytes: Int64 = 256 << 10

    /// Whether the file has room for what a command deletes. If so, that room counts as taken
    /// until the command can have been applied.
    func admitsDeletions(of command: Command) -> Bool {
        let small: Int64 = Self.smallDeletionBytes
        guard space.isTightForDeletions, keyspace.deletionBytes(of: command, limit: small) > small
        else { return true }
        if keyspace.appliedIndex >= space.promised.until { space.promised.bytes = 0 }
        guard let disk: DiskSpace = environment.diskSpace() else { return true }
        let room: Int64 = deletionRoom(disk, keyspace.fileUsage()) - space.promised.bytes
        let bytes: Int64 = keyspace.deletionBytes(of: command, limit: room)
        guard bytes <= room else { return false }
        space.promised = (space.promised.bytes + bytes, until: (raft?.lastIndex ?? 0) + 1)
        return true
    }

    /// Notes whether deleting all keys might take more than there is. Otherwise none is counted.
    func watchDeletionRoom(_ disk: DiskSpace, _ usage: (bytes: Int64, bytesInUse: Int64)) {
        space.isTightForDeletions = deletionRoom(disk, usage) / 4 < usage.bytesInUse
    }

    /// The members of a local cluster share their disk, so each counts on its part of what is free.
    private func deletionRoom(
        _ disk: DiskSpace, _ usage: (bytes: Int64, bytesInUse: Int64)
    ) -> Int64 {
        let free: UInt64 = disk.freeBytes.saturatingSubtract(
            SpaceLimits(totalBytes: disk.totalBytes).lastBytes)
        let share = Int64(clamping: free / UInt64(max(1, cluster.members.count)))
        let load: BufferLoad = keyspace.bufferLoad
        return min(share, Int64(keyspace.fileBytesMax) - usage.bytes)
            + usage.bytes - usage.bytesInUse - Int64(load.bytes + load.committingBytes)
    }
}

extension StoreError {
    static let deletionTooLarge = StoreError(
        .noSpace,
        "martlet: there is no space to record the deletion of so many keys;"
            + " delete a smaller range, and compact")
}
