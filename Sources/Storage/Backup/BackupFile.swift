public import Basics
import Documents
import Keyspace

/// One file with a snapshot, keys, settings and perhaps volumes;
/// docs/internals/formats/snapshot.md.
public enum BackupFile {
    static let kind = ChunkedFile(magic: "MRTLBKUP", versions: 1...1, name: "a backup")
    /// The first byte of a chunk: it names the next member, or continues the current one.
    static let nameTag: UInt8 = 1
    static let dataTag: UInt8 = 2

    /// What a backup says of itself. It is read without reading the rest.
    public struct Header: Sendable, Hashable {
        public var clusterID: UInt64
        public var revision: Int64
        public var createdMilliseconds: UInt64
        /// The name of the joined server that made it; empty for `martlet up`.
        public var server: String
        /// The nodes whose volumes it holds.
        public var volumeNodes: [String]

        public init(
            clusterID: UInt64, revision: Int64, createdMilliseconds: UInt64, server: String,
            volumeNodes: [String]
        ) {
            self.clusterID = clusterID
            self.revision = revision
            self.createdMilliseconds = createdMilliseconds
            self.server = server
            self.volumeNodes = volumeNodes
        }
    }

    /// A part of a backup. No member's name can lead out of the folder into which it is unpacked.
    public enum Member: Sendable, Hashable {
        case snapshot
        /// A file directly in `pki`.
        case key(String)
        /// A JSON file directly in the data directory.
        case setting(String)
        /// A tar archive of a node's local volumes.
        case volumes(node: String)

        public var name: String {
            switch self {
            case .snapshot: "snapshot"
            case .key(let file): "pki/" + file
            case .setting(let file): "settings/" + file
            case .volumes(let node): "volumes/" + node
            }
        }

        /// Nil unless it is `snapshot`, or a known folder and one plain file name.
        public init?(name: String) {
            let parts: [String] = name.utf8
                .split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
                .map { String(decoding: $0, as: UTF8.self) }
            guard let last = parts.last, (1...255).contains(last.utf8.count),
                last.utf8.first != UInt8(ascii: "."), last.utf8.allSatisfy({ $0 >= 0x20 })
            else { return nil }
            switch (parts.count, parts[0]) {
            case (1, "snapshot"): self = .snapshot
            case (2, "pki"): self = .key(last)
            case (2, "settings") where last.hasSuffix(".json"): self = .setting(last)
            case (2, "volumes"): self = .volumes(node: last)
            default: return nil
            }
        }
    }

    /// Whether a file's first bytes are those of a backup, whatever follows them.
    public static func isBackup(beginning: Bytes) -> Bool { beginning.starts(with: kind.magic) }
}

extension BackupFile.Header {
    var fields: Bytes {
        let json: JSON = [
            "cluster": .string(String(clusterID, radix: 16)), "revision": .integer(revision),
            "created": .integer(Int64(clamping: createdMilliseconds)), "server": .string(server),
            "volumes": .array(volumeNodes.map(JSON.string)),
        ]
        return json.bytes()
    }

    init?(fields: Bytes) {
        guard let json = try? JSON.parse(fields),
            let cluster = json["cluster"]?.stringValue.flatMap({ UInt64($0, radix: 16) }),
            let revision = json["revision"]?.intValue, let server = json["server"]?.stringValue,
            let created = json["created"]?.intValue, (0..<1 << 47).contains(created),
            let nodes = json["volumes"]?.arrayValue
        else { return nil }
        self.init(
            clusterID: cluster, revision: revision, createdMilliseconds: UInt64(created),
            server: server, volumeNodes: nodes.compactMap(\.stringValue))
    }
}
