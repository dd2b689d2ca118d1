import Basics
import Documents
import Kinds
import Objects
import Store

/// One file of what a node last knew. See docs/internals/formats/pod-state.md.
enum LastKnownRecord: Sendable {
    /// A pod, and the names of the records that it needs.
    case pod(Object, needs: Set<String>)
    /// The answer to a read.
    case values([KeyValue])

    /// Nil for a damaged file or another format.
    init?(_ bytes: Bytes) {
        guard let json = try? JSON.parse(bytes), json["format"]?.intValue == 1 else { return nil }
        if let stored = json["pod"] {
            var pod = Object(kind: .pod, json: stored)
            pod.revision = json["revision"]?.intValue ?? 0
            self = .pod(pod, needs: Set((json["needs"]?.elements ?? []).compactMap(\.stringValue)))
            return
        }
        var values: [KeyValue] = []
        for entry in json["values"]?.elements ?? [] {
            guard let key = try? Base64.decode(entry["key"]?.stringValue ?? "").get(),
                let value = try? Base64.decode(entry["value"]?.stringValue ?? "").get()
            else { return nil }
            values.append(KeyValue(key, value, revision: entry["revision"]?.intValue ?? 0))
        }
        self = .values(values)
    }

    var bytes: Bytes {
        var json: JSON = ["format": 1]
        switch self {
        case .pod(let pod, let needs):
            json["pod"] = pod.json
            json["revision"] = .integer(pod.revision)
            json["needs"] = .array(needs.sorted().map { .string($0) })
        case .values(let values):
            json["values"] = .array(
                values.map {
                    [
                        "key": .string(Base64.encode($0.key)),
                        "value": .string(Base64.encode($0.value)),
                        "revision": .integer($0.modRevision),
                    ]
                })
        }
        return json.bytes()
    }
}

extension KeyValue {
    init(_ key: Bytes, _ value: Bytes, revision: Int64) {
        self.init(key: key, value: value, createRevision: 0, modRevision: revision, version: 0)
    }
}
