import Basics
import Documents
import Keyspace
import KeyspaceInspection

/// `keys --deleted`: the keys whose last retained change is a deletion.
struct DeletedKeysReport {
    let source: Source
    let prefix: Bytes
    let limit: Int

    func write(to output: Output) throws {
        output.text(" DELETED  KEY")
        var shown: Int = 0
        func show(_ last: Source.Change?) {
            guard let last, last.isDelete, last.key.hasPrefix(prefix), shown < limit else { return }
            shown += 1
            output.line(
                "\(last.revision)".number(8) + "  \(last.key.readable)",
                ["key": .string(last.key.readable), "deleteRevision": .integer(last.revision)],
                mayBeStale: source.mayBeStale(last.key, revision: 0))
        }
        var last: Source.Change?
        try source.changes(prefix.isEmpty ? .all : .prefix(prefix)) { change in
            if change.key != last?.key { show(last) }
            last = change
        }
        show(last)
    }
}
