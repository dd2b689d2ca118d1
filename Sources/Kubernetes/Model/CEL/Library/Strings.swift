import Basics
import RE2

extension Library {
    mutating func addStrings() {
        let pair: [CELType] = [.string, .string]
        add(".contains", pair, .bool, cost: .substringSearch) {
            .bool($0[0].text.containsBytes(of: $0[1].text))
        }
        add(".startsWith", pair, .bool, cost: .scanSecond) {
            .bool($0[0].text.utf8.starts(with: $0[1].text.utf8))
        }
        add(".endsWith", pair, .bool, cost: .scanSecond) {
            .bool($0[0].text.utf8.suffix(Int($0[1].size)).elementsEqual($0[1].text.utf8))
        }
        add(".charAt", [.string, .int], .string, size: .atMost(1)) {
            let scalars: String.UnicodeScalarView = $0[0].text.unicodeScalars
            let index: Int = try Self.index($0, 1, upTo: scalars.count) ?? 0
            return .string(String(scalars: scalars.dropFirst(index).prefix(1)))
        }
        for parameters in [pair, pair + [.int]] {
            add(".indexOf", parameters, .int, cost: .scanFirst) {
                let text: [Unicode.Scalar] = Array($0[0].text.unicodeScalars)
                let needle: [Unicode.Scalar] = Array($0[1].text.unicodeScalars)
                let start: Int = try Self.index($0, 2, upTo: text.count) ?? 0
                return .int(Int64(text.offset(of: needle, from: start) ?? -1))
            }
            add(".lastIndexOf", parameters, .int, cost: .scanFirst) {
                let text: [Unicode.Scalar] = $0[0].text.unicodeScalars.reversed()
                let needle: [Unicode.Scalar] = $0[1].text.unicodeScalars.reversed()
                let last: Int = text.count - needle.count
                let start: Int = try Self.index($0, 2, upTo: text.count) ?? last
                let found: Int? = text.offset(of: needle, from: max(0, last - start))
                return .int(Int64(found.map { last - $0 } ?? -1))
            }
            add(".split", parameters, .list(.string), cost: .scanFirstTwice, size: .pieces) {
                CELValue(strings: Self.split($0[0].text, $0[1].text, limit: Self.limit($0, 2)))
            }
        }
        for parameters in [[CELType.string, .int], [.string, .int, .int]] {
            add(".substring", parameters, .string, cost: .scanFirst, size: .first) {
                let text: [Unicode.Scalar] = Array($0[0].text.unicodeScalars)
                let end: Int = try Self.index($0, 2, upTo: text.count) ?? text.count
                let start: Int = try Self.index($0, 1, upTo: end) ?? 0
                return .string(String(scalars: text[start..<end]))
            }
        }
    }

    mutating func addStringEditing() {
        addEdit(".lowerAscii") { text in
            String(utf8: text.utf8.map { Unicode.Scalar($0).isLetter ? $0 | 0x20 : $0 })
        }
        addEdit(".upperAscii") { text in
            String(utf8: text.utf8.map { Unicode.Scalar($0).isLetter ? $0 & 0xdf : $0 })
        }
        addEdit(".trim") { text in
            var scalars = text.unicodeScalars.drop { $0.properties.isWhitespace }
            while scalars.last?.properties.isWhitespace == true { scalars = scalars.dropLast() }
            return String(scalars: scalars)
        }
        addEdit("strings.quote", size: .quoted) { $0.quoted }
        addEdit("jsonpatch.escapeKey") {
            $0.substituting("~", by: "~0").substituting("/", by: "~1")
        }
        let triple: [CELType] = [.string, .string, .string]
        for parameters in [triple, triple + [.int]] {
            add(".replace", parameters, .string, cost: .scanFirstTwice, size: .replaced) {
                let count: Int = Self.limit($0, 3)
                if count == 0 { return $0[0] }
                // The empty string matches before every code point and at the end.
                let isEmpty: Bool = $0[1].size == 0
                let limit: Int = isEmpty ? count : count.saturatingAdd(1)
                var parts: [String] = Self.split($0[0].text, $0[1].text, limit: limit)
                if isEmpty, parts.count < count { parts.append("") }
                if isEmpty { parts.insert("", at: 0) }
                return try Self.join(parts, $0[2].text)
            }
        }
        for parameters in [[CELType.list(.string)], [.list(.string), .string]] {
            add(".join", parameters, .string, cost: .scanResult, size: .joined) { arguments in
                let parts: [String] = arguments[0].elements.compactMap { $0.stringValue }
                guard parts.count == arguments[0].size else { throw CELError.noOverload }
                return try Self.join(parts, arguments.count > 1 ? arguments[1].text : "")
            }
        }
        add(".format", [.string, .list(.dyn)], .string, cost: .scanFirst) {
            .string(try Formatting.format($0[0].text, $0[1].elements))
        }
    }

    mutating func addRegularExpressions() {
        let pair: [CELType] = [.string, .string]
        let costs: [String: Cost] = [
            "matches": .unestimated(.regularExpression), ".matches": .regularExpression,
        ]
        for (name, cost) in costs {
            addSearch(name, pair, .bool, cost: cost, size: .unknown) {
                .bool($0.matches($1[0].text))
            }
        }
        addSearch(".find", pair, .string, size: .first) {
            .string($0.findAll($1[0].text, limit: 1).first ?? "")
        }
        for parameters in [pair, pair + [.int]] {
            addSearch(".findAll", parameters, .list(.string), size: .pieces) {
                CELValue(strings: $0.findAll($1[0].text, limit: Self.limit($1, 2)))
            }
        }
    }

    private mutating func addSearch(
        _ name: String, _ parameters: [CELType], _ result: CELType,
        cost: Cost = .regularExpression, size: ResultSize,
        search: @escaping Overload.Search
    ) {
        add(
            name, parameters, result, cost: cost, size: size, search: search,
            body: { _ in throw CELError.noOverload })
    }

    private mutating func addEdit(
        _ name: String, size: ResultSize = .first, edit: @escaping @Sendable (String) -> String
    ) {
        add(name, [.string], .string, cost: .scanFirst, size: size) { .string(edit($0[0].text)) }
    }

    /// An optional index argument.
    static func index(_ arguments: [CELValue], _ slot: Int, upTo end: Int) throws -> Int? {
        guard slot < arguments.count else { return nil }
        let index: Int = arguments[slot].position
        guard index >= 0, index <= end else { throw CELError("index out of range: \(index)") }
        return index
    }

    /// An optional count argument, where a negative number means no limit.
    private static func limit(_ arguments: [CELValue], _ slot: Int) -> Int {
        slot < arguments.count && arguments[slot].position >= 0 ? arguments[slot].position : .max
    }

    private static func split(_ text: String, _ separator: String, limit: Int) -> [String] {
        if limit == 0 { return [] }
        if !separator.isEmpty { return text.parts(separator, limit: limit) }
        let single: [String] = text.unicodeScalars.prefix(limit - 1).map { String($0) }
        let rest = String(scalars: text.unicodeScalars.dropFirst(single.count))
        return rest.isEmpty ? single : single + [rest]
    }

    private static func join(_ parts: [String], _ separator: String) throws -> CELValue {
        guard parts.count * separator.utf8.count <= Footprint.bytesMax else {
            throw Footprint.exceeded
        }
        return .string(parts.joined(separator: separator))
    }
}

extension RegularExpression {
    fileprivate func findAll(_ text: String, limit: Int) -> [String] {
        let bytes: [UInt8] = Array(text.utf8)
        var found: [String] = []
        var start: Int = 0
        var previousEnd: Int = -1
        while found.count < limit, let match: Range<Int> = firstMatch(in: text, from: start)?[0] {
            // An empty match directly after another match does not count.
            if match.upperBound > previousEnd { found.append(String(utf8: bytes[match])) }
            previousEnd = match.upperBound
            start = match.upperBound + (match.isEmpty ? 1 : 0)
            while start < bytes.count, UTF8.isContinuation(bytes[start]) { start += 1 }
        }
        return found
    }
}
