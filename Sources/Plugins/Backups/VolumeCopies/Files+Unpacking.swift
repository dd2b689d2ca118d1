package import Backup
import Basics
import Disks
import Host

extension Files {
    /// Makes the one tree of a tar archive appear at `target`, whole and synced or not at all.
    ///
    /// - Parameters:
    ///   - work: a folder to make on the same file system, which is removed again.
    ///   - take: is asked for room before bytes are written.
    /// - Returns: what this host refused of the tree.
    package static func unpackVolume(
        _ archive: @escaping BackupFile.Source, in work: String, to target: String,
        take: @escaping (Int) throws -> Void,
        reading: (@escaping BackupFile.Source) -> ArchiveEntry.Source = { TarReader($0).next }
    ) throws -> String? {
        defer { remove(work) }
        let entries = reading {
            let piece: Bytes? = try archive()
            try take(piece?.count ?? 0)
            return piece
        }
        let refused: [String: TreeUnpacker.Omissions] = try namingShortage {
            try makeDirectories(work)
            return try TreeUnpacker.unpack(entries, into: work)
        }
        return refused[try placeVolume(in: work, at: target)]?.text
    }

    /// Says so if the writing of a volume fails for lack of room.
    static func namingShortage<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let error
            where error is DiskShortage || RestoreRoom.isShortage(error)
        {
            throw HostError("the disk is too full for the volume: \(error)")
        }
    }

    /// In hexadecimal.
    package static func sha256(_ path: String) throws -> String {
        String(
            try HostProgram.output(
                "sha256sum", ["--zero", "--", path], within: HostProgram.bulkDeadline
            ).prefix(64))
    }

    static func syncFileSystem(of path: String) throws {
        try HostProgram.output("sync", ["--file-system", path], within: HostProgram.bulkDeadline)
    }

    /// Syncs the one tree in `work` and moves it to `target`. Returns the name that it had.
    @discardableResult
    static func placeVolume(in work: String, at target: String) throws -> String {
        let trees: [String] = try directories(in: work)
        guard trees.count == 1, linkTarget("\(work)/\(trees[0])") == nil else {
            throw HostError("the archive does not hold one directory")
        }
        try syncFileSystem(of: work)
        try moveVolume("\(work)/\(trees[0])", to: target)
        try syncFolder(of: target)
        return trees[0]
    }
}
