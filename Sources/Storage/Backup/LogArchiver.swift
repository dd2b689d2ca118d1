public import Disks
import Raft
import WriteAheadLog

/// Copies what a replica has applied from its log into archive files.
///
/// It reads the log's files, which the replica goes on writing, and never the replica's memory:
/// so a killed process loses nothing, the next one goes on where the folder ends.
public struct LogArchiver: Sendable {
    public enum Outcome: Sendable, Equatable {
        case upToDate
        case archived(first: UInt64, last: UInt64)
        /// The log begins later than the archive ends: entries were released before they were
        /// archived. A new snapshot has to bridge the gap.
        case gap(after: UInt64, before: UInt64)
    }

    private let log: String
    private let folder: String
    private let clusterID: UInt64
    private let windowBytes: Int
    private let room: DiskClaim?

    /// - Parameter windowBytes: payload of one file, and so of what is in memory at a time; about.
    /// - Parameter room: is asked before each write.
    public init(
        log: String, folder: String, clusterID: UInt64, windowBytes: Int = 32 << 20,
        room: DiskClaim? = nil
    ) {
        self.log = log
        self.folder = folder
        self.clusterID = clusterID
        self.windowBytes = windowBytes
        self.room = room
    }

    /// Archives the entries up to `applied` that are not archived yet.
    ///
    /// - Parameter snapshots: the entries that the oldest and the newest snapshot of the folder
    ///   reach to. What the oldest has nobody replays; and the archive may go on behind the newest
    ///   if the log does not reach further back.
    public func catchUp(
        applied: UInt64, snapshots: ClosedRange<UInt64>
    ) throws(BackupError) -> Outcome {
        var done = max(try ArchiveFile.end(in: folder), snapshots.lowerBound)
        var begin: UInt64?
        while done < applied {
            let entries = try read(behind: done, through: applied)
            guard let first = entries.first, let last = entries.last else { break }
            guard first.index == done + 1 || first.index <= snapshots.upperBound + 1 else {
                return .gap(after: done, before: first.index)
            }
            try ArchiveFile.write(entries, clusterID: clusterID, folder: folder, room: room)
            begin = begin ?? first.index
            done = last.index
        }
        return begin.map { .archived(first: $0, last: done) } ?? .upToDate
    }

    /// The next entries, as many as go into one file.
    private func read(
        behind index: UInt64, through applied: UInt64
    ) throws(BackupError) -> ArraySlice<Entry> {
        do throws(LogError) {
            return try LogWindow.read(
                DirectoryLogFiles(path: log, isReadOnly: true), clusterID: clusterID,
                behind: index, through: applied, bytesMax: windowBytes)
        } catch {
            throw BackupError(error)
        }
    }
}
