import Basics
import CMartlet

/// Parses the documents that are common in a cluster, with one allocation per object.
///
/// It gives up on errors, duplicate keys, fractions and very wide or deep objects. `JSONParser`
/// then parses the document again, so only that one has to track paths and word errors.
@safe struct QuickJSONParser {
    private typealias Member = JSONObject.Member

    private static var pendingMax: Int { 256 }
    private static var depthMax: Int { 64 }

    private let bytes: UnsafeBufferPointer<UInt8>
    /// The finished members of all open objects. The first `count` are initialized.
    private let pending: UnsafeMutablePointer<Member>
    private var count: Int = 0
    private var position: Int = 0

    static func parse(_ text: ArraySlice<UInt8>) -> JSON? {
        unsafe text.withUnsafeBufferPointer { bytes in
            let pending = UnsafeMutablePointer<Member>.allocate(capacity: pendingMax)
            var parser = unsafe QuickJSONParser(bytes, pending)
            let value: JSON? = parser.value(depth: 0)
            unsafe pending.deinitialize(count: parser.count).deallocate()
            return parser.peek() == 0 && parser.position == bytes.count ? value : nil
        }
    }

    private init(_ bytes: UnsafeBufferPointer<UInt8>, _ pending: UnsafeMutablePointer<Member>) {
        unsafe self.bytes = bytes
        unsafe self.pending = pending
    }

    /// 0 past the end, which is valid nowhere in JSON.
    @inline(__always) private func byte(at index: Int) -> UInt8 {
        unsafe index < bytes.count ? bytes[index] : 0
    }

    /// Skips white space and returns the next byte.
    @inline(__always) private mutating func peek() -> UInt8 {
        while true {
            let next: UInt8 = byte(at: position)
            guard next <= 0x20, next == 0x20 || next == 0x0a || next == 0x09 || next == 0x0d else {
                return next
            }
            position &+= 1
        }
    }

    @inline(__always) private mutating func skip(_ character: Unicode.Scalar) -> Bool {
        guard peek() == UInt8(ascii: character) else { return false }
        position &+= 1
        return true
    }

    private mutating func value(depth: Int) -> JSON? {
        if skip("\"") { return string().map(JSON.string) }
        guard depth < Self.depthMax else { return nil }
        if skip("{") { return skip("}") ? .object(JSONObject()) : object(depth: depth + 1) }
        if skip("[") { return skip("]") ? .array([]) : array(depth: depth + 1) }
        if skip(word: "true") { return .bool(true) }
        if skip(word: "false") { return .bool(false) }
        return skip(word: "null") ? .null : number()
    }

    private mutating func skip(word: StaticString) -> Bool {
        for index in 0..<word.utf8CodeUnitCount {
            guard unsafe byte(at: position + index) == word.utf8Start[index] else { return false }
        }
        position += word.utf8CodeUnitCount
        return true
    }

    private mutating func object(depth: Int) -> JSON? {
        let first: Int = count
        repeat {
            guard skip("\""), let key: String = string(), skip(":") else { return nil }
            for index in first..<count {
                if unsafe pending[index].key.hasSameBytes(as: key) { return nil }
            }
            guard let value: JSON = value(depth: depth), count < Self.pendingMax else { return nil }
            unsafe (pending + count).initialize(to: Member(key: key, value: value))
            count += 1
        } while skip(",")
        guard skip("}") else { return nil }
        let size: Int = count - first
        let members: [Member] = unsafe Array(unsafeUninitializedCapacity: size) { buffer, filled in
            unsafe buffer.baseAddress?.moveInitialize(from: pending + first, count: size)
            filled = size
        }
        count = first
        return .object(JSONObject(uniqueMembers: members))
    }

    private mutating func array(depth: Int) -> JSON? {
        var elements: [JSON] = []
        repeat {
            guard let value: JSON = value(depth: depth) else { return nil }
            elements.append(value)
        } while skip(",")
        return skip("]") ? .array(elements) : nil
    }

    /// Its lowest bit lies in the first quote, backslash or control character.
    @inline(__always) private static func marks(_ word: UInt64) -> UInt64 {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let quotes: UInt64 = (word ^ 0x22 &* ones) &- ones
        let backslashes: UInt64 = (word ^ 0x5c &* ones) &- ones
        let controls: UInt64 = word &- 0x20 &* ones
        return (quotes | backslashes | controls) & ~word & (0x80 &* ones)
    }

    /// Skips to the next quote, backslash or control character, or into the last seven bytes.
    @inline(__always) private func endOfPlainText(from start: Int) -> Int {
        var end: Int = start
        while unsafe end &+ 8 <= bytes.count {
            let word: UInt64 = unsafe UnsafeRawBufferPointer(bytes)
                .loadUnaligned(fromByteOffset: end, as: UInt64.self).littleEndian
            let marks: UInt64 = Self.marks(word)
            if marks != 0 { return end &+ marks.trailingZeroBitCount / 8 }
            end &+= 8
            if end &- start == 256, let base = unsafe bytes.baseAddress {
                end &+= unsafe martlet_json_plain_blocks(base + end, bytes.count &- end)
            }
        }
        return end
    }

    /// Starts after the opening quote.
    private mutating func string() -> String? {
        let start: Int = position
        var end: Int = endOfPlainText(from: start)
        var hasEscapes: Bool = false
        var isSimple: Bool = true
        while case let next = byte(at: end), next != 0x22 {
            guard next >= 0x20 else { return nil }
            if next == 0x5c {
                end &+= 1
                hasEscapes = true
                isSimple = isSimple && (byte(at: end) == 0x22 || byte(at: end) == 0x6e)
            }
            end = endOfPlainText(from: end &+ 1)
        }
        position = end + 1
        guard isSimple else { return parsedInFull(from: start - 1)?.stringValue }
        let text: UnsafeBufferPointer<UInt8> = unsafe .init(rebasing: bytes[start..<end])
        guard hasEscapes else { return unsafe String(decoding: text, as: UTF8.self) }
        // Only quotes and line ends are escaped, as in managed fields and descriptions.
        return unsafe String(unsafeUninitializedCapacity: text.count) { out in
            var (read, length): (Int, Int) = (0, 0)
            while read < text.count {
                if read &+ 8 <= text.count {
                    let word: UInt64 = unsafe UnsafeRawBufferPointer(text)
                        .loadUnaligned(fromByteOffset: read, as: UInt64.self)
                    unsafe UnsafeMutableRawBufferPointer(out)
                        .storeBytes(of: word, toByteOffset: length, as: UInt64.self)
                    let plain: Int = Self.marks(word.littleEndian).trailingZeroBitCount &>> 3
                    (read, length) = (read &+ plain, length &+ plain)
                    if plain == 8 { continue }
                }
                var next: UInt8 = unsafe text[read]
                if next == 0x5c {
                    read &+= 1
                    next = unsafe text[read] == 0x22 ? 0x22 : 0x0a
                }
                unsafe out[length] = next
                (read, length) = (read &+ 1, length &+ 1)
            }
            return length
        }
    }

    /// Integers of up to 18 digits. A fraction or exponent after them fails in the caller.
    private mutating func number() -> JSON? {
        let isNegative: Bool = skip("-")
        let start: Int = position
        var value: Int64 = 0
        while case let digit = byte(at: position) &- 0x30, digit < 10, position - start < 18 {
            value = value * 10 + Int64(digit)
            position += 1
        }
        guard position > start, position == start + 1 || byte(at: start) != 0x30 else { return nil }
        return .integer(isNegative ? -value : value)
    }

    private func parsedInFull(from start: Int) -> JSON? {
        try? JSON.parseInFull(unsafe Bytes(UnsafeBufferPointer(rebasing: bytes[start..<position])))
    }
}
