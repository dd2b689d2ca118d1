public import Basics

/// Walks the fields of one protobuf message without copying the messages within it.
public struct ProtobufReader: Sendable {
    public enum Wire: UInt64, Sendable { case varint = 0, fixed64 = 1, counted = 2, fixed32 = 5 }

    /// A field as the wire has it, for a reader that is driven by a schema.
    public enum Value: Sendable {
        case varint(UInt64)
        case fixed64(UInt64)
        case fixed32(UInt32)
        /// Where the content is in the reader's bytes.
        case bytes(Range<Int>)
    }

    private var reader: ByteReader
    private let name: String
    private var wire = Wire.varint

    /// `name` is the message's, for errors.
    public init(_ bytes: Bytes, _ name: String) {
        reader = ByteReader(bytes)
        self.name = name
    }

    /// Reads the message in `range` of `bytes`.
    public init(_ bytes: Bytes, in range: Range<Int>) {
        self.init(ByteReader(bytes, in: range), "message")
    }

    private init(_ reader: ByteReader, _ name: String) {
        self.reader = reader
        self.name = name
    }

    /// The next field's number, or nil at the end. The field is then read or skipped.
    public mutating func next() throws(DecodingFailure) -> Int? {
        guard !reader.isAtEnd else { return nil }
        let tag = try reader.readVarint(name)
        guard let wire = Wire(rawValue: tag & 7), tag >> 3 > 0, tag >> 3 < 1 << 29 else {
            throw reader.failure(name, "malformed field tag")
        }
        self.wire = wire
        return Int(tag >> 3)
    }

    /// Whether every field has been read.
    public var isAtEnd: Bool { reader.isAtEnd }

    /// The next field with its value. The end of the message is an error.
    public mutating func field() throws(DecodingFailure) -> (number: UInt64, value: Value) {
        guard let number = try next().map(UInt64.init) else { throw failure("input ends early") }
        switch wire {
        case .varint: return (number, .varint(try reader.readVarint(name)))
        case .fixed64: return (number, .fixed64(try reader.readLittleEndian(name)))
        case .fixed32: return (number, .fixed32(try reader.readLittleEndian(name)))
        case .counted: return (number, .bytes(try skipCounted(name)))
        }
    }

    /// The next element, in a reader of the content of a packed field.
    public mutating func packedNumber() throws(DecodingFailure) -> UInt64 {
        try reader.readVarint(name)
    }

    private mutating func skipCounted(_ name: String) throws(DecodingFailure) -> Range<Int> {
        let count = try reader.readVarint(name)
        guard count <= UInt64(reader.remaining) else {
            throw reader.failure(name, "input ends early")
        }
        let start = reader.offset
        try reader.skip(name, count: Int(count))
        return start..<reader.offset
    }

    public mutating func skip() throws(DecodingFailure) {
        switch wire {
        case .varint: _ = try reader.readVarint(name)
        case .fixed64: try reader.skip(name, count: 8)
        case .fixed32: try reader.skip(name, count: 4)
        case .counted: _ = try skipCounted(name)
        }
    }

    public mutating func unsigned() throws(DecodingFailure) -> UInt64 {
        try expect(.varint)
        return try reader.readVarint(name)
    }

    public mutating func signed() throws(DecodingFailure) -> Int64 {
        Int64(bitPattern: try unsigned())
    }

    public mutating func bool() throws(DecodingFailure) -> Bool {
        try unsigned() != 0
    }

    public mutating func bytes() throws(DecodingFailure) -> Bytes {
        try expect(.counted)
        return try reader.readCounted(name)
    }

    /// A string, which is UTF-8 or refused, as protobuf has it.
    public mutating func text() throws(DecodingFailure) -> String {
        guard let text = String(validating: try bytes(), as: UTF8.self) else {
            throw failure("string field contains invalid UTF-8")
        }
        return text
    }

    /// A string that is kept as bytes.
    public mutating func textBytes() throws(DecodingFailure) -> Bytes {
        Bytes(try text().utf8)
    }

    /// A message within this one.
    public mutating func message(_ name: String) throws(DecodingFailure) -> ProtobufReader {
        try expect(.counted)
        let range = try skipCounted(name)
        return ProtobufReader(ByteReader(reader.bytes, in: range), name)
    }

    /// One element of a repeated number, or all of them if they come packed.
    public mutating func numbers() throws(DecodingFailure) -> [UInt64] {
        guard wire == .counted else { return [try unsigned()] }
        var packed = try message(name)
        var values: [UInt64] = []
        while !packed.reader.isAtEnd { values.append(try packed.reader.readVarint(name)) }
        return values
    }

    public func failure(
        _ reason: String, _ kind: DecodingFailure.Kind = .malformed
    ) -> DecodingFailure {
        reader.failure(name, reason, kind)
    }

    private func expect(_ expected: Wire) throws(DecodingFailure) {
        guard wire == expected else { throw failure("wrong wire type") }
    }
}
