import Disks
public import Keyspace

/// The file that a replica sends as a snapshot: one of its own snapshot files, which outlives a
/// broken link and its process, so that a transfer that was cut off goes on.
public enum SnapshotSource {
    /// The file that the peer has a part of, or one made now. A file that was whole at the peer
    /// once is not sent again: it did not reach far enough.
    ///
    /// - Parameter oldest: the log has what comes behind this entry.
    public static func choose(
        _ keyspace: Keyspace, in directory: ReplicaDirectory, clusterID: UInt64,
        resuming point: SnapshotResumePoint, oldest: UInt64,
        written: ChunkedFile.Progress = { _ in }
    ) throws(ReplicaFailure) -> String {
        let index = point.identity.index
        if index > 0, index >= oldest, try directory.snapshotIndexes().contains(index) {
            return directory.snapshot(index: index)
        }
        try checkSpace(for: keyspace, in: directory)
        do throws(KeyspaceError) {
            let header = try directory.saveSnapshot(
                of: keyspace, clusterID: clusterID, written: written)
            return directory.snapshot(index: header.index)
        } catch {
            throw ReplicaFailure(error)
        }
    }

    /// The last bytes of the disk are for what clients write.
    private static func checkSpace(
        for keyspace: Keyspace, in directory: ReplicaDirectory
    ) throws(ReplicaFailure) {
        guard let disk = try? DiskSpace(at: directory.path) else { return }
        let used = UInt64(max(0, keyspace.fileUsage().bytesInUse))
        guard SpaceLimits(totalBytes: disk.totalBytes).fitsSnapshot(disk, of: used) else {
            throw .noSpace(directory.snapshots)
        }
    }

    /// Where the chunks of a file of this size begin.
    public static func begin(
        _ path: String, bytes: UInt64, resuming point: SnapshotResumePoint
    ) throws(ReplicaFailure) -> SnapshotResumePoint {
        do throws(KeyspaceError) {
            let identity = try SnapshotFile.identity(path)
            return point.continued(in: identity, bytes: bytes)
        } catch {
            throw ReplicaFailure(error)
        }
    }
}
