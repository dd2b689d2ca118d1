public import Raft

/// Gathers entries from the records of a log, until there are enough.
///
/// A log may have an entry more than once: the last one counts. Of those that the log notes as
/// committed no other one comes, so that a window can end there and the rest of the log can wait.
public struct LogWindow: Sendable {
    /// The last entry before the window, and the last one of all that are wanted.
    private let previous: UInt64
    private let last: UInt64
    private let bytesMax: Int
    private var entries: [Entry] = []
    /// About what they take.
    public private(set) var bytes = 0
    /// The entry with which there are enough.
    private var filling: UInt64?
    /// Entries up to here are not replaced any more.
    private var commit: UInt64 = 0
    /// The commit index of the newest hard state. It stands before the entries of its write, which
    /// may replace some that it covers.
    private var told: UInt64 = 0

    /// - Parameter last: an entry that is applied.
    public init(behind previous: UInt64, through last: UInt64, bytesMax: Int) {
        self.previous = previous
        self.last = last
        self.bytesMax = bytesMax
    }

    public mutating func take(_ record: LogRecord) {
        switch record {
        case .hardState(let state): (commit, told) = (told, state.commit)
        case .entry(let entry):
            guard entry.index > previous, entry.index <= last else { return }
            cut(behind: entry.index - 1)
            entries.append(entry)
            bytes += Self.size(entry)
            if filling == nil, bytes >= bytesMax || entry.index == last { filling = entry.index }
        case .snapshot(let mark): if mark.isInstalled { cut(behind: 0) }
        case .lost: break
        }
    }

    /// Lets go of the entries behind one.
    public mutating func cut(behind index: UInt64) {
        while let last = entries.last, last.index > index {
            entries.removeLast()
            bytes -= Self.size(last)
            if filling == last.index { filling = nil }
        }
    }

    private static func size(_ entry: Entry) -> Int { entry.payload.count + 32 }

    public var isFull: Bool { filling.map { $0 <= commit } ?? false }

    /// Reads entries of a log that goes on being written, from behind `previous` on. What a log
    /// has after them need not be whole.
    ///
    /// - Parameters:
    ///   - last: An entry that is applied.
    ///   - bytesMax: About what they take together.
    public static func read(
        _ files: any LogFiles, clusterID: UInt64, behind previous: UInt64, through last: UInt64,
        bytesMax: Int
    ) throws(LogError) -> ArraySlice<Entry> {
        var window = LogWindow(behind: previous, through: last, bytesMax: bytesMax)
        do throws(LogError) {
            _ = try LogScan.scan(
                files, clusterID: clusterID, behind: previous, cut: { window.cut(behind: $0) }
            ) { record, _, _ in
                window.take(record)
                // Ends the scan.
                return window.isFull ? "the window is full" : nil
            }
        } catch {
            guard window.isFull else { throw error }
        }
        return window.content
    }

    /// As `read`, but with the entry `index` itself in front if the log has it, whatever its size.
    public static func read(
        _ files: any LogFiles, clusterID: UInt64, from index: UInt64, through last: UInt64,
        bytesMax: Int
    ) throws(LogError) -> ArraySlice<Entry> {
        let found = try read(
            files, clusterID: clusterID, behind: max(1, index) - 1, through: last,
            bytesMax: bytesMax)
        guard let first = found.first, first.index == index, found.count == 1 else { return found }
        return try [first]
            + read(files, clusterID: clusterID, behind: index, through: last, bytesMax: bytesMax)
    }

    /// The first entry, and as many behind it as `bytesMax` has room for, but one at least.
    public static func piece(of entries: ArraySlice<Entry>, bytesMax: Int) -> ArraySlice<Entry> {
        var bytes = 0
        var count = 0
        for entry in entries {
            if count > 0 { bytes += size(entry) }
            if count > 1, bytes > bytesMax { break }
            count += 1
        }
        return entries.prefix(count)
    }

    /// What the window has when it is full, or when the log has ended.
    public var content: ArraySlice<Entry> {
        guard isFull, let filling else { return entries[...] }
        return entries.prefix { $0.index <= filling }
    }
}
