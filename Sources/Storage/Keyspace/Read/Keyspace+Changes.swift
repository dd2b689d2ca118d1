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

extension StateView {
    /// About so many ranges are compared with a record's key in the time of one step.
    private static let comparisonsPerStep: Int = 64

    /// Goes by the keys or, if the revisions are fewer than those, by the records.
    fileprivate func changes(_ request: ChangeRequest) throws(KeyspaceError) -> [KeyChange]? {
        guard request.after < request.through else { return [] }
        let (ranges, low, high) = (request.ranges, request.after, try roundedUp(request.through))
        let walk: Int = Int(high - low) * (1 + ranges.count / Self.comparisonsPerStep)
        let stepsMax: Int = min(walk, request.stepsMax)
        if let found = try indexedChanges(in: ranges, after: low, through: high, stepsMax) {
            return found
        }
        guard walk <= request.stepsMax else { return nil }
        return try recordedChanges(in: ranges, after: low, through: high, request.stepsMax)
    }

    private func indexedChanges(
        in ranges: [KeyRange], after low: Int64, through high: Int64, _ stepsMax: Int
    ) throws(KeyspaceError) -> [KeyChange]? {
        var steps: Int = ranges.count
        var keys: Set<Bytes> = []
        var history = unsafe try cursor(tables.history)
        for range in ranges where steps <= stepsMax {
            if range.end == .single {
                keys.insert(range.start)
                continue
            }
            let bound = try ScanBound(range)
            let start = try unsafe KeyName.withLowerBound(range.start) { raw in unsafe Bytes(raw) }
            var next = unsafe try firstChange(from: start, &history)
            while let entry = unsafe next, steps <= stepsMax {
                guard let name = unsafe HistoryKey.name(of: entry.key) else {
                    throw unsafe KeyspaceError(damaged: .history, entry.key, "not a key of history")
                }
                if unsafe bound.isPassed(by: name) { break }
                let key: Bytes = unsafe try self.key(ofName: name)
                if range.contains(key) { keys.insert(key) }
                steps += 1
                unsafe next = try firstChange(behind: Bytes(name), &history)
            }
        }
        var found: [KeyChange] = []
        for key in keys {
            var passed = RecordPosition(revision: low, sub: .max - 1)
            while steps <= stepsMax, passed.revision <= high,
                let run: [IndexEntry] = try changes(of: key, behind: passed), let last = run.last
            {
                for change in run where change.revision <= high {
                    found.append(
                        KeyChange(key: key, revision: change.revision, isDeletion: change.isDelete))
                }
                (passed, steps) = (last.position, steps + run.count)
            }
        }
        return steps <= stepsMax ? found.sorted { $0.revision < $1.revision } : nil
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
