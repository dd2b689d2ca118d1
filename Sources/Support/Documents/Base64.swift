public import Basics
import CMartlet

/// Standard base64 with padding, as JSON carries bytes.
public enum Base64 {
    private static let alphabet = Bytes(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

    private static let values: [UInt8] = {
        var values = [UInt8](repeating: 0xff, count: 256)
        for (index, byte) in alphabet.enumerated() { values[Int(byte)] = UInt8(index) }
        return values
    }()

    /// The two characters of each twelve bits, as they lie in memory.
    private static let pairs: [UInt16] = (0..<4096).map { (bits: Int) in
        (UInt16(alphabet[bits >> 6]) | UInt16(alphabet[bits & 63]) << 8).littleEndian
    }

    /// The reverse, with all bits set for other characters. Valid text touches little of it.
    private static let pairValues: [Int16] = {
        var values = [Int16](repeating: -1, count: 1 << 16)
        for (bits, pair) in pairs.enumerated() { values[Int(pair)] = Int16(bits) }
        return values
    }()

    public static func encode(_ bytes: some Collection<UInt8>) -> String {
        unsafe bytes.withContiguousStorageIfAvailable(encode(buffer:))
            ?? Bytes(bytes).withUnsafeBufferPointer(encode(buffer:))
    }

    private static func encode(buffer bytes: UnsafeBufferPointer<UInt8>) -> String {
        let pairs: [UInt16] = pairs
        return unsafe String(unsafeUninitializedCapacity: (bytes.count + 2) / 3 * 4) { text in
            let source = UnsafeRawBufferPointer(bytes)
            let out = UnsafeMutableRawBufferPointer(text)
            var read: Int = unsafe martlet_base64_encode_blocks(
                bytes.baseAddress, bytes.count, text.baseAddress)
            var written: Int = read / 3 * 4
            @inline(__always) func put(_ bits: UInt64) {
                unsafe out.storeBytes(
                    of: pairs[Int(bits & 0xfff)], toByteOffset: written, as: UInt16.self)
                written &+= 2
            }
            while read &+ 8 <= bytes.count {
                let word = unsafe source.loadUnaligned(fromByteOffset: read, as: UInt64.self)
                for index in 0..<4 { put(word.bigEndian >> (52 - 12 * index)) }
                read &+= 6
            }
            while read < bytes.count {
                var group: UInt64 = 0
                for index in read..<read + 3 {
                    group = unsafe group << 8 | UInt64(index < bytes.count ? bytes[index] : 0)
                }
                put(group >> 12)
                put(group)
                read += 3
            }
            for index in written - (read - bytes.count)..<written {
                unsafe text[index] = UInt8(ascii: "=")
            }
            return written
        }
    }

    /// The bytes, or the offset of the first byte that does not belong. Line ends are skipped, as
    /// Go does.
    public static func decode(_ text: String) -> Result<Bytes, Base64Error> {
        var text: String = text
        var result: Result<Int, Base64Error> = .success(0)
        let bytes = unsafe Bytes(unsafeUninitializedCapacity: text.utf8.count / 4 * 3 + 2) {
            room, count in
            guard let out = room.baseAddress else { return }
            result = text.withUTF8 { unsafe decode($0, into: out) }
            count = (try? result.get()) ?? 0
        }
        return result.map { _ in bytes }
    }

    /// Decodes many characters at a time while all are of the alphabet. Returns how many it read.
    private static func decodeWords(
        _ text: UnsafeRawBufferPointer, into out: UnsafeMutableRawPointer
    ) -> Int {
        let values: [Int16] = pairValues
        var read: Int = unsafe martlet_base64_decode_blocks(text.baseAddress, text.count, out)
        var written: Int = read / 4 * 3
        while read &+ 8 <= text.count {
            var word: Int64 = 0
            for index in 0..<4 {
                let pair = unsafe text.loadUnaligned(
                    fromByteOffset: read &+ 2 &* index, as: UInt16.self)
                word = word &<< 12 | Int64(values[Int(pair)])
            }
            if word < 0 { break }
            unsafe out.storeBytes(
                of: (word &<< 16).bigEndian, toByteOffset: written, as: Int64.self)
            (read, written) = (read &+ 8, written &+ 6)
        }
        return read
    }

    /// Returns the number of bytes. `out` needs room for `text.count / 4 * 3 + 2`.
    package static func decode(
        _ text: UnsafeBufferPointer<UInt8>, into out: UnsafeMutablePointer<UInt8>
    ) -> Result<Int, Base64Error> {
        var offset: Int = unsafe decodeWords(UnsafeRawBufferPointer(text), into: out)
        var written: Int = offset / 4 * 3
        func put(_ bits: UInt32) {
            unsafe out[written] = UInt8(truncatingIfNeeded: bits)
            written += 1
        }
        var group: UInt32 = 0
        var count = 0
        var padding = 0
        while offset < text.count {
            let byte: UInt8 = unsafe text[offset]
            defer { offset += 1 }
            if byte == 0x0a || byte == 0x0d { continue }
            if byte == UInt8(ascii: "="), count >= 2, count + padding < 4 {
                padding += 1
                continue
            }
            let value = values[Int(byte)]
            guard value != 0xff, padding == 0 else { return .failure(Base64Error(offset: offset)) }
            group = group << 6 | UInt32(value)
            count += 1
            if count == 4 {
                put(group >> 16)
                put(group >> 8)
                put(group)
                group = 0
                count = 0
            }
        }
        guard (count + padding) % 4 == 0 else { return .failure(Base64Error(offset: offset)) }
        if count >= 2 {
            group <<= UInt32(6 * (4 - count))
            put(group >> 16)
            if count == 3 { put(group >> 8) }
        }
        return .success(written)
    }
}

public struct Base64Error: Error, Sendable, Hashable {
    public let offset: Int
    public var description: String { "illegal base64 data at input byte \(offset)" }
}
