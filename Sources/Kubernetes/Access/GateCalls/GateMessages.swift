public import Basics
public import Documents

// The messages of `martlet.Node`. See docs/internals/formats/store-commit.md.

/// A new status for one of the caller's pods. The answer is that of a commit.
public struct StatusUpdate: Sendable, ProtobufEncodable, ProtobufDecodable {
    public static let path: String = "/martlet.Node/SetPodStatus"
    public static let messageName: String = "StatusUpdate"

    public var key: Bytes = []
    /// The revision that the pod must still have.
    public var revision: Int64 = 0
    /// As JSON.
    public var status: Bytes = []

    public init(key: Bytes, revision: Int64, status: JSON) {
        self.key = key
        self.revision = revision
        self.status = status.bytes()
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field = try reader.next() {
            switch field {
            case 1: key = try reader.bytes()
            case 2: revision = try reader.signed()
            case 3: status = try reader.bytes()
            default: try reader.skip()
            }
        }
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, key)
        writer.write(2, revision)
        writer.write(3, status)
    }
}

/// Asks the server to renew the caller's Lease.
public struct Heartbeat: Sendable, ProtobufEncodable, ProtobufDecodable {
    public struct Answer: Sendable, ProtobufEncodable, ProtobufDecodable {
        public static let messageName: String = "HeartbeatAnswer"

        /// When the caller's Node was last written; 0 if there is none.
        public var nodeRevision: Int64 = 0

        public init(nodeRevision: Int64) { self.nodeRevision = nodeRevision }

        public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field = try reader.next() {
                if field == 1 { nodeRevision = try reader.signed() } else { try reader.skip() }
            }
        }

        public func encode(to writer: inout ProtobufWriter) { writer.write(1, nodeRevision) }
    }

    public static let path: String = "/martlet.Node/Heartbeat"
    public static let messageName: String = "Heartbeat"

    /// Of the Node that owns the Lease. If it is empty, the Lease keeps its owner.
    public var nodeUID: String = ""

    public init(nodeUID: String) { self.nodeUID = nodeUID }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field = try reader.next() {
            if field == 1 { nodeUID = try reader.text() } else { try reader.skip() }
        }
    }

    public func encode(to writer: inout ProtobufWriter) { writer.write(1, nodeUID) }
}
