import Basics
import RE2

/// Evaluates a checked expression within a cost limit.
struct Evaluator {
    let limit: UInt64
    let variable: (String) throws -> CELValue?
    var cost: UInt64 = 0
    var locals: [CELValue] = []
    /// A loop mostly searches with one pattern.
    var lastPattern: RegularExpression?

    mutating func charge(_ amount: UInt64) throws {
        cost = cost.saturatingAdd(amount)
        if cost > limit { throw CELError.costLimit }
    }

    mutating func evaluate(_ node: Node) throws -> CELValue {
        switch node.operation {
        case .constant(let value): return value
        case .variable(let name):
            try charge(1)
            if let value: CELValue = try variable(name) { return value }
            throw CELError("no such attribute(s): \(name)")
        case .local(let slot):
            try charge(1)
            return locals[slot]
        case .lookup(let mode): return try lookup(mode, node)
        case .call(let overloads): return try call(overloads, node)
        case .logical(let stop):
            var failure: (any Error)? = nil
            for child in node.children where try test(child, deferring: &failure) == stop {
                return .bool(stop)
            }
            if let failure { throw failure }
            return .bool(!stop)
        case .conditional:
            let branch: Int = try test(node.children[0]) ? 1 : 2
            return try evaluate(node.children[branch])
        case .fallback(let unwraps):
            let first: CELValue = try evaluate(node.children[0])
            guard let value = try first.unwrapped() else { return try evaluate(node.children[1]) }
            return unwraps ? value : first
        case .list(let optionals): return try list(node, optionals).withinLimits()
        case .map(let optionals, let name): return try map(node, optionals, name).withinLimits()
        case .loop(let macro, let variables):
            return try loop(macro, variables: variables, node).withinLimits()
        case .failure(let message): throw CELError(message)
        }
    }

    mutating func test(_ node: Node) throws -> Bool {
        guard case .bool(let value) = try evaluate(node) else { throw CELError.noOverload }
        return value
    }

    /// Logical operators are commutative: an error counts only if no other operand decides.
    mutating func test(_ node: Node, deferring failure: inout (any Error)?) throws -> Bool? {
        do {
            return try test(node)
        } catch {
            if cost > limit { throw error }
            failure = failure ?? error
            return nil
        }
    }

    private mutating func lookup(_ mode: Node.Lookup, _ node: Node) throws -> CELValue {
        var operand: CELValue = try evaluate(node.children[0])
        var isOptional: Bool = mode == .optional
        if mode != .presence { try charge(1) }
        if case .optional(let wrapped) = operand {
            guard let wrapped else { return mode == .presence ? .bool(false) : operand }
            (operand, isOptional) = (wrapped, true)
        }
        let key: CELValue = try evaluate(node.children[1])
        var found: CELValue? = nil
        switch operand {
        case .map(let map):
            found = map[key]
            if found == nil, map.defaultsToEmptyMap { found = .map(try CELMap([])) }
        case .list(let list):
            guard let index: Int128 = key.wholeNumber else { throw CELError.noOverload }
            if index >= 0, index < list.count {
                found = list[Int(index)]
            } else if !isOptional {
                throw CELError("index out of bounds: \(index)")
            }
        default:
            // Testing for a field of null or a scalar finds nothing; reading one is an error.
            if mode == .required { isOptional = false }
        }
        if mode == .presence { return .bool(found != nil) }
        if isOptional { return .optional(found) }
        guard let found else { throw CELError("no such key: \(key.scalarText ?? key.typeName)") }
        return found
    }

    private mutating func call(_ overloads: [Overload], _ node: Node) throws -> CELValue {
        var arguments: [CELValue] = []
        arguments.reserveCapacity(node.children.count)
        for child in node.children { arguments.append(try evaluate(child)) }
        for overload in overloads where overload.accepts(arguments) {
            try charge(overload.cost.before(arguments))
            let result: CELValue =
                try overload.search?(compile(arguments[1].text), arguments)
                ?? overload.body(arguments)
            try charge(overload.cost.after(result))
            return try result.withinLimits()
        }
        throw CELError.noOverload
    }

    /// A pattern that is only known now costs 1 for ten instructions.
    private mutating func compile(_ pattern: String) throws -> RegularExpression {
        if let lastPattern, lastPattern.pattern.utf8.elementsEqual(pattern.utf8) {
            return lastPattern
        }
        let pool = PatternPool()
        let compiled: Result<RegularExpression, any Error> = Result { try pool.compile(pattern) }
        try charge(UInt64(pool.instructions / 10))
        lastPattern = try? compiled.get()
        return try compiled.get()
    }

    private mutating func entry(_ node: Node, isOptional: Bool) throws -> CELValue? {
        let value: CELValue = try evaluate(node)
        return isOptional ? try value.unwrapped() : value
    }

    private mutating func list(_ node: Node, _ optionals: [Bool]) throws -> CELValue {
        try charge(Cost.list + UInt64(optionals.count / 100))
        var values: [CELValue] = []
        for (child, isOptional) in zip(node.children, optionals) {
            if let value = try entry(child, isOptional: isOptional) { values.append(value) }
        }
        return CELValue(list: values)
    }

    private mutating func map(
        _ node: Node, _ optionals: [Bool], _ typeName: String?
    ) throws -> CELValue {
        try charge(Cost.map + UInt64(optionals.count / 100))
        var entries: [CELMap.Entry] = []
        for index in stride(from: 1, to: optionals.count, by: 2) {
            let key: CELValue = try evaluate(node.children[index - 1])
            if let value = try entry(node.children[index], isOptional: optionals[index]) {
                entries.append((key, value))
            }
        }
        return .map(try CELMap(entries, typeName: typeName))
    }
}
