import Basics
import LMDB

extension WatchHub {
    /// Records that one turn looks at, so that many watchers that are behind take turns.
    private static let recordsPerTurn = 4096

    /// A watcher that is behind, with what its turn needs.
    struct Work {
        var watch: KeyspaceWatch
        var position: Int64
        var bytesMax: Int
    }

    /// What a turn found.
    private enum Found {
        case batch(WatchBatch)
        case failure(StoreError)
    }

    func runHistory() {
        while true {
            let work = inner.wait { inner -> Work?? in
                if inner.stopped { return .some(nil) }
                return inner.takeBehind().map { .some($0) }
            }
            guard let work else { return }
            serveHistory(work)
        }
    }

    func takeBehind() -> Work? {
        inner.withLock { $0.stopped ? nil : $0.takeBehind() }
    }

    /// One turn: reads history, then answers or puts the watcher where it belongs now.
    func serveHistory(_ work: Work) {
        let found: Found
        do throws(KeyspaceError) {
            found =
                try readers.read { view throws(KeyspaceError) in
                    try Self.collect(work, view)
                } ?? .failure(.stopped)
        } catch {
            found = .failure(StoreError(error))
        }
        let answer = inner.withLock { inner -> Answer? in
            let watch = work.watch
            switch found {
            case .failure(let error):
                if watch.progress.value.ended == nil { watch.progress.value.ended = error }
            case .batch(let batch):
                let isRepeated = Mutant.isOn(.historyRepeats) && !batch.events.isEmpty
                watch.progress.value.position = batch.revision + (isRepeated ? 0 : 1)
                if !batch.events.isEmpty, watch.progress.value.ended == nil {
                    return inner.answer(watch, .success(batch))
                }
            }
            return inner.serve(watch)
        }
        if let answer { answer.done(answer.result) }
    }

    /// Events from the record table, whole commits, up to about `bytesMax` bytes or until enough
    /// records were looked at.
    private static func collect(_ work: Work, _ view: StateView) throws(KeyspaceError) -> Found {
        if work.position < view.state.compactRevision {
            return .failure(.compacted(at: view.state.compactRevision))
        }
        let watch = work.watch
        var batch = WatchBatch(events: [], revision: view.state.revision)
        var bytes = 0
        var seen = 0
        // The end of the commit that the last record belongs to.
        var end = work.position - 1
        var walk = try RecordWalk(view, from: RecordPosition(revision: work.position, sub: 0))
        while let step = unsafe try walk.next() {
            var record = unsafe step.record
            let isFull = bytes > 0 && bytes >= work.bytesMax || seen >= recordsPerTurn
            if isFull, record.position.revision > end {
                batch.revision = end
                return .batch(batch)
            }
            seen += 1
            end = record.commitEnd
            guard watch.wants(record.header.isDelete ? .delete : .put, record.key) else { continue }
            if !record.header.isDelete {
                let key = RecordKey(record.position, isDelta: record.header.isDelta)
                record = unsafe try step.firstChunk.withPlain { chunk throws(KeyspaceError) in
                    unsafe try view.decode(chunk, key, withValue: true)
                }
            }
            let event = try view.event(record, withPrevious: watch.request.wantsPrevious)
            bytes += event.bytes
            batch.events.append(event)
        }
        return .batch(batch)
    }
}

extension WatchHub.Inner {
    mutating func takeBehind() -> WatchHub.Work? {
        guard !behind.isEmpty else { return nil }
        let watch = behind.removeFirst()
        watch.progress.value.isBehind = false
        return WatchHub.Work(
            watch: watch,
            position: Mutant.isOn(.behindBeginsAgain)
                ? watch.request.startRevision : watch.progress.value.position,
            bytesMax: watch.progress.value.pending?.bytesMax ?? 0)
    }
}

extension StateView {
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
