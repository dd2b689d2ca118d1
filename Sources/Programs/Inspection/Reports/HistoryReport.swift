import Basics
import Documents
import Keyspace
import KeyspaceInspection

/// `history`: every retained change of a key.
struct HistoryReport {
    let source: Source
    let key: Bytes
    let limit: Int
    /// Nil leaves them out.
    let values: ValueReader?

    func write(to output: Output) throws {
        let changes: [SnapshotHistory.Change] = try source.history(of: key, limit: limit)
        guard !changes.isEmpty else {
            throw DumpError("nothing is retained of the key \(key.readable)")
        }
        output.text("REVISION  CHANGE  VERSION      SIZE")
        var previous: Bytes?
        for (place, whole) in zip(1..., changes) {
            let change = KeyspaceInspector.Change(whole.keyValue)
            let value: Bytes? = whole.isDelete ? nil : whole.keyValue.value
            let kind = whole.isDelete ? "delete" : "put"
            let lease = change.lease == 0 ? "" : "  (lease \(change.lease))"
            let details =
                whole.isDelete
                ? ""
                : "\(change.version)".number(9)
                    + Output.size(change.valueBytes).number(10) + lease
            let json: JSON = [
                "revision": .integer(change.revision), "change": .string(kind),
                "createRevision": .integer(change.createRevision),
                "version": .integer(change.version), "lease": .integer(change.lease),
                "valueBytes": .integer(Int64(change.valueBytes)),
            ]
            let content = value.flatMap { values?.shown($0, at: key, revision: change.revision) }
            output.line(
                "\(change.revision)".number(8) + "  " + kind.column(6) + details,
                content?.added(to: json) ?? json,
                mayBeStale: place == changes.count && source.mayBeStale(key, revision: 0))
            output.details(changedFields(previous, value) ?? content?.lines ?? [])
            previous = value
        }
    }

    /// Nil unless both are objects.
    private func changedFields(_ old: Bytes?, _ new: Bytes?) -> [String]? {
        guard let values, let old, let new else { return nil }
        let difference = ValueDifference(
            before: values.plain(old, at: key, revision: 0),
            after: values.plain(new, at: key, revision: 0),
            isSecret: values.hides(old, at: key) || values.hides(new, at: key))
        return difference.before.object == nil || difference.after.object == nil
            ? nil : difference.lines
    }
}
