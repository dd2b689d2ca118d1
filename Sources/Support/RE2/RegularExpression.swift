import CRE2

/// A pattern in RE2 syntax, which Go and therefore Kubernetes use. Matching takes linear time.
@safe public final class RegularExpression: Sendable, Hashable {
    public struct SyntaxError: Error, CustomStringConvertible {
        public let description: String
    }

    public let pattern: String
    // RE2 objects are safe to share between threads.
    private nonisolated(unsafe) let compiled: UnsafeMutableRawPointer

    public init(_ pattern: String) throws(SyntaxError) {
        self.pattern = pattern
        unsafe compiled = martlet_re2_new(pattern, pattern.utf8.count)
        let message: String = unsafe String(cString: martlet_re2_error(compiled))
        guard message.isEmpty else { throw SyntaxError(description: message) }
    }

    deinit { unsafe martlet_re2_free(compiled) }

    /// Whether the pattern matches anywhere in the text.
    public func matches(_ text: String) -> Bool {
        unsafe martlet_re2_match(compiled, text, text.utf8.count, 0, nil, 0)
    }

    /// The UTF-8 ranges of the first match at or after `start`, followed by those of its groups.
    public func firstMatch(in text: String, from start: Int = 0) -> [Range<Int>?]? {
        let count: Int = unsafe Int(martlet_re2_groups(compiled)) + 1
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
