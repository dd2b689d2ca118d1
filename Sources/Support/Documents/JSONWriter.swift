import Basics
import CMartlet

/// Writes compact JSON through a small buffer, because appending single bytes to an array is slow.
@safe struct JSONWriter {
    private static var capacity: Int { 4096 }

    private let buffer: UnsafeMutablePointer<UInt8> = .allocate(capacity: capacity)
    private var count: Int = 0
    private var out: Bytes = []

    static func write(_ json: JSON, to out: inout Bytes) {
        var writer = JSONWriter()
        swap(&writer.out, &out)
        writer.write(json)
        writer.flush()
        swap(&writer.out, &out)
        unsafe writer.buffer.deallocate()
    }

    private mutating func flush() {
        unsafe out.append(contentsOf: UnsafeBufferPointer(start: buffer, count: count))
        count = 0
    }

    @inline(__always) private mutating func put(_ byte: UInt8) {
        if count == Self.capacity { flush() }
        unsafe buffer[count] = byte
        count &+= 1
    }

    private mutating func put(word: String) {
        for byte in word.utf8 { put(byte) }
    }

    private mutating func write(_ json: borrowing JSON) {
        switch json {
        case .null: put(word: "null")
        case .bool(let value): put(word: value ? "true" : "false")
        case .integer(let value): put(word: String(value))
        case .unsigned(let value): put(word: String(value))
        case .double(let value):
            flush()
            JSON.write(value, to: &out)
        case .string(let text): write(text: text)
        case .array(let elements): write(elements: elements)
        case .object(let object): write(members: object.members)
        }
    }

    private mutating func write(elements: [JSON]) {
        let span: Span<JSON> = elements.span
        put(UInt8(ascii: "["))
        for index in span.indices {
            if index > 0 { put(UInt8(ascii: ",")) }
            write(span[index])
        }
        put(UInt8(ascii: "]"))
    }

    private mutating func write(members: [JSONObject.Member]) {
        let span: Span<JSONObject.Member> = members.span
        put(UInt8(ascii: "{"))
        for index in span.indices {
            if index > 0 { put(UInt8(ascii: ",")) }
            write(text: span[index].key)
            put(UInt8(ascii: ":"))
            write(span[index].value)
        }
        put(UInt8(ascii: "}"))
    }

    @inline(__always) private mutating func write(text: String) {
        if !putInline(text) { write(anyText: text) }
    }

    /// Not zero if a byte needs an escape or is not ASCII. No byte below the first such is marked.
    @inline(__always) private static func special(_ word: UInt64) -> UInt64 {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let quotesAndAmpersands: UInt64 = ((word | 0x04 &* ones) ^ 0x26 &* ones) &- ones
        let angles: UInt64 = ((word | 0x02 &* ones) ^ 0x3e &* ones) &- ones
        let backslashes: UInt64 = (word ^ 0x5c &* ones) &- ones
        let controls: UInt64 = word &- 0x20 &* ones
        return (quotesAndAmpersands | angles | backslashes | controls | word) & (0x80 &* ones)
    }

    /// Most keys and values are short and plain, and are written as two words.
    @inline(__always) private mutating func putInline(_ text: String) -> Bool {
        let (low, high): (UInt64, UInt64) = text.words
        guard high & String.inlineFlag != 0, count &+ 18 <= Self.capacity else { return false }
        let length: Int = text.utf8.count
        let used: UInt128 = 1 &<< UInt128(truncatingIfNeeded: 8 &* length) &- 1
        guard Self.special(low) & UInt64(truncatingIfNeeded: used) == 0,
            Self.special(high) & UInt64(truncatingIfNeeded: used &>> 64) == 0
        else { return false }
        let start = unsafe UnsafeMutableRawPointer(buffer + count)
        unsafe start.storeBytes(of: 0x22, as: UInt8.self)
        unsafe start.storeBytes(of: low, toByteOffset: 1, as: UInt64.self)
        unsafe start.storeBytes(of: high, toByteOffset: 9, as: UInt64.self)
        unsafe start.storeBytes(of: 0x22, toByteOffset: length &+ 1, as: UInt8.self)
        count &+= length &+ 2
        return true
    }

    @inline(never) private mutating func write(anyText text: String) {
        if unsafe text.utf8.withContiguousStorageIfAvailable({ unsafe putQuoted($0) }) == true {
            return
        }
        flush()
        if unsafe text.utf8.withContiguousStorageIfAvailable({ unsafe appendPlain($0) }) != true {
            JSON.writeEscaped(text, to: &out)
        }
    }

    /// Copies a long text that needs no escape, such as Base64. The buffer must be empty.
    private mutating func appendPlain(_ text: UnsafeBufferPointer<UInt8>) -> Bool {
        guard text.count >= 8 else { return false }
        var offset: Int = unsafe martlet_json_plain_blocks(text.baseAddress, text.count)
        while offset < text.count {
            let word: UInt64 = unsafe UnsafeRawBufferPointer(text)
                .loadUnaligned(fromByteOffset: min(offset, text.count &- 8), as: UInt64.self)
            guard Self.special(word) == 0 else { return false }
            offset &+= 8
        }
        // With room for what follows, so that the text is not copied again.
        if text.count > out.capacity { out.reserveCapacity(out.count + text.count + Self.capacity) }
        out.append(0x22)
        unsafe out.append(contentsOf: text)
        out.append(0x22)
        return true
    }

    /// Writes nothing and returns false if the text is long, or needs more than a backslash.
    @inline(__always) private mutating func putQuoted(_ text: UnsafeBufferPointer<UInt8>) -> Bool {
        let longest: Int = 2 * text.count + 2
        guard longest <= Self.capacity else { return false }
        if count + longest > Self.capacity { flush() }
        // Control characters other than a line end, `&`, `<` and `>`.
        let special: UInt64 = 0x5000_0040_ffff_fbff
        let buffer: UnsafeMutablePointer<UInt8> = unsafe buffer
        var end: Int = count + 1
        var plain: Int = 0
        while plain < text.count, text.count >= 8 {
            // The last word overlaps the one before it.
            let offset: Int = min(plain, text.count &- 8)
            let word: UInt64 = unsafe UnsafeRawBufferPointer(text)
                .loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            guard Self.special(word) == 0 else { break }
            unsafe UnsafeMutableRawPointer(buffer + end + offset)
                .storeBytes(of: word, as: UInt64.self)
            plain = offset &+ 8
        }
        end &+= plain
        for index in plain..<text.count {
            let byte: UInt8 = unsafe text[index]
            if byte < 64 ? special &>> UInt64(byte) & 1 == 1 : byte == 0xe2 { return false }
            if byte == 0x22 || byte == 0x5c || byte == 0x0a {
                unsafe buffer[end] = 0x5c
                end &+= 1
            }
            unsafe buffer[end] = byte == 0x0a ? 0x6e : byte
            end &+= 1
        }
        unsafe buffer[count] = 0x22
        unsafe buffer[end] = 0x22
        count = end + 1
        return true
    }
}
