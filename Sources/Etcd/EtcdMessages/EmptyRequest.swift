public import Basics
public import Documents

/// Any of etcd's requests without fields: `AuthEnableRequest`, `StatusRequest`, `SnapshotRequest`
/// and others. Fields that nobody knows are passed over, as in every message.
public struct EmptyRequest: Sendable, ProtobufDecodable {
    public static var messageName: String { "request without fields" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while try reader.next() != nil { try reader.skip() }
    }
}
