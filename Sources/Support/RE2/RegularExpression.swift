import CRE2

/// A pattern in RE2 syntax, which Go and therefore Kubernetes use. Matching takes linear time.
@safe public final class RegularExpression: Sendable, Hashable {
    public struct SyntaxError: Error, CustomStringConvertible {
        public let description: String
        /// The pattern is valid, but its program does not fit into the memory allowed.
        public let isTooLarge: Bool
    }

    public let pattern: String
    // RE2 objects are safe to share between threads.
    private nonisolated(unsafe) let compiled: UnsafeMutableRawPointer

    /// `memoryBytes` bounds the program together with the caches that matching fills.
    public init(_ pattern: String, memoryBytes: Int = 8 << 20) throws(SyntaxError) {
        self.pattern = pattern
        let source: String = Self.withPythonGroupNames(pattern)
        unsafe compiled = martlet_re2_new(source, source.utf8.count, memoryBytes)
        let message = unsafe String(cString: martlet_re2_error(compiled))
        guard message.isEmpty else {
            throw SyntaxError(
                description: message, isTooLarge: unsafe martlet_re2_is_too_large(compiled))
        }
    }

    /// The size of the program. A match takes at most this many steps for each byte of the text.
    public var instructions: Int { unsafe Int(martlet_re2_size(compiled)) }

    /// Go accepts `(?<name>`, which RE2 before 2023 knows only as `(?P<name>`.
    private static func withPythonGroupNames(_ pattern: String) -> String {
        var rest: ArraySlice<UInt8> = ArraySlice(pattern.utf8)
        var result: [UInt8] = []
        var isInClass: Bool = false
        var isQuoted: Bool = false
        func has(_ text: String) -> Bool { rest.starts(with: text.utf8) }
        func copy(_ count: Int) {
            result += rest.prefix(count)
            rest = rest.dropFirst(count)
        }
        while !rest.isEmpty {
            if isQuoted {
                isQuoted = !has("\\E")
                copy(1)
            } else if has("\\") {
                isQuoted = has("\\Q")
                copy(2)
            } else if isInClass, has("[:"),
                let end: Int = rest.prefix(11).firstIndex(of: UInt8(ascii: "]")),
                rest[end - 1] == UInt8(ascii: ":")
            {
                copy(end + 1 - rest.startIndex)
            } else if isInClass {
                isInClass = !has("]")
                copy(1)
            } else if has("[") {
                isInClass = true
                copy(has("[^]") ? 3 : has("[]") ? 2 : 1)
            } else if has("(?<"), !has("(?<="), !has("(?<!") {
                copy(2)
                result.append(UInt8(ascii: "P"))
            } else {
                copy(1)
            }
        }
        return String(decoding: result, as: UTF8.self)
    }

    deinit { unsafe martlet_re2_free(compiled) }

    /// Whether the pattern matches anywhere in the text.
    public func matches(_ text: String) -> Bool {
        unsafe martlet_re2_match(compiled, text, text.utf8.count, 0, nil, 0)
    }

    /// The UTF-8 ranges of the first match at or after `start`, followed by those of its groups.
    public func firstMatch(in text: String, from start: Int = 0, groupsMax: Int = .max) -> [Range<
        Int
    >?]? {
        let count = unsafe min(Int(martlet_re2_groups(compiled)), groupsMax) + 1
        var offsets: [Int] = Array(repeating: -1, count: 2 * count)
        guard (0...text.utf8.count).contains(start),
            unsafe martlet_re2_match(compiled, text, text.utf8.count, start, &offsets, count)
        else { return nil }
        return stride(from: 0, to: offsets.count, by: 2).map { (index: Int) -> Range<Int>? in
            offsets[index] < 0 ? nil : offsets[index]..<offsets[index + 1]
        }
    }

    public static func == (left: RegularExpression, right: RegularExpression) -> Bool {
        left.pattern == right.pattern
    }

    public func hash(into hasher: inout Hasher) { hasher.combine(pattern) }
}
