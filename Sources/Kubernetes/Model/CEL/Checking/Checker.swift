/// Resolves names and overloads, and infers the type of every subexpression.
struct Checker {
    let environment: CELEnvironment
    var issues: [SourceIssue] = []
    var usedVariables: Set<String> = []
    var locals: [(name: String, type: CELType)] = []
    /// The argument list of `format` may mix types.
    var isInFormatCall: Bool = false

    private static let typeNames: Set<String> = [
        "bool", "int", "uint", "double", "string", "bytes", "list", "map", "null_type", "type",
        "optional_type", "google.protobuf.Duration", "google.protobuf.Timestamp", "net.IP",
        "net.CIDR",
    ]

    mutating func check(_ syntax: Syntax) -> Node {
        let node: Node = resolve(syntax)
        guard environment.checking == .disabled else { return node }
        return Node(node.operation, node.children, type: .dyn)
    }

    @discardableResult
    mutating func fail(_ message: String, at syntax: Syntax) -> Node {
        if environment.checking != .disabled {
            issues.append(SourceIssue(message: message, offset: syntax.offset))
        }
        return Node(.failure(message), type: .dyn)
    }

    mutating func undeclared(_ name: String, at syntax: Syntax) -> Node {
        fail("undeclared reference to '\(name)' (in container '')", at: syntax)
    }

    mutating func require(_ wanted: CELType, _ found: CELType, at syntax: Syntax) {
        guard wanted.joined(with: found) == nil else { return }
        fail("expected type '\(wanted)' but found '\(found)'", at: syntax)
    }

    private mutating func resolve(_ syntax: Syntax) -> Node {
        switch syntax.kind {
        case .literal(let value): return Node(.constant(value), type: value.shallowType)
        case .name(let name):
            if let slot: Int = locals.lastIndex(where: { $0.name == name }) {
                return Node(.local(slot), type: locals[slot].type)
            }
            return global(syntax) ?? undeclared(name, at: syntax)
        case .select(let field, let isOptional):
            return global(syntax) ?? select(field, isOptional ? .optional : .required, in: syntax)
        case .call(let name, let isMember): return call(name, isMember: isMember, syntax)
        case .list: return list(syntax)
        case .map: return map(syntax)
        case .construct(let name): return construct(name, syntax)
        }
    }

    mutating func global(_ syntax: Syntax) -> Node? {
        guard let name: String = syntax.qualifiedName,
            !locals.contains(where: { name.hasPrefix($0.name + ".") })
        else { return nil }
        if let type: CELType = environment.variables[name] {
            usedVariables.insert(name)
            return Node(.variable(name), type: type)
        }
        return Self.typeNames.contains(name) ? Node(.constant(.type(name)), type: .type) : nil
    }

    mutating func select(_ field: String, _ mode: Node.Lookup, in syntax: Syntax) -> Node {
        let operand: Node = check(syntax.children[0])
        var key: String = field
        var type: CELType
        switch operand.type.wrapped ?? operand.type {
        case .dyn: type = .dyn
        case .map(_, let value): type = value
        case .object(let object):
            key = CELObjectType.unescape(field)
            guard let found: CELType = object.field(key) else {
                return fail("undefined field '\(field)'", at: syntax)
            }
            type = found
        default: return fail("type '\(operand.type)' does not support field selection", at: syntax)
        }
        if mode == .optional || operand.type.wrapped != nil { type = .optional(type) }
        let name = Node(.constant(.string(key)), type: .string)
        return Node(.lookup(mode), [operand, name], type: mode == .presence ? .bool : type)
    }

    private mutating func entryType(_ node: Node, _ syntax: Syntax) -> CELType {
        guard syntax.isOptionalEntry else { return node.type }
        require(.optional(.dyn), node.type, at: syntax)
        return node.type.wrapped ?? .dyn
    }

    /// Checks one element of a literal, and widens `common` to include it.
    private mutating func entry(_ syntax: Syntax, common: inout CELType?) -> Node {
        let node: Node = check(syntax)
        let type: CELType = entryType(node, syntax)
        if environment.checking == .kubernetes, !isInFormatCall {
            require(common ?? type, type, at: syntax)
        }
        common = (common ?? type).joined(with: type) ?? .dyn
        return node
    }

    private mutating func list(_ syntax: Syntax) -> Node {
        var element: CELType? = nil
        let nodes: [Node] = syntax.children.map { entry($0, common: &element) }
        let optionals: [Bool] = syntax.children.map { $0.isOptionalEntry }
        let constants: [CELValue] = nodes.compactMap { $0.constant }
        if constants.count == nodes.count, !optionals.contains(true) {
            return Node(.constant(CELValue(list: constants)), nodes, type: .list(element ?? .dyn))
        }
        return Node(.list(optionals: optionals), nodes, type: .list(element ?? .dyn))
    }

    private mutating func map(_ syntax: Syntax) -> Node {
        var types: [CELType?] = [nil, nil]
        var nodes: [Node] = []
        for child in syntax.children { nodes.append(entry(child, common: &types[nodes.count % 2])) }
        let optionals: [Bool] = syntax.children.map { $0.isOptionalEntry }
        let type: CELType = .map(types[0] ?? .dyn, types[1] ?? .dyn)
        return Node(.map(optionals: optionals, typeName: nil), nodes, type: type)
    }

    private mutating func construct(_ name: String, _ syntax: Syntax) -> Node {
        guard let object: CELObjectType = environment.constructibleType(name) else {
            return undeclared(name, at: syntax)
        }
        var nodes: [Node] = syntax.children.map { check($0) }
        for index in stride(from: 0, to: nodes.count, by: 2) {
            let field: String = CELObjectType.unescape(nodes[index].constant?.text ?? "")
            guard let wanted: CELType = object.field(field) else {
                return fail("undefined field '\(field)'", at: syntax.children[index])
            }
            nodes[index] = Node(.constant(.string(field)), type: .string)
            let found: CELType = entryType(nodes[index + 1], syntax.children[index + 1])
            require(wanted, found, at: syntax.children[index])
        }
        let optionals: [Bool] = syntax.children.map { $0.isOptionalEntry }
        return Node(.map(optionals: optionals, typeName: name), nodes, type: .object(object))
    }
}
