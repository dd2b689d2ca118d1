struct Token {
    enum Kind {
        case literal(CELValue)
        /// A magnitude: the parser applies the sign, so that the smallest integer can be written.
        case integer(UInt64)
        case name
        /// A field name in backticks.
        case quotedName
        case symbol
        case end
    }

    let kind: Kind
    let text: String
    let offset: Int
}

struct Lexer {
    private let source: [Unicode.Scalar]
    private var position: Int = 0

    private static let pairs: Set<String> = ["==", "!=", "<=", ">=", "&&", "||"]
    private static let escapes: [Unicode.Scalar: UInt8] = [
        "a": 7, "b": 8, "f": 12, "n": 10, "r": 13, "t": 9, "v": 11, "\\": 92, "?": 63, "\"": 34,
        "'": 39, "`": 96,
    ]

    init(_ source: [Unicode.Scalar]) { self.source = source }

    mutating func tokens() throws(SourceIssue) -> [Token] {
        var tokens: [Token] = []
        while true {
            skip { $0 == " " || $0 == "\t" || $0 == "\n" || $0 == "\r" || $0 == "\u{c}" }
            if position >= source.count { break }
            if peek() == "/", peek(1) == "/" {
                skip { $0 != "\n" }
                continue
            }
            let start: Int = position
            let kind: Token.Kind = try next()
            tokens.append(Token(kind: kind, text: text(from: start), offset: start))
        }
        tokens.append(Token(kind: .end, text: "<EOF>", offset: source.count))
        return tokens
    }

    private func peek(_ ahead: Int = 0) -> Unicode.Scalar {
        position + ahead < source.count ? source[position + ahead] : "\0"
    }

    private func text(from start: Int) -> String { String(scalars: source[start..<position]) }

    private mutating func skip(while matches: (Unicode.Scalar) -> Bool) {
        while position < source.count, matches(source[position]) { position += 1 }
    }

    private func issue(_ message: String) -> SourceIssue {
        SourceIssue(message: "Syntax error: " + message, offset: position)
    }

    private mutating func next() throws(SourceIssue) -> Token.Kind {
        let first: Unicode.Scalar = peek()
        if first.isDigit || (first == "." && peek(1).isDigit) { return try number() }
        if first == "\"" || first == "'" { return try string(isRaw: false, isBytes: false) }
        if first.isLetter || first == "_" { return try word() }
        if first == "`" {
            position += 1
            skip { $0.isLetter || $0.isDigit || $0.isAny(of: "_.-/ ") }
            guard peek() == "`" else { throw issue("unterminated quoted name") }
            position += 1
            return .quotedName
        }
        if Self.pairs.contains(String(scalars: [first, peek(1)])) {
            position += 2
        } else if first.isAny(of: "<>()[]{}.,:?+-*/%!") {
            position += 1
        } else {
            throw issue("token recognition error at: '\(first)'")
        }
        return .symbol
    }

    private mutating func word() throws(SourceIssue) -> Token.Kind {
        let start: Int = position
        skip { $0.isLetter || $0.isDigit || $0 == "_" }
        let word: String = text(from: start)
        if peek() == "\"" || peek() == "'" {
            let prefix: String = word.lowercased()
            if prefix == "r" || prefix == "b" || prefix == "br" {
                return try string(isRaw: prefix != "b", isBytes: prefix != "r")
            }
        }
        switch word {
        case "true", "false": return .literal(.bool(word == "true"))
        case "null": return .literal(.null)
        case "in": return .symbol
        default: return .name
        }
    }

    private mutating func number() throws(SourceIssue) -> Token.Kind {
        let isHex: Bool = peek() == "0" && peek(1) == "x"
        if isHex { position += 2 }
        let start: Int = position
        skip { isHex ? $0.properties.isASCIIHexDigit : $0.isDigit }
        let integerEnd: Int = position
        if !isHex, peek() == ".", peek(1).isDigit {
            position += 1
            skip { $0.isDigit }
        }
        let exponentStart: Int = peek(1).isAny(of: "+-") ? 2 : 1
        if peek().isAny(of: "eE"), peek(exponentStart).isDigit {
            position += exponentStart
            skip { $0.isDigit }
        }
        if position > integerEnd {
            guard let value = Double(text(from: start)), value.isFinite else {
                throw issue("invalid double literal")
            }
            return .literal(.double(value))
        }
        guard let value = UInt64(text(from: start), radix: isHex ? 16 : 10) else {
            throw issue("invalid int literal")
        }
        guard peek().isAny(of: "uU") else { return .integer(value) }
        position += 1
        return .literal(.uint(value))
    }

    private mutating func string(isRaw: Bool, isBytes: Bool) throws(SourceIssue) -> Token.Kind {
        let quote: Unicode.Scalar = peek()
        let isTriple: Bool = peek(1) == quote && peek(2) == quote
        position += isTriple ? 3 : 1
        var bytes: [UInt8] = []
        while peek() != quote || (isTriple && (peek(1) != quote || peek(2) != quote)) {
            let scalar: Unicode.Scalar = peek()
            guard position < source.count, isTriple || (scalar != "\n" && scalar != "\r") else {
                throw issue("unterminated string")
            }
            position += 1
            if scalar == "\\", !isRaw {
                bytes += try escape(isBytes: isBytes)
            } else {
                bytes.append(contentsOf: scalar.utf8)
            }
        }
        position += isTriple ? 3 : 1
        return .literal(isBytes ? .bytes(bytes) : .string(String(utf8: bytes)))
    }

    private mutating func escape(isBytes: Bool) throws(SourceIssue) -> [UInt8] {
        let letter: Unicode.Scalar = peek()
        if let byte: UInt8 = Self.escapes[letter] {
            position += 1
            return [byte]
        }
        let count: Int
        switch letter {
        case "x", "X": count = 2
        case "0"..."3": count = 3
        case "u" where !isBytes: count = 4
        case "U" where !isBytes: count = 8
        default: throw issue("invalid escape sequence")
        }
        if !letter.isDigit { position += 1 }
        let digits: ArraySlice<Unicode.Scalar> = source[position...].prefix(count)
        guard digits.count == count, peek().properties.isASCIIHexDigit,
            let value = UInt32(String(scalars: digits), radix: letter.isDigit ? 8 : 16),
            let scalar = Unicode.Scalar(value)
        else { throw issue("invalid escape sequence") }
        position += count
        return isBytes ? [UInt8(truncatingIfNeeded: value)] : Array(scalar.utf8)
    }
}
