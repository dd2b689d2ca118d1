import Basics
import LMDB

// Compaction at C keeps of every key the newest change up to C, unless that is a deletion before
// C, and everything from C on: what a read at C or later needs, and what a watch from C on
// delivers. Readers go by the compact revision at once; the records are removed afterwards, some
// with each batch, by walking the changes since the last compaction once: each of them makes the
// change before it, of the same key, superfluous.

extension Applier {
    mutating func compact(to target: Int64) throws(KeyspaceError) -> Result<Int64, StoreError> {
        let old = stored.state.compactRevision
        if target <= old { return .failure(.compacted(at: old)) }
        if target > revision { return .failure(.futureRevision) }
        stored.compactEnd = try view.roundedUp(target)
        stored.state.compactRevision = target
        // A deletion at the old compact revision was kept, and may go now.
        let again = RecordPosition(revision: old, sub: 0)
        if again < stored.compactScan { stored.compactScan = again }
        return .success(revision)
    }

    private struct Doomed {
        var records: [RecordPosition] = []
        /// Keys whose entries in history go, up to a position.
        var history: [(key: Bytes, before: RecordPosition)] = []
    }

    /// Looks at `count` records at most, and at none behind a revision: each of them makes only
    /// older ones superfluous, or itself.
    mutating func removeCompacted(records count: Int, through last: Int64) throws(KeyspaceError) {
        guard stored.isCompacting, count > 0 else { return }
        let doomed = try findCompacted(count, through: last)
        for item in doomed.history { try eraseHistory(of: item.key, before: item.before) }
        for position in doomed.records {
            try eraseRecord(at: position)
            if Mutant.isOn(.hashFollowsCompaction) { stored.contentHash &-= 1 }
        }
    }

    /// Moves the scan on, and answers what it found to be superfluous.
    private mutating func findCompacted(
        _ count: Int, through last: Int64
    ) throws(KeyspaceError) -> Doomed {
        let target = stored.state.compactRevision
        var doomed = Doomed()
        let view = view
        var walk = try RecordWalk(view, from: stored.compactScan)
        var seen = 0
        while let record = unsafe try walk.next()?.record, record.position.revision <= target {
            let position = record.position
            if seen == count || position.revision > last {
                stored.compactScan = position
                return doomed
            }
            seen += 1
            let previous = record.header.previous
            // Only an etcd transaction that puts and deletes a key in two nested transactions
            // changes it twice on one revision.
            if previous != .none, previous.revision < target { doomed.records.append(previous) }
            let isPast = position.revision < target || Mutant.isOn(.compactionDropsDeletion)
            if record.header.isDelete, isPast {
                doomed.records.append(position)
                doomed.history.append((record.key, before: position.next))
            } else if record.header.isInHistory, previous != .none {
                // Until now an older entry stood for the key, though its record was gone. A put on
                // the compact revision itself stays, and its entry with it.
                let isGone = previous.revision < target
                doomed.history.append((record.key, before: isGone ? position : previous))
            }
        }
        stored.compactScan = RecordPosition(revision: target, sub: 0)
        stored.compactDone = target
        return doomed
    }
}
