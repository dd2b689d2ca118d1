import FoundationEssentials

/// How values of one type are stored as bytes.
///
/// For another format, such as Protocol Buffers, make one from that format's two functions.
public struct ValueCodec<Value>: Sendable {
    public let encode: @Sendable (Value) throws -> [UInt8]
    public let decode: @Sendable ([UInt8]) throws -> Value

    public init(
        encode: @escaping @Sendable (Value) throws -> [UInt8],
        decode: @escaping @Sendable ([UInt8]) throws -> Value
    ) {
        (self.encode, self.decode) = (encode, decode)
    }
}

extension ValueCodec where Value: Codable & SendableMetatype {
    /// JSON with sorted keys, as `put(_:encoding:)` writes it.
    public static var json: ValueCodec {
        ValueCodec(
            encode: { try encoded($0) },
            decode: { try JSONDecoder().decode(Value.self, from: Data($0)) })
    }
}

extension ValueCodec where Value == String {
    /// UTF-8. Other bytes throw a `DecodingError`.
    public static var text: ValueCodec {
        ValueCodec(
            encode: { Array($0.utf8) },
            decode: { bytes in
                if let text = String(validating: bytes, as: UTF8.self) { return text }
                throw DecodingError.dataCorrupted(
                    .init(codingPath: [], debugDescription: "the value is not UTF-8"))
            })
    }
}

extension ValueCodec where Value == [UInt8] {
    /// The bytes as they are.
    public static var bytes: ValueCodec { ValueCodec(encode: { $0 }, decode: { $0 }) }
}
