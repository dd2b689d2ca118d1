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
    /// Whether it is from a period that a rollback of its store has discarded. Such backups come
    /// before all others in their line.
    package var isAbandoned: Bool = false

    package init(line: String, revision: Int64?, time: WallTime) {
        (self.line, self.revision, self.time) = (line, revision, time)
    }

    /// The name of the line of the store with this id.
    package static func line(of clusterID: UInt64) -> String {
        String(String(clusterID | 1 << 63, radix: 16).suffix(8))
    }

    package var billion: Int64 { (revision ?? 0) / Self.lineRevisions }
    var inLine: (Int, Int64, WallTime) { (isAbandoned ? 0 : 1, revision ?? 0, time) }

    /// Sets `isAbandoned` in the ranks of one line, whose store stands at the revision `reached`.
    ///
    /// A backup is ahead of its store if that was rolled back, as with its virtual machine. It
    /// still has the newest data until the store has been backed up again. A date in the future
    /// cannot tell whether that has happened, and is taken to mean that it has.
    package static func markingAbandoned(_ line: [BackupRank], reached: Int64, now: WallTime)
        -> [BackupRank]
    {
        let current: [BackupRank] = line.filter { $0.revision ?? 0 <= reached }
        guard let newest = current.max(by: { $0.inLine < $1.inLine }) else { return line }
        return line.map {
            var rank: BackupRank = $0
            rank.isAbandoned =
                rank.revision ?? 0 > reached && (rank.time <= newest.time || now < rank.time)
            return rank
        }
    }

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
