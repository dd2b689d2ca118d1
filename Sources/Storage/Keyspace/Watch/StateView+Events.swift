import Basics
import LMDB
import Synchronization

/// One turn of a watcher that is behind.
struct HistoryTurn {
    /// Records that one turn looks at, so that many watchers that are behind take turns.
    static let recordsMax: Int = 4096
    /// A step in the index may take as long as so many records.
    static let recordsPerStep: Int = 8
    /// Steps in the index that one turn takes, and the changes that it looks for.
    static let stepsMax: Int = 32_768
    static let changesMax: Int = 128

    enum Found {
        case batch(WatchBatch)
        case large(LargeCommit)
        case failure(StoreError)
    }

    var watch: KeyspaceWatch
    var position: Int64
    var bytesMax: Int
    /// A commit whose events take more is answered as a `LargeCommit`.
    var commitBytesMax: Int
    /// Further watchers that get the same answer.
    var others: [KeyspaceWatch] = []

    func isAlike(_ other: HistoryTurn) -> Bool {
        position == other.position && bytesMax == other.bytesMax
            && commitBytesMax == other.commitBytesMax && watch.request.isAlike(other.watch.request)
    }

    func isFull(bytes: Int, records: Int) -> Bool {
        bytes > 0 && bytes >= bytesMax || records >= Self.recordsMax
    }
}

extension StateView {
    /// Events of whole commits, up to about `bytesMax` bytes or until enough records were seen.
    func events(_ turn: HistoryTurn) throws(KeyspaceError) -> HistoryTurn.Found {
        guard turn.position >= state.compactRevision else {
            return .failure(.compacted(at: state.compactRevision))
        }
        // The index knows the state before a revision only if that is not compacted.
        if turn.position > state.compactRevision {
            if turn.watch.request.range.end == .single {
                if let batch: WatchBatch = try eventsOfKey(turn) { return .batch(batch) }
            } else if let found: HistoryTurn.Found = try eventsOfRange(turn) {
                return found
            }
        }
        return try eventsOfRecords(turn)
    }

    /// The same at the cost of the range's keys and changes; nil if the records are cheaper.
    private func eventsOfRange(_ turn: HistoryTurn) throws(KeyspaceError) -> HistoryTurn.Found? {
        let left = Int(clamping: state.revision - turn.position)
        let stepsMax: Int = min(HistoryTurn.stepsMax, left / HistoryTurn.recordsPerStep)
        guard stepsMax > 1, turn.position >= turn.watch.triesIndexAt.load(ordering: .relaxed)
        else { return nil }
        let index: IndexedChanges? = try indexedChanges(
            in: [turn.watch.request.range], after: turn.position - 1, through: state.revision,
            stepsMax, countMax: HistoryTurn.changesMax)
        var found: HistoryTurn.Found?
        if let index { found = try eventsOfRecords(turn, only: index) }
        let cost = Int64((index?.steps ?? stepsMax) * HistoryTurn.recordsPerStep)
        if case .batch(let batch) = found, batch.revision - turn.position >= cost { return found }
        // So searches that do not pay off add at most a quarter to the walk.
        turn.watch.triesIndexAt.store(turn.position.saturatingAdd(4 * cost), ordering: .relaxed)
        return found
    }

    /// - Parameter index: The walk leaves out the commits that have none of these changes.
    private func eventsOfRecords(
        _ turn: HistoryTurn, only index: IndexedChanges? = nil
    ) throws(KeyspaceError) -> HistoryTurn.Found {
        var wanted: ArraySlice<KeyChange> = index?.changes[...] ?? []
        var batch = WatchBatch(events: [], revision: state.revision)
        var (bytes, seen): (Int, Int) = (0, 0)
        // The commit that the last record belongs to, and what was found before it.
        var (start, end): (RecordPosition, Int64) = (.none, turn.position - 1)
        var earlier: (events: Int, bytes: Int, end: Int64) = (0, 0, end)
        var walk = try RecordWalk(self, from: RecordPosition(revision: turn.position, sub: 0))
        while let step = unsafe try walk.next() {
            let record: Record = unsafe step.record
            if record.position.revision > end {
                if turn.isFull(bytes: bytes, records: seen) {
                    batch.revision = end
                    break
                }
                if let index {
                    wanted = wanted.drop { $0.revision <= end }
                    guard let next: Int64 = wanted.first?.revision else {
                        batch.revision = max(end, index.through)
                        break
                    }
                    if next > record.position.revision {
                        walk = try RecordWalk(self, from: RecordPosition(revision: next, sub: 0))
                        continue
                    }
                }
                earlier = (batch.events.count, bytes, end)
                (start, end) = (record.position, record.commitEnd)
            }
            seen += 1
            guard turn.watch.wants(record) else { continue }
            let event = unsafe try event(step, withPrevious: turn.watch.request.wantsPrevious)
            bytes += event.bytes
            batch.events.append(event)
            guard bytes - earlier.bytes > turn.commitBytesMax,
                batch.events.count - earlier.events > 1
            else { continue }
            guard earlier.events > 0 else {
                let mark = LargeCommit.Mark(position: start)
                return .large(LargeCommit(start: mark, revision: end, watch: turn.watch))
            }
            batch.events.removeSubrange(earlier.events...)
            batch.revision = earlier.end
            break
        }
        return .batch(batch)
    }

    /// The same for one key, at the cost of that key's changes. Each change must name the one
    /// before it. Otherwise the answer is nil, and the records decide.
    private func eventsOfKey(_ turn: HistoryTurn) throws(KeyspaceError) -> WatchBatch? {
        let request: WatchRequest = turn.watch.request
        let key: Bytes = request.range.start
        var batch = WatchBatch(events: [], revision: state.revision)
        var (bytes, seen, end): (Int, Int, Int64) = (0, 0, turn.position - 1)
        var live: RecordPosition = try state(of: key, at: end)?.position ?? .none
        var passed = RecordPosition(revision: end, sub: .max - 1)
        while let changes: [IndexEntry] = try changes(of: key, behind: passed) {
            for change in changes {
                if change.revision > end, turn.isFull(bytes: bytes, records: seen) {
                    batch.revision = end
                    return batch
                }
                let isWanted: Bool = turn.watch.wants(change.isDelete ? .delete : .put, key)
                guard let record = try record(at: change.position, withValue: isWanted),
                    record.header.previous == live, record.key == key
                else { return nil }
                (passed, end, seen) = (change.position, record.commitEnd, seen + 1)
                live = change.isDelete ? .none : change.position
                guard isWanted else { continue }
                let event: Event = try event(record, withPrevious: request.wantsPrevious)
                bytes += event.bytes
                batch.events.append(event)
            }
        }
        return try (current(key)?.position ?? .none) == live ? batch : nil
    }

    /// The event of the record that a walk has come to.
    func event(_ step: RecordWalk.Step, withPrevious: Bool) throws(KeyspaceError) -> Event {
        var record: Record = unsafe step.record
        if !record.header.isDelete {
            let key = RecordKey(record.position, isDelta: record.header.isDelta)
            record = unsafe try step.firstChunk.withPlain { chunk throws(KeyspaceError) in
                unsafe try decode(chunk, key, withValue: true)
            }
        }
        return try event(record, withPrevious: withPrevious)
    }

    /// What a transaction found that changes a key more than once: for all of its events that is
    /// the previous value.
    func value(of key: Bytes, before revision: Int64) throws(KeyspaceError) -> KeyValue? {
        guard let entry = try state(of: key, at: revision - 1) else { return nil }
        return try keyValue(IndexedKey(key: key, entry: entry))
    }

    /// The event of a record. The previous value is left out when the revision before is
    /// compacted, as in etcd.
    func event(_ record: Record, withPrevious: Bool) throws(KeyspaceError) -> Event {
        var previous: KeyValue?
        if withPrevious, record.position.revision > state.compactRevision {
            let last = record.header.previous
            if last.revision == record.position.revision || last == .none && record.position.sub > 0
            {
                previous = try value(of: record.key, before: record.position.revision)
            } else if last != .none {
                previous = try self.record(at: last)?.keyValue
            }
        }
        guard record.header.isDelete else {
            if record.header.createRevision == record.position.revision { previous = nil }
            return Event(kind: .put, keyValue: record.keyValue, previous: previous)
        }
        let keyValue = KeyValue(
            key: record.key, value: [], createRevision: 0,
            modRevision: record.position.revision, version: 0)
        return Event(kind: .delete, keyValue: keyValue, previous: previous)
    }
}
