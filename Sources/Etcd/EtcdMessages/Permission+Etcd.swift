public import Basics
public import Documents
public import Store

extension Permission: ProtobufDecodable, ProtobufEncodable {
    public static var messageName: String { "Permission" }

    public init(from reader: inout ProtobufReader) throws(DecodingFailure) {
        var kind = Kind.read
        var (key, end) = (Bytes(), Bytes())
        while let field = try reader.next() {
            switch field {
            case 1:
                guard let known = Kind(rawValue: UInt8(clamping: try reader.unsigned())) else {
                    throw reader.failure("unknown permission type")
                }
                kind = known
            case 2: key = try reader.bytes()
            case 3: end = try reader.bytes()
            default: try reader.skip()
            }
        }
        self.init(kind, KeyRange(start: key, end: KeyRange.End(spelled: end)))
    }

    public func encode(to writer: inout ProtobufWriter) {
        writer.write(1, UInt64(kind.rawValue))
        writer.write(2, range.start)
        writer.write(3, range.end.spelled)
    }
}

extension RevokePermissionRequest {
    public var range: KeyRange { KeyRange(start: key, end: KeyRange.End(spelled: rangeEnd)) }
}
