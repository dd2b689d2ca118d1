public import Documents

/// A path in kubectl's JSONPath dialect, such as `.status.conditions[?(@.type=="Ready")].status`.
public struct JSONPath: Sendable {
    private enum Step: Sendable {
        case field(String)
        case children
        case descendants
        case index(Int)
        case slice(Int?, Int?)
        /// Without a relation, the path only has to exist.
        case filter(JSONPath, relation: String?, JSON)
    }

    private static let bytesMax: Int = 1024
    /// Repeated `..` steps would otherwise multiply the matches.
    private static let matchesMax: Int = 10_000

    private var steps: [Step] = []

    public init?(_ text: String) {
        guard text.utf8.count <= Self.bytesMax else { return nil }
        var rest: Substring = text[...]
        guard parse(&rest), rest.allSatisfy({ $0 == " " }) else { return nil }
    }

    private init() {}

    /// The keys of a path that only selects fields.
    public var fields: [String]? {
        var names: [String] = []
        for case .field(let name) in steps { names.append(name) }
        return names.count == steps.count && !names.isEmpty ? names : nil
    }

    /// The keys that lead to the part of a document which holds every match.
    public var leadingFields: [String] {
        var names: [String] = []
        for step in steps {
            guard case .field(let name) = step else { break }
            names.append(name)
        }
        return names
    }

    public func first(in json: JSON) -> JSON? {
        // Leading fields have one match at most, and most paths have no other steps.
        var (start, taken): (JSON, Int) = (json, 0)
        while taken < steps.count, case .field(let name) = steps[taken] {
            guard let member: JSON = start[name] else { return nil }
            (start, taken) = (member, taken + 1)
        }
        if taken == steps.count { return start }
        var matches: [JSON] = [start]
        for step in steps[taken...] {
            var next: [JSON] = []
            for match in matches where next.count < Self.matchesMax {
                next += Self.apply(step, to: match)
            }
            matches = next
        }
        return matches.first
    }

    private static func apply(_ step: Step, to json: JSON) -> [JSON] {
        let items: [JSON] = json.elements
        func position(_ index: Int) -> Int { index < 0 ? index + items.count : index }
        switch step {
        case .field(let name): return json[name].map { [$0] } ?? []
        case .children: return json.objectValue?.members.map { $0.value } ?? items
        case .descendants:
            return [json] + apply(.children, to: json).flatMap { apply(.descendants, to: $0) }
        case .index(let index): return json[position(index)].map { [$0] } ?? []
        case .slice(let start, let end):
            let head: ArraySlice<JSON> = items.prefix(max(0, position(end ?? items.count)))
            return Array(head.dropFirst(max(0, position(start ?? 0))))
        case .filter(let path, let relation, let operand):
            return items.filter { item in
                path.first(in: item).map { holds($0, relation, operand) } ?? false
            }
        }
    }

    private static func holds(_ left: JSON, _ relation: String?, _ right: JSON) -> Bool {
        guard let relation else { return true }
        if relation == "!=" { return left != right }
        if left == right { return relation.hasSuffix("=") }
        if let left: Double = left.doubleValue, let right: Double = right.doubleValue {
            return relation.hasPrefix(left < right ? "<" : ">")
        }
        guard let left = left.stringValue, let right = right.stringValue else { return false }
        return relation.hasPrefix(left < right ? "<" : ">")
    }

    // MARK: Parsing

    private mutating func parse(_ rest: inout Substring) -> Bool {
        while true {
            if rest.skip(".") {
                if rest.skip(".") { steps.append(.descendants) }
                let name: String = rest.take(until: ".[]()=!<> ")
                if !name.isEmpty { steps.append(name == "*" ? .children : .field(name)) }
            } else if rest.skip("[") {
                guard let step: Step = Self.bracket(&rest), rest.skip("]") else { return false }
                steps.append(step)
            } else {
                return true
            }
        }
    }

    private static func bracket(_ rest: inout Substring) -> Step? {
        if rest.skip("*") { return .children }
        if let name: String = rest.takeQuoted() { return .field(name) }
        if rest.skip("?(") {
            var path = JSONPath()
            guard rest.skip("@"), path.parse(&rest) else { return nil }
            if rest.skip(")") { return .filter(path, relation: nil, .null) }
            let relation: String? = ["==", "!=", "<=", ">=", "<", ">"].first { rest.skip($0) }
            var operand: JSON? = rest.takeQuoted().map { .string($0) }
            if operand == nil { operand = try? JSON.parse(rest.take(until: ")")) }
            guard let relation, let operand, rest.skip(")") else { return nil }
            return .filter(path, relation: relation, operand)
        }
        let start: String = rest.take(until: ":]")
        guard rest.skip(":") else { return (start.isEmpty ? 0 : Int(start)).map { .index($0) } }
        return .slice(Int(start), Int(rest.take(until: "]")))
    }
}

extension Substring {
    /// Consumes spaces and `token`, if that comes next.
    fileprivate mutating func skip(_ token: String) -> Bool {
        let rest: Substring = drop { $0 == " " }
        guard rest.hasPrefix(token) else { return false }
        self = rest.dropFirst(token.count)
        return true
    }

    /// A backslash protects the next character.
    fileprivate mutating func take(until stops: String) -> String {
        var text: String = ""
        while let next: Character = first, !stops.contains(next) {
            self = dropFirst()
            text.append(next == "\\" ? popFirst() ?? next : next)
        }
        return text
    }

    fileprivate mutating func takeQuoted() -> String? {
        guard let quote: String = ["'", "\""].first(where: { skip($0) }) else { return nil }
        let text: String = take(until: quote)
        return skip(quote) ? text : nil
    }
}
