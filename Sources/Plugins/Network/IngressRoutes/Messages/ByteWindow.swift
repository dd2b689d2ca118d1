import Basics

import func Glibc.memchr
package import struct NIOCore.ByteBuffer

/// Bounds-checked access to part of a buffer, without reference counting. Valid only inside
/// `ByteBuffer.withWindow`.
@safe package struct ByteWindow: RandomAccessCollection {
    let memory: UnsafeRawBufferPointer

    fileprivate init(_ memory: UnsafeRawBufferPointer) { unsafe self.memory = memory }

    package var startIndex: Int { 0 }
    package var endIndex: Int { unsafe memory.count }
    package var string: String { unsafe String(decoding: memory, as: UTF8.self) }
    var bytes: Bytes { unsafe Bytes(memory) }

    package subscript(position: Int) -> UInt8 {
        precondition(position >= 0 && position < endIndex)
        return unsafe memory[position]
    }

    /// The part's indices start at zero.
    package func part(from start: Int = 0, to end: Int? = nil) -> ByteWindow {
        let end = end ?? endIndex
        precondition(start >= 0 && start <= end && end <= endIndex)
        return unsafe ByteWindow(UnsafeRawBufferPointer(rebasing: memory[start..<end]))
    }

    package func find(_ byte: UInt8) -> Int? {
        guard let start = unsafe memory.baseAddress,
            let found = unsafe memchr(start, Int32(byte), endIndex)
        else { return nil }
        return unsafe UnsafeRawPointer(found) - start
    }

    /// Removes and returns what precedes the separator, or everything if there is none.
    package mutating func take(until separator: UInt8) -> ByteWindow {
        let end = find(separator) ?? endIndex
        defer { self = part(from: Swift.min(end + 1, endIndex)) }
        return part(to: end)
    }

    /// Removes a line that ends in CRLF or LF.
    package mutating func takeLine() -> ByteWindow {
        let line = take(until: .lineFeed)
        return line.last == .carriageReturn ? line.part(to: line.count - 1) : line
    }

    package var trimmed: ByteWindow {
        var (start, end) = (0, endIndex)
        while start < end, self[start].isBlank { start += 1 }
        while start < end, self[end - 1].isBlank { end -= 1 }
        return part(from: start, to: end)
    }

    /// The longest start that has only the characters of a token.
    var leadingToken: ByteWindow {
        var end: Int = 0
        while end < endIndex, self[end].isToken { end += 1 }
        return part(to: end)
    }

    var isToken: Bool { !isEmpty && leadingToken.endIndex == endIndex }

    /// Whether it has no control characters but tabs.
    package var isFieldValue: Bool {
        hasOnlyPrintableWords || allSatisfy { $0 >= 0x20 ? $0 != 0x7f : $0 == 0x09 }
    }

    /// Checks eight bytes at a time that none is a control character. False for fewer than eight.
    private var hasOnlyPrintableWords: Bool {
        let ones: UInt64 = 0x0101_0101_0101_0101
        // Sets the high bit of some byte exactly if one is below 0x20, or is 0x7f.
        func controls(at offset: Int) -> UInt64 {
            let word: UInt64 = unsafe memory.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            return ((word &- ones &* 0x20) | ((word ^ ones &* 0x7f) &- ones)) & ~word
        }
        guard endIndex >= 8 else { return false }
        var found: UInt64 = controls(at: endIndex - 8)
        for offset in stride(from: 0, to: endIndex - 8, by: 8) { found |= controls(at: offset) }
        return found & (ones &* 0x80) == 0
    }

    /// Nil unless it is all digits and fits.
    package func number(radix: Int) -> Int? {
        guard !isEmpty else { return nil }
        var value = 0
        for byte in self {
            guard let digit = byte.hexValue, digit < radix, value < 1 << 56 else { return nil }
            value = value * radix + Int(digit)
        }
        return value
    }

    /// Compares after folding each byte, by default to lower case.
    @inline(__always)
    func equals(_ text: StaticString, folding fold: (UInt8) -> UInt8 = { $0.lowered }) -> Bool {
        guard text.utf8CodeUnitCount == endIndex else { return false }
        for position in 0..<endIndex {
            let expected = unsafe text.utf8Start[position]
            if fold(self[position]) != expected { return false }
        }
        return true
    }
}

extension ByteBuffer {
    package func withWindow<Value>(_ body: (ByteWindow) throws -> Value) rethrows -> Value {
        try unsafe withUnsafeReadableBytes { try body(unsafe ByteWindow($0)) }
    }

    package mutating func write(_ window: ByteWindow) { unsafe writeBytes(window.memory) }

    /// For keeping: a small slice would otherwise hold on to the whole buffer it was read into.
    package var compacted: ByteBuffer {
        readableBytes < 4096 ? ByteBuffer(bytes: readableBytesView) : self
    }
}

extension UInt8 {
    package static var lineFeed: UInt8 { 0x0a }
    package static var carriageReturn: UInt8 { 0x0d }
    package static var space: UInt8 { 0x20 }
    package static var slash: UInt8 { 0x2f }
    static var colon: UInt8 { 0x3a }

    var isBlank: Bool { self == 0x20 || self == 0x09 }
    var lowered: UInt8 { self &- 0x41 < 26 ? self | 0x20 : self }

    /// Letters, digits and ``!#$%&'*+-.^_`|~`` (RFC 9110, 5.6.2), as a bit set.
    var isToken: Bool {
        let set: UInt64 = self < 64 ? 0x03ff_6cfa_0000_0000 : 0x57ff_ffff_c7ff_fffe
        return self < 128 && (set &>> UInt64(self)) & 1 == 1
    }
}
