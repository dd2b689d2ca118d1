// Made by tools/generators/make-messages. Do not edit.
// swift-format-ignore-file

public import Basics
public import Documents

public struct StatusUpdate: WireMessage {
    public static var messageName: String { "StatusUpdate" }
    public var key: Bytes = []
    public var revision: Int64 = 0
    public var status: Bytes = []
    public init() {}
    public init(key: Bytes = [], revision: Int64 = 0, status: Bytes = []) {
        self.key = key
        self.revision = revision
        self.status = status
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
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

public struct Heartbeat: WireMessage {
    public struct Answer: WireMessage {
        public static var messageName: String { "HeartbeatAnswer" }
        public var nodeRevision: Int64 = 0
        public init() {}
        public init(nodeRevision: Int64 = 0) {
            self.nodeRevision = nodeRevision
        }
        public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field: Int = try reader.next() {
                switch field {
                case 1: nodeRevision = try reader.signed()
                default: try reader.skip()
                }
            }
        }
        public func encode(to writer: inout ProtobufWriter) {
            writer.write(1, nodeRevision)
        }
    }
    public static var messageName: String { "Heartbeat" }
    public var nodeUID: String = ""
    public init() {}
    public init(nodeUID: String = "") {
        self.nodeUID = nodeUID
    }
    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field: Int = try reader.next() {
            switch field {
            case 1: nodeUID = try reader.text()
            default: try reader.skip()
            }
        }
    }
    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, nodeUID)
    }
}
