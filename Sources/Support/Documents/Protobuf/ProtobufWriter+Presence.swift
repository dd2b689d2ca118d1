public import Basics

/// Fields that are written even when they are zero or empty, as proto2 has it.
extension ProtobufWriter {
    /// Appends to `bytes`.
    public init(bytes: Bytes, reserving capacity: Int = 0) {
        self.init(reserving: max(capacity, bytes.count))
        writer.write(bytes)
    }

    /// A varint field.
    public mutating func integer(_ number: Int, _ value: Int64) {
        writer.writeVarint(UInt64(number) << 3)
        writer.writeVarint(UInt64(bitPattern: value))
    }

    /// A 64-bit floating-point field.
    public mutating func double(_ number: Int, _ value: Double) {
        writer.writeVarint(UInt64(number) << 3 | 1)
        writer.writeLittleEndian(value.bitPattern)
    }

    /// A field of bytes.
    public mutating func data(_ number: Int, _ value: ArraySlice<UInt8>) {
        beginElement(number, count: value.count)
        writer.write(value)
    }

    /// A field of bytes.
    public mutating func data(_ number: Int, _ value: Bytes) { writeElement(number, value) }

    /// A field of UTF-8 text.
    public mutating func string(_ number: Int, _ value: String) {
        beginElement(number, count: value.utf8.count)
        writer.write(value.utf8)
    }

    /// A nested message, written in place.
    public mutating func message(_ number: Int, _ body: (inout ProtobufWriter) -> Void) {
        write(number, body)
    }
}
