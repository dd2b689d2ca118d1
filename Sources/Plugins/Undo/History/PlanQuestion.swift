public import Basics
public import Documents
public import Objects
import Rewinding

/// Answers an encoded `PlanQuestion` with a report, in a process of its own. It asks for the
/// question only once it has room for another, because that is a copy of the whole cluster.
public typealias Planner =
    @Sendable (_ tenant: String, _ question: () async throws(APIError) -> Bytes)
    async throws(APIError) -> JSON

/// A copy of a cluster's objects, and what is to happen to it. It passes only between two
/// processes of one program, and so has no version.
package struct PlanQuestion: Sendable {
    package typealias Stored = (key: Bytes, value: Bytes)

    package var objects: [Stored] = []
    /// The manifests, as admission has let them through.
    package var changes: [Stored] = []
    package var deletions: [Stored] = []
    /// Of the manifests, also of those that change nothing.
    package var namespaces: Set<String> = []
    /// Whether the report is to name the pods that the change replaces or leaves behind.
    package var checksUndo: Bool = false
    /// Names of nodes.
    package var drained: [String] = []
    package var lost: [String] = []

    package init() {}

    package init(_ bytes: Bytes) throws {
        var reader = ByteReader(bytes)
        while !reader.isAtEnd {
            let part: Bytes = try reader.readCounted("part")
            let (key, value) = (try reader.readCounted("key"), try reader.readCounted("value"))
            switch part {
            case [0]: objects.append((key, value))
            case [1]: changes.append((key, value))
            case [2]: deletions.append((key, value))
            case [3]: drained.append(String(decoding: key, as: UTF8.self))
            case [4]: lost.append(String(decoding: key, as: UTF8.self))
            case [5]: namespaces.insert(String(decoding: key, as: UTF8.self))
            default: checksUndo = true
            }
        }
    }

    mutating func add(_ admitted: [ObjectChange]) {
        namespaces.formUnion(admitted.map(\.subject.namespace).filter { !$0.isEmpty })
        for change in admitted where change.after?.json != change.before?.json {
            if let after: Object = change.after {
                changes.append((change.subject.key, after.encodeStored()))
            } else if let before: Object = change.before {
                deletions.append((change.subject.key, before.encodeStored()))
            }
        }
    }

    var bytes: Bytes {
        var writer = ByteWriter()
        let lists: [[String]] = [drained, lost, namespaces.sorted(), checksUndo ? [""] : []]
        let names: [[Stored]] = lists.map { (part: [String]) in
            part.map { (key: Bytes($0.utf8), value: []) }
        }
        for (part, entries) in ([objects, changes, deletions] + names).enumerated() {
            for (key, value) in entries {
                for field in [[UInt8(part)], key, value] { writer.writeCounted(field) }
            }
        }
        return writer.bytes
    }
}
