import Glibc

extension JSON {
    /// Strings compare by their bytes. Swift's `==` treats composed and decomposed characters as
    /// equal, which would drop an update from one form to the other.
    public static func == (left: JSON, right: JSON) -> Bool {
        switch (left, right) {
        case (.null, .null): true
        case (.bool(let left), .bool(let right)): left == right
        case (.integer(let left), .integer(let right)): left == right
        case (.unsigned(let left), .unsigned(let right)): left == right
        case (.double(let left), .double(let right)): left == right
        case (.string(let left), .string(let right)): left.hasSameBytes(as: right)
        case (.array(let left), .array(let right)): left == right
        case (.object(let left), .object(let right)): left == right
        default: false
        }
    }
}

extension String {
    @inlinable @inline(__always)
    public func hasSameBytes(as other: String) -> Bool {
        let (left, right): ((UInt64, UInt64), (UInt64, UInt64)) = (words, other.words)
        if left == right { return true }
        if left.1 & right.1 & Self.inlineFlag != 0 { return false }
        return utf8.count == other.utf8.count && compareBytes(other)
    }

    /// How the standard library stores a string; `EqualityTests` checks it. With `inlineFlag` in
    /// the second word, they hold up to 15 bytes of text, zeros after it, and a byte of flags.
    @inlinable @inline(__always) var words: (UInt64, UInt64) {
        unsafe unsafeBitCast(self, to: (UInt64, UInt64).self)
    }

    @inlinable @inline(__always) static var inlineFlag: UInt64 { 1 << 61 }

    /// The lengths must be equal.
    @usableFromInline @inline(never) @_effects(readonly)
    func compareBytes(_ other: String) -> Bool {
        var (left, right): (String, String) = (self, other)
        return left.withUTF8 { first in
            right.withUTF8 { second in
                guard let one = first.baseAddress, let two = second.baseAddress else { return true }
                let last: Int = first.count - 1
                if last >= 0, unsafe one[last] != two[last] { return false }
                return unsafe memcmp(one, two, first.count) == 0
            }
        }
    }
}

/// A dictionary key that compares by its bytes.
public struct ExactString: Sendable, Hashable {
    public let text: String

    public init(_ text: String) { self.text = text }

    public static func == (left: ExactString, right: ExactString) -> Bool {
        left.text.hasSameBytes(as: right.text)
    }
}
