import Basics
import Glibc

/// Why a watch response is not what it has to be.
struct WatchFault: Error {
    var text: String
}

/// Walks the fields of a protobuf message in borrowed memory, without allocating or counting
/// references. Every access is checked against the message's end.
@safe struct WireFields {
    struct Field {
        var number: UInt64
        var value: UInt64 = 0
        /// Where the content of a counted field is.
        var range: Range<Int> = 0..<0
    }

    private let bytes: UnsafeRawBufferPointer
    private var offset: Int
    private let end: Int

    /// The memory must outlive this value and those made by `within`.
    init(_ bytes: UnsafeRawBufferPointer, _ range: Range<Int>) {
        unsafe self.bytes = bytes
        (offset, end) = (range.lowerBound, range.upperBound)
    }

    /// Nil at the end. etcd's watch messages have only numbers and counted fields.
    mutating func next() throws(WatchFault) -> Field? {
        guard offset < end else { return nil }
        let tag = try varint()
        let value = try varint()
        if tag & 7 == 0 { return Field(number: tag >> 3, value: value) }
        guard tag & 7 == 2, value <= end - offset else {
            throw WatchFault(text: "a malformed field")
        }
        defer { offset += Int(value) }
        return Field(number: tag >> 3, range: offset..<offset + Int(value))
    }

    func within(_ field: Field) -> WireFields { unsafe WireFields(bytes, field.range) }

    /// As a little-endian number; nil if the field is shorter.
    func firstEightBytes(of field: Field) -> UInt64? {
        guard field.range.count >= 8 else { return nil }
        let start = field.range.lowerBound
        return UInt64(
            littleEndian: unsafe bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self))
    }

    func holds(_ content: Bytes, in field: Field) -> Bool {
        guard field.range.count == content.count else { return false }
        guard let base: UnsafeRawPointer = unsafe bytes.baseAddress else { return content.isEmpty }
        return unsafe memcmp(base + field.range.lowerBound, content, content.count) == 0
    }

    /// The decimal number in the last bytes of a field.
    func number(ending field: Field, digits: Int) throws(WatchFault) -> Int {
        var number: Int = 0
        for place in field.range.suffix(digits) {
            let digit: UInt8 = unsafe bytes[place] &- 0x30
            guard digit < 10 else { throw WatchFault(text: "a key does not end with a number") }
            number = 10 * number + Int(digit)
        }
        return number
    }

    private mutating func varint() throws(WatchFault) -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while offset < end, shift < 64 {
            let byte = unsafe bytes[offset]
            offset += 1
            value |= UInt64(byte & 0x7f) &<< shift
            if byte < 0x80 { return value }
            shift += 7
        }
        throw WatchFault(text: "a malformed number")
    }
}
