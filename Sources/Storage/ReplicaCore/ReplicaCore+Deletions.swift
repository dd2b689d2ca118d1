import Basics
import Disks
import Keyspace
import Raft

/// A few bytes can delete any number of keys, and a deletion takes room before a compaction gives
/// any back. One that does not fit would end every member that applies it, so it is not proposed.
/// The space alarm keeps the room for all deletions, unless something else takes it.
extension ReplicaCore {
    /// A deletion up to this size is always taken, so that a full store can be emptied in parts.
    private static let smallDeletionBytes: Int64 = 256 << 10

    /// Whether the file has room for what a command deletes, and for the values that it keeps. If
    /// so, that room counts as taken until the command can have been applied.
    func admitsGrowth(of command: Command) -> Bool {
        let small: Int64 = Self.smallDeletionBytes
        guard space.measuresGrowth, keyspace.growthBytes(of: command, limit: small) > small,
            let disk: DiskSpace = environment.diskSpace()
        else { return true }
        let applied: UInt64 = keyspace.appliedIndex
        space.promised.removeAll { $0.until <= applied }
        var room: Int64 = space.promised.reduce(deletionRoom(disk, keyspace.fileUsage())) {
            $0 - $1.bytes
        }
        if command.keepsValues { room -= Int64(clamping: keyspace.deletionReserve()) }
        let bytes: Int64 = keyspace.growthBytes(of: command, limit: room)
        guard bytes <= room else { return false }
        space.promised.append((bytes, until: (raft?.lastIndex ?? 0) + 1))
        return true
    }

    /// Notes whether deleting all keys might take more than there is. Otherwise none is counted.
    func watchDeletionRoom(
        _ disk: DiskSpace, _ usage: (bytes: Int64, bytesInUse: Int64), reserve: UInt64
    ) {
        space.measuresGrowth =
            deletionRoom(disk, usage) / 4 < max(usage.bytesInUse, Int64(clamping: reserve))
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
