import Basics
import LMDB

/// Walks over the changes in `records`, in order. Where one is missing, damage hides it. Must not
/// outlive the view, and nothing may be changed meanwhile.
@safe struct RecordWalk: ~Copyable {
    @unsafe struct Step {
        /// Without the value.
        var record: Record
        var firstChunk: StoredChunk
    }

    private let view: StateView
    private var records: RecordCursor
    /// The last chunk that was looked at.
    private var passed: RecordKey?
    private var succession: Succession

    init(_ view: StateView, from start: RecordPosition) throws(KeyspaceError) {
        unsafe records = try RecordCursor(view, from: RecordKey(start))
        self.view = view
        succession = Succession(from: start, compactRevision: view.state.compactRevision)
    }

    mutating func next() throws(KeyspaceError) -> Step? {
        let last = succession.last
        while let entry = unsafe try records.next() {
            guard let key = unsafe RecordKey(entry.key) else {
                throw unsafe KeyspaceError(damaged: .records, entry.key, "not a record's key")
            }
            let isNextChunk = passed.map { key.isBehind($0) } ?? false
            passed = key
            if isNextChunk { continue }
            guard key.chunk == 0 else {
                throw StateView.damaged(key, "the chunk before it is missing")
            }
            let record = unsafe try entry.withPlain { chunk throws(KeyspaceError) in
                unsafe try view.decode(chunk, key, withValue: false)
            }
            guard succession.take(record.position) else { throw Self.missing(after: last) }
            return unsafe Step(record: record, firstChunk: entry)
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
        position == other.position && chunk == other.chunk &+ 1 && isDelta == other.isDelta
    }
}
