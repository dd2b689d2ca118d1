import Basics
import Documents
import Host
import Kinds
import Objects
import Store

/// What a server needs to end a move whose command is gone.
/// See docs/internals/formats/volume-move.md.
struct MoveRecord: Sendable {
    static let prefix: Bytes = Bytes("/martlet/volume-moves/".utf8)
    static let renewal: Duration = .seconds(2)
    /// A record that stays the same for this long is taken over.
    static let patience: Duration = .seconds(15)

    let id: String
    /// The names of the PersistentVolumes that it may hold.
    let volumes: [String]
    /// Those that it may have deleted, and that no controller replaces.
    var pods: [Object] = []

    var key: Bytes { Self.prefix + id.utf8 }

    var put: CommitRequest.Mutation {
        let json: JSON = [
            "format": 1, "volumes": .array(volumes.map(JSON.string)),
            "pods": .array(pods.map(\.json)),
        ]
        return .put(key: key, value: json.bytes(), lease: 0)
    }
}

extension MoveRecord {
    init(_ stored: KeyValue) throws {
        guard let json = try? JSON.parse(stored.value), json["format"] == 1,
            let volumes = json["volumes"], let pods = json["pods"]
        else { throw HostError("\(stored.key.readable) is not a move in format 1") }
        id = String(decoding: stored.key.dropFirst(Self.prefix.count), as: UTF8.self)
        self.volumes = volumes.elements.compactMap(\.stringValue)
        self.pods = pods.elements.map { Object(kind: .pod, json: $0) }
    }
}
