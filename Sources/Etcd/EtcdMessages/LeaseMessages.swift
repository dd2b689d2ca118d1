public import Basics
public import Documents

/// Any of etcd's lease requests: they differ only in which of these fields they have.
public struct LeaseRequest: Sendable {
    public var id: Int64 = 0
    public var ttlSeconds: Int64 = 0
    public var wantsKeys = false

    public init(id: Int64 = 0, ttlSeconds: Int64 = 0, wantsKeys: Bool = false) {
        self.id = id
        self.ttlSeconds = ttlSeconds
        self.wantsKeys = wantsKeys
    }

    /// `LeaseGrantRequest`: TTL, then id.
    public init(grant bytes: Bytes) throws(DecodingFailure) {
        var reader = ProtobufReader(bytes, "LeaseGrantRequest")
        while let field = try reader.next() {
            switch field {
            case 1: ttlSeconds = try reader.signed()
            case 2: id = try reader.signed()
            default: try reader.skip()
            }
        }
    }

    /// `LeaseRevokeRequest`, `LeaseKeepAliveRequest`, `LeaseTimeToLiveRequest`: id, then keys.
    public init(protobuf bytes: Bytes) throws(DecodingFailure) {
        var reader = ProtobufReader(bytes, "lease request")
        while let field = try reader.next() {
            switch field {
            case 1: id = try reader.signed()
            case 2: wantsKeys = try reader.bool()
            default: try reader.skip()
            }
        }
    }

    public var grantBytes: Bytes {
        var writer = ProtobufWriter()
        writer.write(1, ttlSeconds)
        writer.write(2, id)
        return writer.bytes
    }

    public var protobufBytes: Bytes {
        var writer = ProtobufWriter()
        writer.write(1, id)
        writer.write(2, wantsKeys)
        return writer.bytes
    }
}

/// The answer to any of them; fields that an answer does not have stay at their defaults.
public struct LeaseResponse: Sendable, ProtobufEncodable, ProtobufDecodable {
    public var header: ResponseHeader
    public var id: Int64 = 0
    /// -1 for a lease that is gone.
    public var ttlSeconds: Int64 = 0
    public var grantedTTLSeconds: Int64 = 0
    public var keys: [Bytes] = []

    public init(header: ResponseHeader) {
        self.header = header
    }

    public static var messageName: String { "lease response" }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        writer.write(2, id)
        writer.write(3, ttlSeconds)
        writer.write(4, grantedTTLSeconds)
        for key in keys { writer.writeElement(5, key) }
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        self.init(header: ResponseHeader())
        while let field = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2: id = try reader.signed()
            case 3: ttlSeconds = try reader.signed()
            case 4: grantedTTLSeconds = try reader.signed()
            case 5: keys.append(try reader.bytes())
            default: try reader.skip()
            }
        }
    }
}

/// `LeaseLeasesResponse`.
public struct LeaseListResponse: Sendable, ProtobufEncodable, ProtobufDecodable {
    public var header: ResponseHeader
    public var ids: [Int64]

    public init(header: ResponseHeader, ids: [Int64]) {
        self.header = header
        self.ids = ids
    }

    public static var messageName: String { "LeaseLeasesResponse" }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, header)
        for id in ids {
            var inner = ProtobufWriter()
            inner.write(1, id)
            writer.writeElement(2, inner.bytes)
        }
    }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        self.init(header: ResponseHeader(), ids: [])
        while let field = try reader.next() {
            switch field {
            case 1: header = try ResponseHeader(within: &reader)
            case 2:
                var inner = try reader.message("LeaseStatus")
                while let field = try inner.next() {
                    if field == 1 { ids.append(try inner.signed()) } else { try inner.skip() }
                }
            default: try reader.skip()
            }
        }
    }
}
