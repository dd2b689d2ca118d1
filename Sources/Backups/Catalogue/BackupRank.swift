package import Basics

/// What decides which of two backups is the newer one. A clock can be wrong, so it comes last.
///
/// The backups of one store form a line, which revisions order. A restore begins a new line in a
/// later billion of revisions than any backup that it can see.
package struct BackupRank: Sendable, Hashable {
    /// A restore raises the revision by a multiple of this.
    package static let lineRevisions: Int64 = 1_000_000_000

    package let line: String
    /// Nil if only a name of release 0.4 or earlier is known. Such backups come first in a line.
    package var revision: Int64?
    package let time: WallTime

    package init(line: String, revision: Int64?, time: WallTime) {
        (self.line, self.revision, self.time) = (line, revision, time)
    }

    /// The name of the line of the store with this id.
    package static func line(of clusterID: UInt64) -> String {
        String(String(clusterID | 1 << 63, radix: 16).suffix(8))
    }

    package var billion: Int64 { (revision ?? 0) / Self.lineRevisions }
    var inLine: (Int64, WallTime) { (revision ?? 0, time) }

    /// Sorts by line, and then by revision. Lines that end in the same billion were begun without
    /// knowledge of each other, so only the dates of their last backups can order them.
    package static func oldestFirst<Item>(_ items: [Item], by rank: (Item) -> BackupRank) -> [Item]
    {
        let lines = Dictionary(grouping: items) { rank($0).line }.values.map { line in
            let sorted: [Item] = line.sorted { rank($0).inLine < rank($1).inLine }
            let last: BackupRank = rank(sorted[sorted.count - 1])
            return (order: (last.billion, last.time, last.line), items: sorted)
        }
        return lines.sorted { $0.order < $1.order }.flatMap(\.items)
    }
}
