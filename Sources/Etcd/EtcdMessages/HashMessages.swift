public import Basics
public import Documents

/// What `Maintenance.HashKV` is asked; `Maintenance.Hash` is asked nothing.
public struct HashKVRequest: Sendable, ProtobufDecodable {
    public var revision: Int64 = 0

    public init() {}

    public static var messageName: String { "HashKVRequest" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        self.init()
        while let field = try reader.next() {
            switch field {
            case 1: revision = try reader.signed()
            default: try reader.skip()
            }
        }
    }
}

/// The answer of `Maintenance.HashKV`, and with the first two fields of `Maintenance.Hash`.
public struct HashKVResponse: Sendable, ProtobufEncodable {
    public var header: ResponseHeader
    public var hash: UInt32
    public var compactRevision: Int64
    public var hashRevision: Int64

    public init(
        header: ResponseHeader, hash: UInt32, compactRevision: Int64 = 0, hashRevision: Int64 = 0
    ) {
        self.header = header
        self.hash = hash
        self.compactRevision = compactRevision
        self.hashRevision = hashRevision
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, UInt64(hash))
        writer.write(3, compactRevision)
        writer.write(4, hashRevision)
    }
}
