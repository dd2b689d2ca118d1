public import Basics

/// Writes protobuf fields; zero, false and empty are left out, as proto3 has it.
public struct ProtobufWriter: Sendable {
    var writer: ByteWriter

    public init(reserving capacity: Int = 64) {
        writer = ByteWriter(reserving: capacity)
    }

    /// Goes on behind `bytes`, without copying them.
    public init(continuing bytes: consuming Bytes) {
        writer = ByteWriter(appendingTo: bytes)
    }

    public var bytes: Bytes { writer.bytes }
    public var count: Int { writer.count }

    public mutating func write(_ field: Int, _ value: UInt64) {
        guard value != 0 else { return }
        writer.writeVarint(UInt64(field << 3))
        writer.writeVarint(value)
    }

    public mutating func write(_ field: Int, _ value: Int64) {
        write(field, UInt64(bitPattern: value))
    }

    public mutating func write(_ field: Int, _ value: Bool) {
        write(field, value ? 1 as UInt64 : 0)
    }

    public mutating func write(_ field: Int, _ value: Bytes) {
        if !value.isEmpty { writeElement(field, value) }
    }

    public mutating func write(_ field: Int, _ value: String) {
        if !value.isEmpty { writeElement(field, Bytes(value.utf8)) }
    }

    /// An element of a repeated field, or a member of a oneof: written even if empty.
    public mutating func writeElement(_ field: Int, _ value: Bytes) {
        writer.writeVarint(UInt64(field << 3 | 2))
        writer.writeCounted(value)
    }

    /// What stands before an element of `count` bytes, which come next.
    public mutating func beginElement(_ field: Int, count: Int) {
        writer.writeVarint(UInt64(field << 3 | 2))
        writer.writeVarint(UInt64(count))
    }

    /// A message field, written even if empty.
    public mutating func write(_ field: Int, _ message: some ProtobufEncodable) {
        write(field) { message.encode(to: &$0) }
    }

    /// The same, written in place by `body`.
    public mutating func write(_ field: Int, _ body: (inout ProtobufWriter) -> Void) {
        writer.writeVarint(UInt64(field << 3 | 2))
        let start = writer.beginCounted()
        body(&self)
        writer.endCounted(from: start)
    }
}

extension ProtobufWriter {
    /// Bytes of a field, without writing it; 0 for what is left out. For fields up to 15.
    public static func bytes(of value: Int64) -> Int {
        value == 0 ? 0 : 1 + UInt64(bitPattern: value).varintBytes
    }

    /// Bytes of a field that holds `count` bytes, written even if empty.
    public static func elementBytes(_ count: Int) -> Int {
        1 + UInt64(count).varintBytes + count
    }
}

extension MeasuredWriter {
    /// As `ProtobufWriter` has it.
    public mutating func write(_ field: Int, _ value: Int64) {
        guard value != 0 else { return }
        writeVarint(UInt64(field << 3))
        writeVarint(UInt64(bitPattern: value))
    }

    /// What stands before an element of `count` bytes, which come next.
    public mutating func beginElement(_ field: Int, count: Int) {
        writeVarint(UInt64(field << 3 | 2))
        writeVarint(UInt64(count))
    }
}

/// What has a protobuf form in etcd's messages.
public protocol ProtobufEncodable {
    func encode(to writer: inout ProtobufWriter)
}

/// What is read from one of etcd's messages.
public protocol ProtobufDecodable {
    /// The message's name, for errors.
    static var messageName: String { get }
    init(from reader: inout ProtobufReader) throws(DecodingFailure)
}

extension ProtobufEncodable {
    public var protobufBytes: Bytes {
        var writer = ProtobufWriter()
        encode(to: &writer)
        return writer.bytes
    }
}

extension ProtobufDecodable {
    public init(protobuf bytes: Bytes) throws(DecodingFailure) {
        var reader = ProtobufReader(bytes, Self.messageName)
        self = try Self(from: &reader)
    }

    /// Reads the message that is the reader's current field.
    public init(within reader: inout ProtobufReader) throws(DecodingFailure) {
        var inner = try reader.message(Self.messageName)
        self = try Self(from: &inner)
    }
}
