// CEL strings are sequences of code points, so nothing here uses Swift's grapheme clusters.

extension Unicode.Scalar {
    var isDigit: Bool { value >= 48 && value <= 57 }
    var isLetter: Bool { value | 32 >= 97 && value | 32 <= 122 }

    func isAny(of choices: String) -> Bool { choices.unicodeScalars.contains(self) }
}

extension String {
    init(scalars: some Sequence<Unicode.Scalar>) { self.init(UnicodeScalarView(scalars)) }
    init(utf8 bytes: some Collection<UInt8>) { self.init(decoding: bytes, as: UTF8.self) }

    var isDigits: Bool { !isEmpty && unicodeScalars.allSatisfy { $0.isDigit } }

    func padded(to width: Int) -> String {
        String(repeating: "0", count: Swift.max(0, width - utf8.count)) + self
    }

    /// A short needle is tried at each place, which costs less than preparing a search.
    func containsBytes(of needle: String) -> Bool {
        let (text, wanted): (Span<UInt8>, Span<UInt8>) = (utf8.span, needle.utf8.span)
        guard wanted.count <= text.count else { return false }
        guard wanted.count <= 32 else { return Array(utf8).offset(of: Array(needle.utf8)) != nil }
        for start in 0...(text.count - wanted.count) {
            var matched: Int = 0
            while matched < wanted.count, text[start + matched] == wanted[matched] { matched += 1 }
            if matched == wanted.count { return true }
        }
        return false
    }

    /// Splits at `separator`, into at most `limit` parts.
    func parts(_ separator: String, limit: Int = .max) -> [String] {
        let bytes: [UInt8] = Array(utf8)
        let needle: [UInt8] = Array(separator.utf8)
        var parts: [String] = []
        var start: Int = 0
        while parts.count < limit - 1, let found: Int = bytes.offset(of: needle, from: start) {
            parts.append(String(utf8: bytes[start..<found]))
            start = found + needle.count
        }
        parts.append(String(utf8: bytes[start...]))
        return parts
    }

    /// The text before and after the first `separator`.
    func cut(_ separator: String) -> (head: String, tail: String?) {
        let halves: [String] = parts(separator, limit: 2)
        return (halves[0], halves.count == 2 ? halves[1] : nil)
    }

    func substituting(_ old: String, by new: String) -> String { parts(old).joined(separator: new) }

    var quoted: String {
        var result: String = "\""
        for scalar in unicodeScalars {
            switch scalar.value {
            case 7...13: result += "\\\(Array("abtnvfr")[Int(scalar.value) - 7])"
            case 34, 92: result += "\\\(scalar)"
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result + "\""
    }
}

extension Array where Element: Equatable {
    /// Knuth-Morris-Pratt search: the cost model charges for linear time.
    func offset(of needle: [Element], from start: Int = 0) -> Int? {
        if needle.isEmpty { return start }
        if needle.count > count - start { return nil }
        var borders: [Int] = [Int](repeating: 0, count: needle.count)
        var matched: Int = 0
        for index in 1..<needle.count {
            while matched > 0, needle[index] != needle[matched] { matched = borders[matched - 1] }
            if needle[index] == needle[matched] { matched += 1 }
            borders[index] = matched
        }
        matched = 0
        for index in start..<count {
            while matched > 0, self[index] != needle[matched] { matched = borders[matched - 1] }
            if self[index] == needle[matched] { matched += 1 }
            if matched == needle.count { return index + 1 - matched }
        }
        return nil
    }
}
