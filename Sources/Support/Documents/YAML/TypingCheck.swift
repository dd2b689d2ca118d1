import Basics

/// Finds the typing slips that YAML accepts with another meaning. A line that is indented with
/// no-break spaces, for example, is a valid key of the outer mapping.
///
/// It judges only keys and the edges of values without quotes. Any other text is data.
struct TypingCheck {
    enum Place {
        case key
        /// A value on the line of its key.
        case afterKey
        /// A value that begins its line, where a mapping or a list could begin.
        case ownLine
        case item
    }

    /// Describes the first scalar that is a slip in a setting, but that could be meant in prose.
    private(set) var doubt: String?
    /// Describes the first slip inside a single word, which matters only if that word is refused.
    private(set) var hint: String?

    /// Throws for a scalar that nobody means as YAML reads it.
    mutating func visit(_ scalar: YAMLScalar, at place: Place, line: Int) throws(JSONError) {
        guard scalar.text.utf8.contains(where: { $0 >= 0x80 }) else { return }
        let text: [Unicode.Scalar] = Array(scalar.text.unicodeScalars)
        if hint == nil, text.allSatisfy({ $0.isASCII ? $0 > " " : TypingSlip($0) != nil }) {
            hint = text.lazy.compactMap { TypingSlip($0) }.first.map { "line \(line) has \($0)" }
        }
        guard scalar.isPlain, let (slip, isCertain) = Self.judge(text, at: place) else { return }
        let message: String =
            "line \(line): found \(slip); retype it, or put the text in straight quotes to keep it"
        if isCertain { throw JSONError(message, at: 0) }
        doubt = doubt ?? message
    }

    private static func judge(_ text: [Unicode.Scalar], at place: Place) -> (TypingSlip, Bool)? {
        func isBlank(_ scalar: Unicode.Scalar) -> Bool { TypingSlip(scalar)?.kind == .blank }
        guard let first = text.first, let last = text.last else { return nil }
        let visible: [Unicode.Scalar] = text.filter { !isBlank($0) }
        let isASCII: Bool = !visible.isEmpty && visible.allSatisfy(\.isASCII)
        if let edge = [first, last].first(where: isBlank), let slip = TypingSlip(edge) {
            let isToken: Bool = !visible.contains(" ") || visible.first == "\""
            return (slip, place == .key || isASCII && (isToken || place == .ownLine))
        }
        if let slip = TypingSlip(first), slip.kind == .quote, isOneQuotation(text) {
            return (slip, place == .key)
        }
        if let index = text.firstIndex(where: isBlank), let slip = TypingSlip(text[index]) {
            let word: ArraySlice<Unicode.Scalar> = text[..<index]
            let isSyntax: Bool = word == ["-"] || word.last == ":" && !word.contains(" ")
            if isSyntax, isASCII, place != .afterKey { return (slip, place != .item) }
            if text[index...].first(where: { !isBlank($0) }) == "#" { return (slip, false) }
        }
        let isBullet: Bool = place == .ownLine && text.dropFirst().first == " "
        let suspects: ArraySlice<Unicode.Scalar> = text.prefix(
            place == .key ? text.count : isBullet ? 1 : 0)
        return suspects.lazy.compactMap { TypingSlip($0) }.first.map { ($0, false) }
    }

    /// Whether the quote at its start is closed at its end, and not before.
    private static func isOneQuotation(_ text: [Unicode.Scalar]) -> Bool {
        func isQuote(_ scalar: Unicode.Scalar) -> Bool {
            scalar == "\"" || scalar == "'" || TypingSlip(scalar)?.kind == .quote
        }
        return text.count > 1 && text.dropFirst().firstIndex(where: isQuote) == text.count - 1
    }
}
