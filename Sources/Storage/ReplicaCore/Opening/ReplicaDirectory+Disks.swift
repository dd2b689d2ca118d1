import Basics
public import Disks

/// `keyspace`, `log` and `snapshots` may each be a link or a mount point on another file system.
extension ReplicaDirectory {
    /// The folder itself if it is on another mount, and otherwise the replica's directory.
    func disk(of folder: String) -> String {
        FileSystem.isAcrossMounts(folder, path) ? folder : path
    }

    /// Paths that together cover the file systems to which the replica writes.
    public var disks: [String] {
        [path] + [keyspace, log, snapshots].filter { disk(of: $0) != path }
    }

    /// Measures the one of these disks that is nearest to its space alarm.
    public static func tightest(of disks: [String]) -> DiskSpace? {
        func reserves(_ disk: DiskSpace) -> Double {
            let reserve: UInt64 = SpaceLimits(totalBytes: disk.totalBytes).reserve
            return reserve == 0 ? .infinity : Double(disk.freeBytes) / Double(reserve)
        }
        return disks.compactMap { try? DiskSpace(at: $0) }.min { reserves($0) < reserves($1) }
    }

    /// Claims room for work in one of the replica's folders.
    public func claim(_ work: DiskWork, in folder: String) throws(DiskShortage) -> DiskClaim {
        try DiskClaim(work, in: disk(of: folder), host: HostDisks.directory(ofReplica: path))
    }
}
