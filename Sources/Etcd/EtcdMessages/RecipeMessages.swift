public import Basics
public import Documents
public import Store

/// Any request of `v3lockpb` and `v3electionpb`, in one shape: a name or the key of a claim, the
/// lease that the claim hangs on, and a value.
public struct RecipeRequest: Sendable {
    public var name = Bytes()
    public var lease: Int64 = 0
    public var value = Bytes()
    public var leader: LeaderKey?

    /// `LockRequest`, `UnlockRequest` (whose key comes as the name), `CampaignRequest` and
    /// `LeaderRequest`.
    public init(named bytes: Bytes) throws(DecodingFailure) {
        var reader = ProtobufReader(bytes, "lock or election request")
        while let field = try reader.next() {
            switch field {
            case 1: name = try reader.bytes()
            case 2: lease = try reader.signed()
            case 3: value = try reader.bytes()
            default: try reader.skip()
            }
        }
    }

    /// `ProclaimRequest` and `ResignRequest`.
    public init(led bytes: Bytes) throws(DecodingFailure) {
        var reader = ProtobufReader(bytes, "election request")
        while let field = try reader.next() {
            switch field {
            case 1: leader = try LeaderKey(within: &reader)
            case 2: value = try reader.bytes()
            default: try reader.skip()
            }
        }
    }
}

/// `v3electionpb.LeaderKey`: what a leader proves its leadership with.
public struct LeaderKey: Sendable, Hashable, ProtobufEncodable, ProtobufDecodable {
    public static var messageName: String { "LeaderKey" }

    public var name: Bytes
    public var key: Bytes
    /// Create revision of the key.
    public var revision: Int64
    public var lease: Int64

    public init(name: Bytes, key: Bytes, revision: Int64, lease: Int64) {
        self.name = name
        self.key = key
        self.revision = revision
        self.lease = lease
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        self.init(name: [], key: [], revision: 0, lease: 0)
        while let field = try reader.next() {
            switch field {
            case 1: name = try reader.bytes()
            case 2: key = try reader.bytes()
            case 3: revision = try reader.signed()
            case 4: lease = try reader.signed()
            default: try reader.skip()
            }
        }
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, name)
        writer.write(2, key)
        writer.write(3, revision)
        writer.write(4, lease)
    }
}

/// The answers of both services: a header and at most one thing more.
public struct RecipeResponse: Sendable, ProtobufEncodable {
    public enum Content: Sendable {
        case none
        case key(Bytes)
        case leader(LeaderKey)
        case keyValue(KeyValue)
    }

    public var header: ResponseHeader
    public var content: Content

    public init(header: ResponseHeader, _ content: Content = .none) {
        self.header = header
        self.content = content
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        switch content {
        case .none: break
        case .key(let key): writer.write(2, key)
        case .leader(let leader): writer.write(2, leader)
        case .keyValue(let keyValue): writer.write(2, keyValue)
        }
    }
}
