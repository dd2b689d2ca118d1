/// Entries that no archive in a folder has, though a later one goes on behind them.
public struct ArchiveGap: Sendable, Hashable, CustomStringConvertible {
    public let first: UInt64
    public let last: UInt64
    /// The archive that goes on.
    public let path: String
    /// Whether a snapshot was taken there: what comes behind it can be had back.
    public let isBridged: Bool

    /// - Parameters:
    ///   - archives: by their first entry.
    ///   - snapshots: the entries that the folder's snapshots reach to.
    public static func all(
        between archives: [ArchiveFile], snapshots: [UInt64]
    ) -> [ArchiveGap] {
        guard let oldest = archives.first else { return [] }
        var gaps: [ArchiveGap] = []
        var end = snapshots.min() ?? max(1, oldest.first) - 1
        for file in archives {
            if file.first > end + 1 {
                gaps.append(
                    ArchiveGap(
                        first: end + 1, last: file.first - 1, path: file.path,
                        isBridged: snapshots.contains { file.first - 1...file.last ~= $0 }))
            }
            end = max(end, file.last)
        }
        return gaps
    }

    public var description: String {
        "entries \(first) to \(last) of the log are missing before \(path)"
    }
}
