import Basics
import LMDB

/// Walks over the changes in `records`, in order. Where one is missing, damage hides it. Must not
/// outlive the view, and nothing may be changed meanwhile.
@safe struct RecordWalk: ~Copyable {
    @unsafe struct Step {
        /// Without the value.
        var record: Record
        var firstChunk: UnsafeRawBufferPointer
    }

    private let view: StateView
    private let records: TableCursor
    private var found: Cursor.Entry?
    /// The entry before that.
    private var passed: RecordKey?
    private var succession: Succession

    init(_ view: StateView, from start: RecordPosition) throws(KeyspaceError) {
        let records = unsafe try view.cursor(view.tables.records)
        let found = unsafe try withRaw(of: RecordKey(start)) { raw throws(KeyspaceError) in
            unsafe try records.seek(atLeast: raw)
        }
        self.view = view
        unsafe self.records = records
        unsafe self.found = found
        succession = Succession(
            after: start.revision - 1, compactRevision: view.state.compactRevision)
    }

    mutating func next() throws(KeyspaceError) -> Step? {
        let last = succession.last
        while let entry = unsafe found {
            guard let key = unsafe RecordKey(entry.key) else {
                throw unsafe KeyspaceError(damaged: .records, entry.key, "not a record's key")
            }
            unsafe found = try records.next(after: entry.key)
            let isNextChunk = passed.map { key.isBehind($0) } ?? false
            passed = key
            if isNextChunk { continue }
            guard key.chunk == 0 else {
                throw StateView.damaged(key, "the chunk before it is missing")
            }
            let record = unsafe try view.decode(entry.value, key, withValue: false)
            guard succession.take(record.position) else { throw Self.missing(after: last) }
            return unsafe Step(record: record, firstChunk: entry.value)
        }
        guard last.revision >= view.state.revision else { throw Self.missing(after: last) }
        return nil
    }

    private static func missing(after last: RecordPosition) -> KeyspaceError {
        KeyspaceError(
            .corrupt,
            "table records: the change behind revision \(last.revision).\(last.sub) is missing")
    }
}

extension RecordKey {
    /// Whether this is of the same record, one chunk further.
    fileprivate func isBehind(_ other: RecordKey) -> Bool {
        position == other.position && chunk == other.chunk &+ 1
    }
}
