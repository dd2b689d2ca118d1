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

    /// A step holds so many bytes of keys: twice what the entries of a replica's round can have.
    private static let doomedKeyBytesMax: Int = 4 << 20

    /// Long keys that a step takes, or twice as many as its batch may have put. Their names lie all
    /// over the indexes, so LMDB copies several pages for each.
    private static let longKeysPerStep: Int = 256

    /// What one change makes superfluous.
    private struct Doomed {
        var change: RecordPosition
        var previous: RecordPosition?
        var isItself: Bool = false
        /// The entries of its key in history, up to a position.
        var history: (key: Bytes, before: RecordPosition)?
    }

    /// Looks at `count` records at most, and at none behind a revision: each of them makes only
    /// older ones superfluous, or itself. It also ends after the record with which it has read or
    /// erased `chunksMax` chunks.
    mutating func removeCompacted(
        records count: Int, chunksMax: Int, through last: Int64
    ) throws(KeyspaceError) {
        guard stored.isCompacting, count > 0 else { return }
        let (found, rest) = try findCompacted(count, chunksMax: chunksMax, through: last)
        var erased: Int = 0
        for doomed in found {
            guard erased < chunksMax else {
                stored.compactScan = doomed.change
                return
            }
            if let (key, before) = doomed.history { try eraseHistory(of: key, before: before) }
            if let previous = doomed.previous { erased += try eraseRecord(at: previous) }
            if doomed.isItself { erased += try eraseRecord(at: doomed.change) }
            if Mutant.isOn(.hashFollowsCompaction), erased > 0 { stored.contentHash &-= 1 }
        }
        let target: Int64 = stored.state.compactRevision
        stored.compactScan = rest ?? RecordPosition(revision: target, sub: 0)
        if rest == nil { stored.compactDone = target }
    }

    /// Answers what is superfluous, and where the scan goes on unless it has come to its end.
    private func findCompacted(
        _ count: Int, chunksMax: Int, through last: Int64
    ) throws(KeyspaceError) -> (found: [Doomed], rest: RecordPosition?) {
        let target = stored.state.compactRevision
        var found: [Doomed] = []
        let view = view
        var walk = try RecordWalk(view, from: stored.compactScan)
        var (chunks, keyBytes): (Int, Int) = (0, 0)
        var longKeysLeft: Int = max(
            Self.longKeysPerStep, 2 * min(events.puts, events.putBytes / KeyName.shortBytesMax))
        while let record = unsafe try walk.next()?.record, record.position.revision <= target {
            let position = record.position
            if found.count == count || chunks >= chunksMax || keyBytes >= Self.doomedKeyBytesMax
                || longKeysLeft == 0 || position.revision > last
            {
                return (found, position)
            }
            chunks += RecordHeader.chunks(ofContentBytes: record.header.contentBytes)
            var doomed = Doomed(change: position)
            let previous = record.header.previous
            // Only an etcd transaction that puts and deletes a key in two nested transactions
            // changes it twice on one revision.
            if previous != .none, previous.revision < target { doomed.previous = previous }
            let isPast = position.revision < target || Mutant.isOn(.compactionDropsDeletion)
            if record.header.isDelete, isPast {
                doomed.isItself = true
                doomed.history = (record.key, before: position.next)
            } else if record.header.isInHistory, previous != .none {
                // Until now an older entry stood for the key, though its record was gone. A put on
                // the compact revision itself stays, and its entry with it.
                let isGone = previous.revision < target
                doomed.history = (record.key, before: isGone ? position : previous)
            }
            if let key: Bytes = doomed.history?.key {
                keyBytes += key.count
                if KeyName.isLong(key) { longKeysLeft -= 1 }
            }
            found.append(doomed)
        }
        return (found, nil)
    }
}
