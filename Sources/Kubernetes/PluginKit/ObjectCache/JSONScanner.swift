package import Basics
package import Documents

/// Locates values in compact JSON without parsing what lies between them.
package struct JSONScanner {
    let bytes: Bytes

    package init(bytes: Bytes) { self.bytes = bytes }

    /// Calls `visit` with the key (without quotes) and the start of the value of each member of
    /// the object at `start`, or after the comma there, until it returns false. Returns where it
    /// stopped: at the closing brace if it saw all members.
    @discardableResult
    func members(at start: Int, _ visit: (Range<Int>, Int) -> Bool) -> Int {
        guard byte(start) == UInt8(ascii: "{") || byte(start) == UInt8(ascii: ",") else {
            return start
        }
        var position: Int = start + 1
        while byte(position) == UInt8(ascii: "\"") {
            let colon: Int = endOfString(position)
            guard byte(colon) == UInt8(ascii: ":"), visit(position + 1..<colon - 1, colon + 1)
            else { break }
            position = end(ofValue: colon + 1)
            guard byte(position) == UInt8(ascii: ",") else { break }
            position += 1
        }
        return position
    }

    /// The start of the named member's value.
    package func member(_ name: String, at start: Int) -> Int? {
        var found: Int?
        members(at: start) { key, value in
            if isKey(key, name) { found = value }
            return found == nil
        }
        return found
    }

    /// The start of each element of the array at `start`.
    func elements(at start: Int) -> [Int] {
        guard byte(start) == UInt8(ascii: "["), byte(start + 1) != UInt8(ascii: "]") else {
            return []
        }
        var starts: [Int] = []
        var position: Int = start
        repeat {
            starts.append(position + 1)
            position = end(ofValue: position + 1)
        } while byte(position) == UInt8(ascii: ",")
        return starts
    }

    func isKey(_ key: Range<Int>, _ name: String) -> Bool {
        guard key.count == name.utf8.count else { return false }
        let wanted: Span<UInt8> = name.utf8.span
        for index in wanted.indices where bytes[key.lowerBound + index] != wanted[index] {
            return false
        }
        return true
    }

    package func value(at start: Int) -> JSON? {
        value(start..<end(ofValue: start))
    }

    func value(_ range: Range<Int>) -> JSON? {
        if range.count >= 2, bytes[range.lowerBound] == 0x22, bytes[range.upperBound - 1] == 0x22,
            endOfPlainText(range.lowerBound + 1) == range.upperBound - 1
        {
            let inner: Range<Int> = range.lowerBound + 1..<range.upperBound - 1
            return .string(String(decoding: bytes[inner], as: UTF8.self))
        }
        return try? JSON.parse(Bytes(bytes[range]))
    }

    func text(at start: Int) -> Bytes {
        Bytes(bytes[start..<end(ofValue: start)])
    }

    func isContainer(at position: Int) -> Bool { byte(position) | 0x20 == 0x7b }

    func end(ofValue start: Int) -> Int {
        let text: Span<UInt8> = bytes.span
        var position: Int = start
        while position < text.count {
            let current: UInt8 = text[position]
            // Brackets and braces differ only in bit 0x20.
            if current == 0x2c || current | 0x20 == 0x7d { break }
            if current == 0x22 {
                position = Self.endOfString(position, in: text)
            } else if current | 0x20 == 0x7b {
                position = JSON.endOfContainer(at: position, in: text) ?? text.count
            } else {
                position &+= 1
            }
        }
        return position
    }

    func endOfString(_ start: Int) -> Int { Self.endOfString(start, in: bytes.span) }

    @inline(__always) static func endOfString(_ start: Int, in text: Span<UInt8>) -> Int {
        precondition(start >= 0 && start < .max, "a string outside of the bytes")
        let ones: UInt64 = 0x0101_0101_0101_0101
        var position: Int = start &+ 1
        while position < text.count {
            if text.count &- position >= 8 {
                let word: UInt64 = unsafe text.bytes.unsafeLoadUnaligned(
                    fromUncheckedByteOffset: position, as: UInt64.self
                ).littleEndian
                let quotes: UInt64 = (word ^ 0x2222_2222_2222_2222) &- ones
                let backslashes: UInt64 = (word ^ 0x5c5c_5c5c_5c5c_5c5c) &- ones
                let found: UInt64 = (quotes | backslashes) & ~word & 0x8080_8080_8080_8080
                if found == 0 {
                    position &+= 8
                    continue
                }
                position &+= found.trailingZeroBitCount &>> 3
            }
            let current: UInt8 = text[position]
            if current == 0x22 { return position &+ 1 }
            position &+= current == 0x5c ? 2 : 1
        }
        return text.count
    }

    /// The next quote, backslash or control character.
    @inline(__always) private func endOfPlainText(_ start: Int) -> Int {
        let ones: UInt64 = 0x0101_0101_0101_0101
        var position: Int = start
        while position + 8 <= bytes.count {
            // Each subtraction sets the high bit of the first byte that it looks for.
            let word: UInt64 = bytes.word(at: position)
            let quotes: UInt64 = (word ^ 0x2222_2222_2222_2222) &- ones
            let backslashes: UInt64 = (word ^ 0x5c5c_5c5c_5c5c_5c5c) &- ones
            let controls: UInt64 = word &- 0x2020_2020_2020_2020
            let found: UInt64 = (quotes | backslashes | controls) & ~word & 0x8080_8080_8080_8080
            if found != 0 { return position + found.trailingZeroBitCount / 8 }
            position += 8
        }
        while byte(position) >= 0x20, bytes[position] != 0x22, bytes[position] != 0x5c {
            position += 1
        }
        return position
    }

    func byte(_ position: Int) -> UInt8 {
        position < bytes.count ? bytes[position] : 0
    }
}
