import Basics
import Documents

/// Locates values in compact JSON without parsing what lies between them.
struct JSONScanner {
    let bytes: Bytes

    /// Calls `visit` with the key (without quotes) and the start of the value of each member of
    /// the object at `start`, until it returns false.
    func members(at start: Int, _ visit: (Range<Int>, Int) -> Bool) {
        guard byte(start) == UInt8(ascii: "{") else { return }
        var position: Int = start + 1
        while byte(position) == UInt8(ascii: "\"") {
            let colon: Int = endOfString(position)
            guard byte(colon) == UInt8(ascii: ":"), visit(position + 1..<colon - 1, colon + 1)
            else { return }
            position = end(ofValue: colon + 1)
            guard byte(position) == UInt8(ascii: ",") else { return }
            position += 1
        }
    }

    /// The start of the named member's value.
    func member(_ name: String, at start: Int) -> Int? {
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
        key.count == name.utf8.count && bytes[key].elementsEqual(name.utf8)
    }

    func value(at start: Int) -> JSON? {
        try? JSON.parse(Bytes(bytes[start..<end(ofValue: start)]))
    }

    func end(ofValue start: Int) -> Int {
        var depth: Int = 0
        var position: Int = start
        while position < bytes.count {
            let current: UInt8 = bytes[position]
            if current == 0x22 {
                position = endOfString(position)
                continue
            }
            // Brackets and braces differ only in bit 0x20.
            if current | 0x20 == 0x7b {
                depth += 1
            } else if current | 0x20 == 0x7d {
                if depth == 0 { break }
                depth -= 1
            } else if current == 0x2c, depth == 0 {
                break
            }
            position += 1
        }
        return position
    }

    private func endOfString(_ start: Int) -> Int {
        let count: Int = bytes.count
        var position: Int = start + 1
        while position < count {
            let current: UInt8 = bytes[position]
            if current == 0x22 { return position + 1 }
            position += current == 0x5c ? 2 : 1
        }
        return count
    }

    private func byte(_ position: Int) -> UInt8 {
        position < bytes.count ? bytes[position] : 0
    }
}
