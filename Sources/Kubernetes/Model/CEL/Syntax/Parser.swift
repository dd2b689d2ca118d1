/// A precedence-climbing parser for the grammar of the CEL specification.
struct Parser {
    static let depthMax: Int = 250
    static let lengthMax: Int = 100_000

    static let reservedWords: Set<String> = [
        "as", "break", "const", "continue", "else", "for", "function", "if", "import", "let",
        "loop", "package", "namespace", "return", "var", "void", "while", "true", "false", "null",
        "in",
    ]
    private static let precedence: [String: Int] = [
        "||": 1, "&&": 2, "==": 3, "!=": 3, "<": 3, "<=": 3, ">": 3, ">=": 3, "in": 3, "+": 4,
        "-": 4, "*": 5, "/": 5, "%": 5,
    ]

    private let tokens: [Token]
    private var position: Int = 0
    private var depth: Int = 0

    private init(tokens: [Token]) { self.tokens = tokens }

    static func parse(_ source: String) throws(SourceIssue) -> Syntax {
        let scalars: [Unicode.Scalar] = Array(source.unicodeScalars)
        guard scalars.count <= lengthMax else {
            throw SourceIssue(
                message: "expression is longer than \(lengthMax) code points", offset: 0)
        }
        var lexer = Lexer(scalars)
        var parser = Parser(tokens: try lexer.tokens())
        let root: Syntax = try parser.expression()
        guard case .end = parser.current.kind else { throw parser.unexpected("<EOF>") }
        return root
    }

    static func tooDeep(at offset: Int) -> SourceIssue {
        SourceIssue(message: "expression recursion limit exceeded: \(depthMax)", offset: offset)
    }

    private var current: Token { tokens[position] }

    private func unexpected(_ wanted: String) -> SourceIssue {
        SourceIssue(
            message: "Syntax error: mismatched input '\(current.text)' expecting \(wanted)",
            offset: current.offset)
    }

    private mutating func accept(_ symbol: String) -> Bool {
        guard current.text == symbol else { return false }
        position += 1
        return true
    }

    private mutating func expect(_ symbol: String) throws(SourceIssue) {
        guard accept(symbol) else { throw unexpected("'\(symbol)'") }
    }

    private mutating func expression() throws(SourceIssue) -> Syntax {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Self.depthMax else { throw Self.tooDeep(at: current.offset) }
        let condition: Syntax = try binary(above: 0)
        let offset: Int = current.offset
        guard accept("?") else { return condition }
        let first: Syntax = try binary(above: 0)
        try expect(":")
        let second: Syntax = try expression()
        return try Syntax(.call("_?_:_", isMember: false), [condition, first, second], at: offset)
    }

    private mutating func binary(above minimum: Int) throws(SourceIssue) -> Syntax {
        var left: Syntax = try unary()
        while let level: Int = Self.precedence[current.text], level > minimum {
            let symbol: Token = current
            position += 1
            var operands: [Syntax] = [left, try binary(above: level)]
            // A chain of `&&` or `||` is one node, so its length does not count as depth.
            while level <= 2, accept(symbol.text) { operands.append(try binary(above: level)) }
            let name: String = symbol.text == "in" ? "@in" : "_\(symbol.text)_"
            left = try Syntax(.call(name, isMember: false), operands, at: symbol.offset)
        }
        return left
    }

    private mutating func unary() throws(SourceIssue) -> Syntax {
        let symbol: Token = current
        guard symbol.text == "!" || symbol.text == "-" else { return try suffixes(primary()) }
        var isOdd: Bool = false
        while accept(symbol.text) { isOdd.toggle() }
        if isOdd, symbol.text == "-", case .integer(let magnitude) = current.kind,
            let value = Int64(exactly: -Int128(magnitude))
        {
            position += 1
            return try suffixes(Syntax(.literal(.int(value)), at: symbol.offset))
        }
        let operand: Syntax = try suffixes(primary())
        guard isOdd else { return operand }
        return try Syntax(.call(symbol.text + "_", isMember: false), [operand], at: symbol.offset)
    }

    private mutating func suffixes(_ start: Syntax) throws(SourceIssue) -> Syntax {
        var result: Syntax = start
        while true {
            let offset: Int = current.offset
            if accept(".") {
                result = try member(of: result, at: offset)
            } else if accept("[") {
                let name: String = accept("?") ? "_[?_]" : "_[_]"
                let index: Syntax = try expression()
                try expect("]")
                result = try Syntax(.call(name, isMember: false), [result, index], at: offset)
            } else if current.text == "{", let name: String = result.qualifiedName {
                position += 1
                result = try Syntax(.construct(name), entries(hasFieldNames: true), at: offset)
            } else {
                return result
            }
        }
    }

    private mutating func member(of target: Syntax, at dot: Int) throws(SourceIssue) -> Syntax {
        let isOptional: Bool = accept("?")
        let name: String = try fieldName()
        let offset: Int = current.offset
        guard !isOptional, accept("(") else {
            return try Syntax(.select(name, isOptional: isOptional), [target], at: dot)
        }
        return try Syntax(.call(name, isMember: true), [target] + arguments(), at: offset)
    }

    private mutating func fieldName() throws(SourceIssue) -> String {
        let name: String
        switch current.kind {
        case .name: name = current.text
        case .quotedName: name = String(current.text.dropFirst().dropLast())
        default: throw unexpected("IDENTIFIER")
        }
        position += 1
        return name
    }

    private mutating func primary() throws(SourceIssue) -> Syntax {
        let offset: Int = current.offset
        if accept("(") {
            let inner: Syntax = try expression()
            try expect(")")
            return inner
        }
        if accept("[") { return try Syntax(.list, elements(), at: offset) }
        if accept("{") { return try Syntax(.map, entries(hasFieldNames: false), at: offset) }
        let isRooted: Bool = accept(".")
        switch current.kind {
        case .literal(let value) where !isRooted:
            position += 1
            return try Syntax(.literal(value), at: offset)
        case .integer(let magnitude) where !isRooted:
            guard let value = Int64(exactly: magnitude) else {
                throw SourceIssue(message: "invalid int literal", offset: offset)
            }
            position += 1
            return try Syntax(.literal(.int(value)), at: offset)
        case .name:
            let name: String = try fieldName()
            if Self.reservedWords.contains(name) {
                throw SourceIssue(message: "reserved identifier: \(name)", offset: offset)
            }
            let parenthesis: Int = current.offset
            guard accept("(") else { return try Syntax(.name(name), at: offset) }
            return try Syntax(.call(name, isMember: false), arguments(), at: parenthesis)
        default: throw unexpected("an expression")
        }
    }

    private mutating func arguments() throws(SourceIssue) -> [Syntax] {
        if accept(")") { return [] }
        var arguments: [Syntax] = []
        repeat { arguments.append(try expression()) } while accept(",")
        try expect(")")
        return arguments
    }

    private mutating func elements() throws(SourceIssue) -> [Syntax] {
        var elements: [Syntax] = []
        while current.text != "]" {
            let isOptional: Bool = accept("?")
            elements.append(try expression())
            elements[elements.count - 1].isOptionalEntry = isOptional
            if !accept(",") { break }
        }
        try expect("]")
        return elements
    }

    private mutating func entries(hasFieldNames: Bool) throws(SourceIssue) -> [Syntax] {
        var entries: [Syntax] = []
        while current.text != "}" {
            let isOptional: Bool = accept("?")
            if hasFieldNames {
                let name: String = try fieldName()
                entries.append(try Syntax(.literal(.string(name)), at: current.offset))
            } else {
                entries.append(try expression())
            }
            try expect(":")
            entries.append(try expression())
            entries[entries.count - 1].isOptionalEntry = isOptional
            if !accept(",") { break }
        }
        try expect("}")
        return entries
    }
}
