import Basics
public import Disks
import Glibc
import Host
public import Keyspace

/// The keyspace of a directory, changed as a whole.
extension ReplicaDirectory {
    /// Writes one of the replica's own snapshot files, unless that would take the disk's last
    /// bytes.
    public func saveSnapshot(
        of keyspace: Keyspace, clusterID: UInt64, written: ChunkedFile.Progress = { _ in }
    ) throws(KeyspaceError) -> SnapshotHeader {
        let room: DiskClaim
        do throws(DiskShortage) { room = try claim(.logSnapshot, in: snapshots) } catch {
            throw KeyspaceError(.noSpace, error.description)
        }
        defer { room.release() }
        return try save(
            try keyspace.snapshot(clusterID: clusterID), of: keyspace, room: room, written: written)
    }

    /// Commits the keyspace first, so that no snapshot of the replica's own is ahead of its file.
    public func save(
        _ stream: SnapshotStream, of keyspace: Keyspace, room: DiskClaim? = nil,
        written: ChunkedFile.Progress = { _ in }
    ) throws(KeyspaceError) -> SnapshotHeader {
        try keyspace.sync()
        return try SnapshotFile.save(
            stream, to: snapshot(index: stream.header.index), room: room, written: written)
    }

    /// The part of a commit that waits for the disk. Returns what the core is to hear of it.
    public func finishCommit(of keyspace: Keyspace) -> ReplicaInput {
        do {
            try keyspace.finishCommit()
            if let members: Bytes = try keyspace.meta(Keyspace.membershipName) { try note(members) }
            return .committed(nil)
        } catch let error as KeyspaceError where error.code == .closed {
            // A peer's snapshot has taken the state's place, or is about to.
            return .committed(nil)
        } catch {
            return .committed(ReplicaFailure(wrapping: error))
        }
    }

    /// Puts the keyspace of a snapshot file in the place of what is there; it is prepared, or made
    /// now. A diverged keyspace is kept in `damagedKeyspace` if there is room.
    public func replaceKeyspace(
        bySnapshot file: String, _ identity: ReplicaIdentity, options: Keyspace.Options
    ) throws(ReplicaFailure) -> Keyspace {
        do {
            let prepared = keyspacePrepared(index: try SnapshotFile.header(file).index)
            if !FileSystem.exists(prepared) {
                try SnapshotFile.restore(file, into: prepared, options: options)
            }
            if FileSystem.exists(diverged), FileSystem.exists(keyspaceFile), hasRoomForTwo {
                try setKeyspaceAside()
            }
            try installKeyspace(from: prepared)
            try FileSystem.remove(diverged)
            // Syncs that removal: after a power cut the state must not pass for the wrong one.
            try write(identity)
            let opened = try openKeyspace(options)
            try opened.beginNotingApplied()
            return opened
        } catch {
            throw ReplicaFailure(wrapping: error)
        }
    }

    var keyspaceFile: String { keyspace + "/" + Keyspace.fileName }

    /// Leaves the folder and whatever else is in it, because it may be a link or a mount point.
    func removeKeyspace() throws { try Self.removeKeyspace(in: keyspace) }

    /// Moves the keyspace to `damagedKeyspace`, in the place of the one before.
    func setKeyspaceAside() throws {
        let target: String = damagedKeyspace
        if Files.linkTarget(target) != nil { try FileSystem.remove(target) }
        try Self.moveKeyspace(from: keyspace, to: target)
        try FileSystem.syncDirectory(keyspace)
    }

    /// Replaces the keyspace by the one in a folder of `besideKeyspace`, and removes that folder.
    func installKeyspace(from folder: String) throws {
        try Self.moveKeyspace(from: folder, to: keyspace)
        try FileSystem.removeTree(folder)
    }

    private static func removeKeyspace(in folder: String) throws {
        let names: [String] = try Keyspace.fileNames(in: folder)
        for name in names { try FileSystem.remove(folder + "/" + name) }
        // No power cut may bring a mark or a journal back beside another keyspace's file.
        if !names.isEmpty { try FileSystem.syncDirectory(folder) }
    }

    /// The mark goes last: a file that has served is never found in `source` without it.
    private static func moveKeyspace(from source: String, to target: String) throws {
        try FileSystem.makeDirectory(target)
        try FileSystem.syncDirectory(Files.folder(of: target))
        try removeKeyspace(in: target)
        let names: [String] = try Keyspace.fileNames(in: source)
        for isMark in [false, true] {
            let group: [String] = names.filter { ($0 == KeyspaceMark.fileName) == isMark }
            for name in group { try FileSystem.rename(source + "/" + name, target + "/" + name) }
            if !group.isEmpty { try FileSystem.syncDirectory(target) }
        }
    }

    /// Opens the keyspace with a buffer that fits into what its disk keeps in reserve.
    func openKeyspace(_ options: Keyspace.Options) throws(KeyspaceError) -> Keyspace {
        var options: Keyspace.Options = options
        if let disk = try? DiskSpace(at: keyspace), disk.totalBytes > 0 {
            let limit = Int(SpaceLimits(totalBytes: disk.totalBytes).lastBytes)
            options.buffer.commitBytes = min(options.buffer.commitBytes, limit)
        }
        return try Keyspace.open(directory: keyspace, options: options)
    }

    /// Whether a second keyspace file would leave room for a snapshot of it.
    var hasRoomForTwo: Bool {
        var status = stat()
        guard unsafe stat(keyspaceFile, &status) == 0,
            let disk = try? DiskSpace(at: keyspace)
        else { return true }
        return disk.freeBytes / 512 / 2 > status.st_blocks
    }

    /// After a round of the core failed: if the keyspace is damaged, the next start is told to set
    /// it aside and to build it anew. Answers what to end with, which then is not final.
    public func noteDamage(of failure: ReplicaFailure) -> ReplicaFailure {
        guard var damage = failure.damage else { return failure }
        var failure = failure
        // An entry that fails its checksum knows its table and key, not its file.
        let file: String = keyspaceFile
        if !damage.contains(file) {
            damage = "\(file): \(damage)"
            failure.description = "\(file): \(failure.description)"
        }
        do throws(KeyspaceError) {
            try KeyspaceMark.damaged(damage).write(directory: keyspace)
            failure.fatalExit = nil
        } catch {
            failure.description += "; and it cannot be marked as damaged: \(error)"
        }
        return failure
    }

    /// Files of the replica's own behind an entry, but for the newest.
    public func removeSentSnapshots(behind index: UInt64) throws(ReplicaFailure) {
        for sent in try snapshotIndexes().dropLast() where sent > index {
            try FileSystem.remove(snapshot(index: sent))
        }
    }

    public func removeSnapshots(before index: UInt64) throws(ReplicaFailure) {
        for old in try snapshotIndexes() where old < index {
            try FileSystem.remove(snapshot(index: old))
        }
        if index > 0 { try removePrepared(through: index - 1) }
    }
}
