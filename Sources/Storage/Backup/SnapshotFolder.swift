import Basics
public import Disks
public import Keyspace

/// A folder of snapshots taken by the clock, and of archives of the log.
public struct SnapshotFolder: Sendable {
    public typealias Found = (path: String, header: SnapshotHeader)

    public let path: String

    public init(_ path: String) {
        self.path = path
    }

    public func make() throws(BackupError) {
        try FolderContent.make(path)
    }

    /// What the snapshots say of themselves, the one that reaches furthest last. Files of other
    /// clusters are an error: the folder is another cluster's.
    public func headers(clusterID: UInt64) throws(BackupError) -> [SnapshotHeader] {
        let found = Self.oldestFirst(try snapshots())
        if let (path, _) = found.first(where: { $0.header.clusterID != clusterID }) {
            throw BackupError("\(path) is of another cluster: give a folder of its own")
        }
        return found.map(\.header)
    }

    /// Moves the files of the cluster from which this one was restored into a subfolder, and
    /// returns its path. Nil if there are none, or if this cluster has already used the folder: two
    /// running clusters must not take turns at it.
    public func setAsidePredecessor(of clusterID: UInt64) throws(BackupError) -> String? {
        func subfolder(_ id: UInt64) -> String { "\(path)/cluster-\(String(id, radix: 16))" }
        let found: [Found] = try snapshots()
        guard let last = found.last, !found.contains(where: { $0.header.clusterID == clusterID }),
            !FolderContent.exists(subfolder(clusterID))
        else { return nil }
        let aside: String = subfolder(last.header.clusterID)
        try FolderContent.make(aside)
        // Snapshots go last: while one is left, the next call finishes the job.
        for file in try ArchiveFile.all(in: path).map(\.path) + found.map(\.path) {
            try FolderContent.move(file, to: aside + String(file.dropFirst(path.count)))
        }
        return aside
    }

    public func gaps() throws(BackupError) -> [ArchiveGap] {
        ArchiveGap.all(
            between: try ArchiveFile.all(in: path), snapshots: try snapshots().map(\.header.index))
    }

    /// Files that have a header at least.
    private func snapshots() throws(BackupError) -> [Found] {
        var found: [Found] = []
        for name in try FolderContent.names(path) where name.hasSuffix(".snapshot") {
            let file = path + "/" + name
            if let header = try? SnapshotFile.header(file) { found.append((file, header)) }
        }
        return found
    }

    /// While nothing is written, snapshots that reach equally far are taken; then the time counts.
    private static func oldestFirst(_ snapshots: [Found]) -> [Found] {
        snapshots.sorted { left, right in
            (left.header.index, left.header.createdMilliseconds, left.path)
                < (right.header.index, right.header.createdMilliseconds, right.path)
        }
    }

    /// Named by time and revision.
    ///
    /// - Parameter room: is asked before each write.
    public func save(
        _ keyspace: Keyspace, clusterID: UInt64, room: DiskClaim?
    ) throws(BackupError) -> SnapshotHeader {
        let now = WallTime.nowMilliseconds()
        let time = WallTime(milliseconds: now).rfc3339.filter { $0 != "-" && $0 != ":" }
        let folder = path
        return try Backup.keyspace { () throws(KeyspaceError) in
            let stream = try keyspace.snapshot(clusterID: clusterID, createdMilliseconds: now)
            return try SnapshotFile.save(
                stream, to: "\(folder)/\(time)-revision-\(stream.header.revision).snapshot",
                room: room)
        }
    }

    /// Keeps the newest `count` snapshots, and the archives that a restore from them needs. If none
    /// of them reads back intact, it keeps the older ones too, as far back as one that does.
    public func retain(_ count: Int) throws(BackupError) {
        let (found, archives) = (try snapshots(), try ArchiveFile.all(in: path))
        var superfluous: [String] = Self.superfluous(found, archives, keeping: count)
        if !superfluous.isEmpty {
            let intact: Int? = Self.oldestFirst(found).lastIndex {
                (try? SnapshotFile.verifyChecksums($0.path)) != nil
            }
            superfluous =
                intact.map {
                    Self.superfluous(found, archives, keeping: max(count, found.count - $0))
                } ?? []
        }
        for file in superfluous { try FolderContent.remove(file) }
        try removeHalfWritten()
    }

    /// What killed processes left. Another one may be writing here, as a leader that does not know
    /// yet that it is none any more.
    public func removeHalfWritten() throws(BackupError) {
        let files = try FolderContent.names(path).filter { $0.hasSuffix(".new") }
        for file in files.map({ path + "/" + $0 }) where FolderContent.isIdle(file) {
            try FolderContent.remove(file)
        }
    }

    /// The files that go where the newest `count` snapshots stay, one at least: the oldest first.
    public static func superfluous(
        _ snapshots: [Found], _ archives: [ArchiveFile], keeping count: Int
    ) -> [String] {
        let sorted = oldestFirst(snapshots)
        let kept = sorted.suffix(max(1, count))
        guard let oldest = kept.first else { return [] }
        let unneeded = archives.filter { $0.last <= oldest.header.index }
        return sorted.dropLast(kept.count).map { $0.path } + unneeded.map { $0.path }
    }
}
