import Basics
import LMDB

extension Keyspace {
    /// The changes of some keys, as `ChangeIndex` describes them.
    package func changes(_ request: ChangeRequest) -> Result<[KeyChange]?, StoreError> {
        options.metrics.ranges.add()
        return read { view throws(KeyspaceError) in
            if request.through > view.state.revision { return .failure(.futureRevision) }
            if request.after < view.state.compactRevision {
                return .failure(.compacted(at: view.state.compactRevision))
            }
            return .success(try view.changes(request))
        }
    }
}

/// The changes of some keys up to a revision, by revision, as `history` has them.
struct IndexedChanges {
    var changes: [KeyChange] = []
    var through: Int64
    /// The keys and changes that were looked at.
    var steps: Int

    /// Keeps the first `count` changes, and the others of their last revision.
    fileprivate mutating func trim(to count: Int) {
        changes.sort { $0.revision < $1.revision }
        guard changes.count > count else { return }
        through = changes[count - 1].revision
        changes.removeAll { [through] in $0.revision > through }
    }
}

extension StateView {
    /// A key that is held counts as a further step for so many bytes, which bounds the memory.
    private static let keyBytesPerStep: Int = 256
    /// About so many ranges are compared with a record's key in the time of one step.
    private static let comparisonsPerStep: Int = 64

    /// Goes by the keys or, if the revisions are fewer than those, by the records.
    fileprivate func changes(_ request: ChangeRequest) throws(KeyspaceError) -> [KeyChange]? {
        guard request.after < request.through else { return [] }
        let (ranges, low, high) = (request.ranges, request.after, try roundedUp(request.through))
        let walk = Int(high - low) * (1 + ranges.count / Self.comparisonsPerStep)
        let stepsMax: Int = min(walk, request.stepsMax)
        if let found = try indexedChanges(in: ranges, after: low, through: high, stepsMax) {
            return found.changes
        }
        guard walk <= request.stepsMax else { return nil }
        return try recordedChanges(in: ranges, after: low, through: high, request.stepsMax)
    }

    /// Nil if that takes too many steps, or if a key's changes do not follow one another.
    ///
    /// - Parameter countMax: with more changes than this, the answer ends at an earlier revision.
    func indexedChanges(
        in ranges: [KeyRange], after low: Int64, through high: Int64, _ stepsMax: Int,
        countMax: Int = .max / 2
    ) throws(KeyspaceError) -> IndexedChanges? {
        var found = IndexedChanges(through: high, steps: ranges.count)
        var keys: Set<Bytes> = []
        for range in ranges where found.steps <= stepsMax {
            if range.end == .single {
                keys.insert(range.start)
                continue
            }
            var walk = try HistoryWalk(self, range, at: low)
            while found.steps <= stepsMax, let step = unsafe try walk.next() {
                found.steps += 1
                guard unsafe step.isChangedLater else { continue }
                let key: Bytes = unsafe try self.key(ofName: step.name)
                found.steps += key.count / Self.keyBytesPerStep
                if range.contains(key) { keys.insert(key) }
            }
        }
        var kept: Int = countMax
        // In order, so that the number of steps can be reproduced.
        for key in keys.sorted(by: isOrderedBefore) {
            var earlier: IndexEntry?
            var passed = RecordPosition(revision: low, sub: .max - 1)
            while found.steps <= stepsMax, passed.revision <= found.through,
                let run: [IndexEntry] = try changes(of: key, behind: passed), let last = run.last
            {
                if let earlier, !run[0].isDelete, run[0].version != earlier.version &+ 1 {
                    return nil
                }
                for change in run where change.revision <= found.through {
                    found.changes.append(
                        KeyChange(key: key, revision: change.revision, isDeletion: change.isDelete))
                }
                (earlier, passed) = (last, last.position)
                found.steps += run.count
                if found.changes.count / 2 >= kept {
                    found.trim(to: countMax)
                    kept = max(countMax, found.changes.count)
                }
            }
        }
        guard found.steps <= stepsMax else { return nil }
        found.trim(to: countMax)
        return found
    }

    /// One revision has many records if it is that of a transaction.
    private func recordedChanges(
        in ranges: [KeyRange], after low: Int64, through high: Int64, _ stepsMax: Int
    ) throws(KeyspaceError) -> [KeyChange]? {
        var found: [KeyChange] = []
        var steps: Int = 0
        var walk = try RecordWalk(self, from: RecordPosition(revision: low + 1, sub: 0))
        while let step = unsafe try walk.next() {
            let record: Record = unsafe step.record
            guard record.position.revision <= high else { break }
            steps += 1
            guard steps <= stepsMax else { return nil }
            guard ranges.contains(where: { $0.contains(record.key) }) else { continue }
            found.append(
                KeyChange(
                    key: record.key, revision: record.position.revision,
                    isDeletion: record.header.isDelete))
        }
        return found
    }
}
