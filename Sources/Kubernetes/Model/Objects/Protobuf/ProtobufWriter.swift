import Basics

/// Writes protobuf's wire format.
struct ProtobufWriter {
    var bytes: Bytes = []

    mutating func integer(_ number: Int, _ value: Int64) {
        varint(UInt64(number) << 3)
        varint(UInt64(bitPattern: value))
    }

    mutating func double(_ number: Int, _ value: Double) {
        varint(UInt64(number) << 3 | 1)
        for shift in stride(from: 0, to: 64, by: 8) {
            bytes.append(UInt8(truncatingIfNeeded: value.bitPattern >> shift))
        }
    }

    mutating func data(_ number: Int, _ value: some Collection<UInt8>) {
        varint(UInt64(number) << 3 | 2)
        varint(UInt64(value.count))
        bytes.append(contentsOf: value)
    }

    mutating func string(_ number: Int, _ value: String) { data(number, value.utf8) }

    /// Writes a nested message in place. Most are short enough for the one length byte reserved.
    mutating func message(_ number: Int, _ body: (inout ProtobufWriter) -> Void) {
        let place: Int = beginMessage(number)
        body(&self)
        endMessage(at: place)
    }

    mutating func beginMessage(_ number: Int) -> Int {
        varint(UInt64(number) << 3 | 2)
        bytes.append(0)
        return bytes.count - 1
    }

    mutating func endMessage(at place: Int) {
        let length: Int = bytes.count - place - 1
        if length < 0x80 {
            bytes[place] = UInt8(length)
        } else if length < 0x4000 {
            bytes[place] = UInt8(length >> 7)
            bytes.insert(UInt8(truncatingIfNeeded: length) | 0x80, at: place)
        } else {
            var prefix = ProtobufWriter()
            prefix.varint(UInt64(length))
            bytes.replaceSubrange(place...place, with: prefix.bytes)
        }
    }

    mutating func varint(_ value: UInt64) {
        var rest: UInt64 = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }
}
