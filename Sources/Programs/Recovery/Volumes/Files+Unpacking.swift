import Backup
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
    static func unpackVolume(
        _ archive: @escaping BackupFile.Source, in work: String, to target: String,
        take: @escaping (Int) throws -> Void
    ) throws -> String? {
        defer { remove(work) }
        let reader = TarReader {
            let piece: Bytes? = try archive()
            try take(piece?.count ?? 0)
            return piece
        }
        let refused: [String: TreeUnpacker.Omissions]
        do {
            try makeDirectories(work)
            refused = try TreeUnpacker.unpack(reader.next, into: work)
        } catch let error where error is DiskShortage || RestoreRoom.isShortage(error) {
            throw CommandError("the disk is too full for the volume: \(error)")
        }
        let trees: [String] = try directories(in: work)
        guard trees.count == 1, linkTarget("\(work)/\(trees[0])") == nil else {
            throw CommandError("the archive does not hold one directory")
        }
        try HostProgram.output("sync", ["--file-system", work], within: HostProgram.bulkDeadline)
        try moveVolume("\(work)/\(trees[0])", to: target)
        try syncFolder(of: target)
        return refused[trees[0]]?.text
    }
}
