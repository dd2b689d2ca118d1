import Backup
import Basics
import Documents
import HostFiles
import Keyspace
import KeyspaceInspection
import PlainKeys

/// `hash`: one number for the state at a revision; equal on replicas that agree.
struct HashReport {
    let source: Source
    let revision: Int64

    func write(to output: Output) throws {
        var hash = StateHash()
        let revision = try source.values(.all, revision: revision) { hash.add($0) }
        output.line(
            "\(hexadecimal(hash.value))  revision \(revision), \(hash.keys) keys",
            [
                "hash": .string(hexadecimal(hash.value)), "revision": .integer(revision),
                "keys": .integer(hash.keys),
            ])
    }
}

/// `export`: a JSON document per key, with etcd's field names; keys and values in base64.
struct ExportReport {
    let source: Source
    let prefix: Bytes
    let revision: Int64
    let values: ValueReader
    let limit: Int

    func write(to output: Output) throws {
        var hidden = 0
        var shown = 0
        let range = prefix.isEmpty ? KeyRange.all : .prefix(prefix)
        _ = try source.values(range, revision: revision) { keyValue in
            shown += 1
            guard shown <= limit else { return }
            let isHidden: Bool = values.hides(keyValue.value, at: keyValue.key)
            var json: JSON = KeyRecord.json(
                keyValue, withValue: !isHidden,
                mayBeStale: source.mayBeStale(keyValue.key, revision: revision))
            if isHidden {
                hidden += 1
                json["hidden"] = .bool(true)
            }
            output.write(json.bytes())
        }
        if hidden > 0 {
            Output.complain(
                "\(hidden) Secrets went without their values: --show-secrets has them"
            )
        }
    }
}

/// `diff`: which keys are others at a later revision.
struct DiffReport {
    let source: Source
    let from: Int64
    let to: Int64
    let limit: Int

    private struct Key {
        var key: Bytes
        var before: KeyspaceInspector.Change?
        var after: KeyspaceInspector.Change?
    }

    func write(to output: Output) throws {
        if from <= to { source.neededRevisions = from...to }
        let state = try source.summary().state
        guard from <= to, to <= state.revision, from >= state.compactRevision else {
            throw DumpError(
                "the revisions that can be compared are \(max(1, state.compactRevision)) to"
                    + " \(state.revision)")
        }
        var current: Key?
        var shown = 0
        var counts: [String: Int64] = [:]
        func finish() {
            guard let key = current else { return }
            let before = key.before.flatMap { $0.isDelete ? nil : $0 }
            let after = key.after.flatMap { $0.isDelete ? nil : $0 }
            guard before?.revision != after?.revision else { return }
            let what = before == nil ? "added" : after == nil ? "removed" : "changed"
            counts[what, default: 0] += 1
            shown += 1
            guard shown <= limit else { return }
            let revision = key.after?.revision ?? 0
            let sizes =
                "\(before.map { Output.size($0.valueBytes) } ?? "-")"
                + " to \(after.map { Output.size($0.valueBytes) } ?? "-")"
            output.line(
                what.column(8) + "\(revision)".number(9) + "  \(key.key.readable)  (\(sizes))",
                [
                    "change": .string(what), "key": .string(key.key.readable),
                    "revision": .integer(revision),
                    "before": before.map { .integer($0.revision) } ?? .null,
                    "after": after.map { .integer($0.revision) } ?? .null,
                ])
        }
        try source.changes(from: from, to: to) { change in
            if current?.key != change.key {
                finish()
                current = Key(key: change.key)
            }
            if change.revision <= from { current?.before = change }
            if change.revision <= to { current?.after = change }
        }
        finish()
        let parts = ["added", "changed", "removed"].map { "\(counts[$0] ?? 0) \($0)" }
        output.text(parts.joined(separator: ", "))
    }
}
