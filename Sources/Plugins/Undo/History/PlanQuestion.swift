public import Basics
public import Documents
public import Objects
import Rewinding
import Store

/// Answers an encoded `PlanQuestion` with a report, in a process of its own. It asks for the
/// question only once it has room for another, because that may be a copy of the whole cluster.
public typealias Planner =
    @Sendable (_ tenant: String, _ question: () async throws(APIError) -> Bytes)
    async throws(APIError) -> JSON

/// A copy of a cluster's objects, and what is to happen to it. It passes only between two
/// processes of one program, and so has no version.
package struct PlanQuestion: Sendable {
    package typealias Stored = (key: Bytes, value: Bytes)

    /// Equal pods that a partial copy leaves out, because they only take room on their nodes.
    package struct RestingPods: Sendable {
        /// Only the fields that affect the placement of other pods.
        package let pod: JSON
        package let namespaceLabels: JSON
        /// An entry for each pod.
        package var nodes: [String]
    }

    /// The only field of the report if a partial copy is not enough. It holds the milliseconds
    /// that the attempt has taken.
    package static let needsWholeCopy: String = "needsWholeCopy"

    package var objects: [Stored] = []
    /// Whether the objects are a `PartialCopy`.
    package var isPartial: Bool = false
    package var resting: [RestingPods] = []
    /// How long an earlier attempt has taken.
    package var spentMilliseconds: UInt64 = 0
    /// The manifests, as admission has let them through.
    package var changes: [Stored] = []
    package var deletions: [Stored] = []
    /// Of the manifests, also of those that change nothing, of the pods on the nodes below, and of
    /// the parameters of admission policies.
    package var namespaces: Set<String> = []
    /// Whether the report is to name the pods that the change replaces or leaves behind.
    package var checksUndo: Bool = false
    /// Names of nodes.
    package var drained: [String] = []
    package var lost: [String] = []

    package init() {}

    package init(_ bytes: Bytes) throws {
        var reader = ByteReader(bytes)
        let head: JSON = try JSON.parse(try reader.readCounted("head"))
        func names(_ list: JSON?) -> [String] { (list?.elements ?? []).compactMap(\.stringValue) }
        (drained, lost) = (names(head["drained"]), names(head["lost"]))
        namespaces = Set(names(head["namespaces"]))
        (checksUndo, isPartial) = (head["checksUndo"] == true, head["isPartial"] == true)
        spentMilliseconds = UInt64(clamping: head["spent"]?.intValue ?? 0)
        resting = (head["resting"]?.elements ?? []).map {
            RestingPods(pod: $0[0] ?? .null, namespaceLabels: $0[1] ?? .null, nodes: names($0[2]))
        }
        while !reader.isAtEnd {
            let part: Bytes = try reader.readCounted("part")
            let (key, value) = (try reader.readCounted("key"), try reader.readCounted("value"))
            switch part {
            case [0]: objects.append((key, value))
            case [1]: changes.append((key, value))
            default: deletions.append((key, value))
            }
        }
    }

    /// The objects among these that are of one of the kinds.
    package static func decode(_ stored: [Stored], _ kinds: [ResourceKind]) -> [Object] {
        kinds.flatMap { kind -> [Object] in
            let range = kind.prefix()
            return stored.filter { range.contains($0.key) }.compactMap {
                (try? StoredValue($0.value).decode()).map { Object(kind: kind, json: $0) }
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
        func list(_ names: [String]) -> JSON { .array(names.map(JSON.string)) }
        let head: JSON = [
            "drained": list(drained), "lost": list(lost), "namespaces": list(namespaces.sorted()),
            "checksUndo": .bool(checksUndo), "isPartial": .bool(isPartial),
            "spent": .integer(Int64(clamping: spentMilliseconds)),
            "resting": .array(resting.map { [$0.pod, $0.namespaceLabels, list($0.nodes)] }),
        ]
        var writer = ByteWriter()
        writer.writeCounted(head.bytes())
        for (part, entries) in [objects, changes, deletions].enumerated() {
            for (key, value) in entries {
                for field in [[UInt8(part)], key, value] { writer.writeCounted(field) }
            }
        }
        return writer.bytes
    }
}
