import Documents
import Glibc

/// A position in compact JSON text, which moves over values without parsing them. It never reads
/// outside of the text, and stays at its end after `fail`.
@safe package struct CompactJSONCursor {
    private let text: UnsafeBufferPointer<UInt8>
    package var position: Int = 0
    package private(set) var hasFailed: Bool = false

    package init(_ text: UnsafeBufferPointer<UInt8>) {
        unsafe self.text = text
    }

    var isAtEnd: Bool { unsafe position >= text.count }

    /// 0 at the end, which is valid nowhere in JSON.
    @inline(__always) package var next: UInt8 { unsafe position < text.count ? text[position] : 0 }

    /// What was passed since `start`.
    @inline(__always) func text(from start: Int) -> UnsafeBufferPointer<UInt8> {
        unsafe UnsafeBufferPointer(rebasing: text[start..<position])
    }

    @inline(__always) var rest: UnsafeBufferPointer<UInt8> {
        unsafe UnsafeBufferPointer(rebasing: text[position...])
    }

    mutating func fail() {
        hasFailed = true
        position = unsafe text.count
    }

    @inline(__always) package mutating func skip(_ character: Unicode.Scalar) -> Bool {
        guard next == UInt8(truncatingIfNeeded: character.value) else { return false }
        position &+= 1
        return true
    }

    @inline(__always) mutating func expect(_ character: Unicode.Scalar) {
        if !skip(character) { fail() }
    }

    /// Passes a string without escapes and returns its content. Stays before any other value.
    @inline(__always) package mutating func plainString() -> UnsafeBufferPointer<UInt8>? {
        guard next == 0x22 else { return nil }
        let (start, end): (Int, Int) = (position &+ 1, endOfPlainText(position &+ 1))
        guard unsafe end < text.count, unsafe text[end] == 0x22 else { return nil }
        position = end &+ 1
        return unsafe UnsafeBufferPointer(rebasing: text[start..<end])
    }

    /// The same for up to 18 digits.
    @inline(__always) mutating func naturalNumber() -> Int64? {
        let start: Int = position
        var value: Int64 = 0
        while case let digit = next &- 0x30, digit < 10, position &- start < 18 {
            value = value &* 10 &+ Int64(digit)
            position &+= 1
        }
        if position > start, !Self.isLiteral(next) { return value }
        position = start
        return nil
    }

    /// Inside a string, passes and returns the text up to its end or its next escape.
    @inline(__always) mutating func plainText() -> UnsafeBufferPointer<UInt8> {
        let start: Int = position
        position = endOfPlainText(start)
        return unsafe text(from: start)
    }

    /// Passes an escape that configuration files are full of, and returns its byte.
    mutating func commonEscape() -> UInt8? {
        guard skip("\\") else { return nil }
        if skip("n") { return 0x0a }
        if skip("\"") { return 0x22 }
        if skip("\\") { return 0x5c }
        if skip("t") { return 0x09 }
        if skip("r") { return 0x0d }
        guard skip("u"), skip("0"), skip("0") else { return nil }
        if skip("2") { return skip("6") ? 0x26 : nil }
        guard skip("3") else { return nil }
        return skip("c") ? 0x3c : skip("e") ? 0x3e : nil
    }

    package mutating func skipValue() {
        let first: UInt8 = next
        if Self.isLiteral(first) {
            while Self.isLiteral(next) { position &+= 1 }
            return
        }
        // Brackets and braces differ only in bit 0x20.
        guard first | 0x20 == 0x7b else { return skipString() }
        let end: Int? = unsafe JSON.endOfContainer(at: position, in: text.span)
        if let end { position = end } else { fail() }
    }

    private mutating func skipString() {
        guard next == 0x22, let base = unsafe UnsafeRawPointer(text.baseAddress) else {
            return fail()
        }
        var (index, backslashes): (Int, Int) = (position, 0)
        repeat {
            guard let quote = unsafe memchr(base + index + 1, 0x22, text.count &- index &- 1)
            else { return fail() }
            index = unsafe UnsafeRawPointer(quote) - base
            // The opening quote ends this search at the latest.
            backslashes = 0
            while unsafe text[index &- backslashes &- 1] == 0x5c { backslashes &+= 1 }
        } while backslashes & 1 == 1
        position = index &+ 1
    }

    /// The next quote or backslash.
    @inline(__always) private func endOfPlainText(_ start: Int) -> Int {
        let raw = unsafe UnsafeRawBufferPointer(text)
        let ones: UInt64 = 0x0101_0101_0101_0101
        var index: Int = start
        while index &+ 8 <= raw.count {
            // Each subtraction sets the high bit of the first byte that it looks for.
            let word = unsafe raw.loadUnaligned(fromByteOffset: index, as: UInt64.self).littleEndian
            let quotes: UInt64 = (word ^ 0x2222_2222_2222_2222) &- ones
            let backslashes: UInt64 = (word ^ 0x5c5c_5c5c_5c5c_5c5c) &- ones
            let found: UInt64 = (quotes | backslashes) & ~word & 0x8080_8080_8080_8080
            if found != 0 { return index &+ found.trailingZeroBitCount &>> 3 }
            index &+= 8
            if index &- start == 128 { return endOfLongText(index) }
        }
        while index < raw.count, unsafe raw[index] != 0x22, unsafe raw[index] != 0x5c {
            index &+= 1
        }
        return index
    }

    /// Searches a window at a time, so that many escapes do not make the search quadratic.
    @inline(never) private func endOfLongText(_ start: Int) -> Int {
        guard let base = unsafe UnsafeRawPointer(text.baseAddress) else { return start }
        for first in stride(from: start, to: unsafe text.count, by: 4096) {
            let limit: Int = unsafe min(first + 4096, text.count)
            var end: Int = limit
            for byte: Int32 in [0x22, 0x5c] {
                guard let found = unsafe memchr(base + first, byte, end - first) else { continue }
                end = unsafe UnsafeRawPointer(found) - base
            }
            if end < limit { return end }
        }
        return unsafe text.count
    }

    @inline(__always) private static func isLiteral(_ byte: UInt8) -> Bool {
        byte &- 0x61 < 26 || byte &- 0x2d < 13 || byte == UInt8(ascii: "+")
    }
}
