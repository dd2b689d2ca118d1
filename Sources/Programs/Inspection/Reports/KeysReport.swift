import Basics
import Documents
import Keyspace
import KeyspaceInspection
import Kinds
import Objects

/// `keys`: how many keys of which size stand where; with a prefix, which.
struct KeysReport {
    /// What a group of keys amounts to.
    private struct Group {
        var prefix: Bytes
        var keys = 0
        var bytes: Int64 = 0
        var changes = 0
        var changeBytes: Int64 = 0
        var valueBytes: Int64 = 0
    }

    let source: Source
    let prefix: Bytes
    let limit: Int
    var revision: Int64 = 0

    /// Bytes of values that a compaction up to now would free.
    private func deadBytes(_ group: Group) -> Int64 { max(0, group.changeBytes - group.valueBytes) }

    /// Keys, changes and dead space by prefix.
    func writeGroups(to output: Output) throws {
        var groups: [Group] = []
        var places: [Bytes: Int] = [:]
        try source.records { change in
            let prefix = Self.group(of: change.key)
            let place = places[prefix] ?? groups.count
            if place == groups.count {
                places[prefix] = place
                groups.append(Group(prefix: prefix))
            }
            guard revision == 0 || change.revision <= revision else { return }
            groups[place].changes += 1
            groups[place].changeBytes += Int64(change.valueBytes)
        }
        try source.keys(.all, revision: revision) { change in
            // No place: the first of its prefix was made since the walk above.
            guard let place = places[Self.group(of: change.key)] else { return }
            groups[place].keys += 1
            groups[place].valueBytes += Int64(change.valueBytes)
            groups[place].bytes += Int64(change.key.count + change.valueBytes)
        }
        groups.removeAll { $0.changes == 0 && $0.keys == 0 }
        groups.sort { isOrderedBefore($0.prefix, $1.prefix) }
        func name(_ prefix: Bytes) -> String { prefix.isEmpty ? "(others)" : prefix.readable }
        let width = groups.map { name($0.prefix).count }.max() ?? 0
        output.text("PREFIX".column(width) + "     KEYS       SIZE  CHANGES       DEAD")
        for group in groups.prefix(limit) {
            output.line(
                name(group.prefix).column(width) + "\(group.keys)".number(9)
                    + Output.size(group.bytes).number(11) + "\(group.changes)".number(9)
                    + Output.size(deadBytes(group)).number(11),
                [
                    "part": "prefix", "prefix": .string(group.prefix.readable),
                    "keys": .integer(Int64(group.keys)),
                    "bytes": .integer(group.bytes), "changes": .integer(Int64(group.changes)),
                    "changeBytes": .integer(group.changeBytes),
                    "deadBytes": .integer(deadBytes(group)),
                ])
        }
    }

    func writeKeys(to output: Output) throws {
        output.text("REVISION  VERSION      SIZE  KEY")
        var shown = 0
        try source.keys(prefix.isEmpty ? .all : .prefix(prefix), revision: revision) { change in
            shown += 1
            guard shown <= limit else { return }
            let lease = change.lease == 0 ? "" : "  (lease \(change.lease))"
            output.line(
                "\(change.revision)".number(8) + "\(change.version)".number(9)
                    + Output.size(change.valueBytes).number(10)
                    + "  \(change.key.readable)\(lease)",
                [
                    "key": .string(change.key.readable),
                    "modRevision": .integer(change.revision),
                    "createRevision": .integer(change.createRevision),
                    "version": .integer(change.version), "lease": .integer(change.lease),
                    "valueBytes": .integer(Int64(change.valueBytes)),
                ], mayBeStale: source.mayBeStale(change.key, revision: revision))
        }
    }

    /// `/registry/pods/` of `/registry/pods/default/web`: up to the third slash, or the second;
    /// one more for the two-part names of services.
    private static func group(of key: Bytes) -> Bytes {
        if let parsed = ResourceKind.parse(key: key) { return parsed.kind.prefix().start }
        let slash = UInt8(ascii: "/")
        let slashes = key.indices.filter { key[$0] == slash }
        switch slashes.count {
        case 0: return []
        case 1, 2: return Bytes(key[...slashes[slashes.count - 1]])
        default: return Bytes(key[...slashes[2]])
        }
    }
}
