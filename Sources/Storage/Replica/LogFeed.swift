import Basics
import Glibc
import Raft
import ReplicaCore
import WriteAheadLog

/// Reads entries from the log's files for members that are further behind than memory reaches.
///
/// A segment has to be read from its beginning on, so more is read than one append takes, and the
/// rest is kept for the next ones.
final class LogFeed: Sendable {
    private struct Window {
        var member: UInt64
        var entries: ArraySlice<Entry>
    }

    private static let windowBytes = 8 << 20
    private static let windowsMax = 2
    /// A segment that is recycled looks damaged for a moment.
    private static let attempts = 3

    private let directory: ReplicaDirectory
    private let clusterID: UInt64
    private let windows = Locked<[Window]>([])

    init(_ directory: ReplicaDirectory, clusterID: UInt64) {
        self.directory = directory
        self.clusterID = clusterID
    }

    /// Blocks. None if the log has them no more, or they are damaged.
    func entries(for read: StoredRead, through last: UInt64, bytesMax: Int) -> [Entry] {
        var found = windows.withLock { windows in
            windows.first { $0.member == read.member }?.entries ?? []
        }
        if !Self.reaches(found, behind: read.after) {
            found = readFiles(from: read.after, through: last)
        }
        found = found.drop { $0.index < read.after }
        let piece = LogWindow.piece(of: found, bytesMax: bytesMax)
        let rest = found.dropFirst(max(0, piece.count - 1))
        windows.withLock { windows in
            windows.removeAll { $0.member == read.member }
            // The last of what is sent now says what comes before the next append.
            if rest.count > 1 { windows.append(Window(member: read.member, entries: rest)) }
            if windows.count > Self.windowsMax { windows.removeFirst() }
        }
        return Array(piece)
    }

    private static func reaches(_ entries: ArraySlice<Entry>, behind index: UInt64) -> Bool {
        guard let first = entries.first, let last = entries.last else { return false }
        return first.index <= index && last.index > index
    }

    private func readFiles(from index: UInt64, through last: UInt64) -> ArraySlice<Entry> {
        let files = DirectoryLogFiles(path: directory.log, isReadOnly: true)
        for attempt in 0..<Self.attempts {
            if attempt > 0 { usleep(20_000) }
            let found = try? LogWindow.read(
                files, clusterID: clusterID, from: index, through: last,
                bytesMax: Self.windowBytes)
            if let found { return found }
        }
        return []
    }
}
