public import Basics
public import Documents

/// What etcd puts on every answer.
public struct ResponseHeader: Sendable, Hashable, ProtobufEncodable, ProtobufDecodable {
    public var clusterID: UInt64 = 0
    public var memberID: UInt64 = 0
    public var revision: Int64 = 0
    public var term: UInt64 = 0

    public init() {}

    public init(revision: Int64) {
        self.revision = revision
    }

    public static var messageName: String { "ResponseHeader" }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, clusterID)
        writer.write(2, memberID)
        writer.write(3, revision)
        writer.write(4, term)
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        while let field = try reader.next() {
            switch field {
            case 1: clusterID = try reader.unsigned()
            case 2: memberID = try reader.unsigned()
            case 3: revision = try reader.signed()
            case 4: term = try reader.unsigned()
            default: try reader.skip()
            }
        }
    }
}
