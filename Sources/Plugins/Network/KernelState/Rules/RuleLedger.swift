package import Basics

/// Tells this process's nftables transactions from those of other programs. Pure.
///
/// The kernel names the tables of each transaction. One write makes one transaction on each of
/// its tables, so any further one is another program's.
package struct RuleLedger: Sendable {
    private static let doubtMillisecondsMax: UInt64 = 2_000

    /// Grows whenever another program may have changed any table.
    package private(set) var foreignChanges: Int = 0
    /// The kernel's number of the last transaction that is accounted for.
    private(set) var generation: UInt32
    /// Only of the tables that were asked for.
    private var versions: [TableName: Int] = [:]
    /// The transactions on each table since its write began.
    private var writing: [TableName: Int] = [:]
    /// Up to `generation` no event is missing, and this process has since made `commits`.
    private var settled: (generation: UInt32, commits: UInt32)
    private var lostSince: MonotonicTime?

    package init(generation: UInt32) {
        self.generation = generation
        settled = (generation, 0)
    }

    /// A number that changes whenever another program may have changed the table.
    package mutating func version(of table: TableName) -> Int {
        let version: Int = versions[table] ?? 0
        versions[table] = version
        return version
    }

    /// A table has one write at a time.
    package mutating func beginWrite(_ tables: [TableName]) {
        for table in tables { writing[table] = 0 }
    }

    /// The events that the write has caused must be recorded first.
    package mutating func endWrite(_ tables: [TableName], succeeded: Bool) {
        if succeeded { settled.commits &+= UInt32(tables.count) }
        for table in tables where writing.removeValue(forKey: table) ?? 0 > (succeeded ? 1 : 0) {
            suspect(table)
        }
    }

    package mutating func record(transaction: UInt32, on tables: Set<TableName>) {
        generation = transaction
        for table in tables {
            if let count = writing[table] { writing[table] = count + 1 } else { suspect(table) }
        }
    }

    package mutating func recordLoss(now: MonotonicTime) { lostSince = lostSince ?? now }

    /// Lost events are harmless if this process has made all transactions since. That can be told
    /// only between writes. `current` asks the kernel for its generation.
    package mutating func settle(now: MonotonicTime, current: () -> UInt32?) {
        if let since = lostSince {
            guard writing.isEmpty || now.milliseconds(since: since) > Self.doubtMillisecondsMax
            else { return }
            let latest: UInt32? = current()
            if !writing.isEmpty || latest != settled.generation &+ settled.commits {
                for table in versions.keys { suspect(table) }
            }
            (generation, lostSince) = (latest ?? generation, nil)
        }
        if writing.isEmpty { settled = (generation, 0) }
    }

    private mutating func suspect(_ table: TableName) {
        versions[table]? += 1
        foreignChanges += 1
    }
}
