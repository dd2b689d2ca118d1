extension Checker {
    mutating func call(_ name: String, isMember: Bool, _ syntax: Syntax) -> Node {
        let children: [Syntax] = syntax.children
        if name == "has", !isMember, children.count == 1 {
            guard case .select(let field, false) = children[0].kind else {
                return fail("invalid argument to has() macro", at: children[0])
            }
            if global(children[0]) != nil { return Node(.constant(.bool(true)), type: .bool) }
            return select(field, .presence, in: children[0])
        }
        if name == "bind", environment.allowsBindings, isMember, children.count == 4,
            children[0].qualifiedName == "cel", let expansion = try? Self.expandBinding(syntax)
        {
            return check(expansion)
        }
        if isMember, let macro = Macro(rawValue: name == "exists_one" ? "existsOne" : name),
            let count: Int = macro.variableCount(arguments: children.count - 1)
        {
            return loop(macro, variables: count, syntax)
        }
        if isMember, let prefix: String = children[0].qualifiedName,
            Library.shared.overloads["\(prefix).\(name)"] != nil
        {
            let arguments: [Node] = children.dropFirst().map { check($0) }
            return function("\(prefix).\(name)", isMember: false, arguments, syntax)
        }
        let wasInFormatCall: Bool = isInFormatCall
        if name == "format" { isInFormatCall = true }
        let arguments: [Node] = children.map { check($0) }
        isInFormatCall = wasInFormatCall
        return specialForm(name, isMember: isMember, arguments, syntax)
            ?? function(name, isMember: isMember, arguments, syntax)
    }

    /// `cel.bind(name, value, body)` is `optional.of(value).optMap(name, body).value()`.
    private static func expandBinding(_ syntax: Syntax) throws(SourceIssue) -> Syntax {
        let (parts, offset): ([Syntax], Int) = (syntax.children, syntax.offset)
        let value = try Syntax(.call("optional.of", isMember: false), [parts[2]], at: offset)
        let body = try Syntax(
            .call("optMap", isMember: true), [value, parts[1], parts[3]], at: offset)
        return try Syntax(.call("value", isMember: true), [body], at: offset)
    }

    /// The operators that are not strict functions of their arguments.
    private mutating func specialForm(
        _ name: String, isMember: Bool, _ arguments: [Node], _ syntax: Syntax
    ) -> Node? {
        let operation: Node.Operation
        var type: CELType? = nil
        switch name {
        case "_&&_", "_||_":
            for (node, child) in zip(arguments, syntax.children) {
                require(.bool, node.type, at: child)
            }
            (operation, type) = (.logical(stopsAt: name == "_||_"), .bool)
        case "_?_:_":
            operation = .conditional
            if arguments[0].type.joined(with: .bool) != nil {
                type = arguments[1].type.joined(with: arguments[2].type)
            }
        case "_[_]", "_[?_]":
            let operand: CELType = arguments[0].type
            operation = .lookup(name == "_[_]" ? .required : .optional)
            if let entry = Self.entryTypes(of: operand.wrapped ?? operand),
                entry.key.joined(with: arguments[1].type) != nil
            {
                let isOptional: Bool = name == "_[?_]" || operand.wrapped != nil
                type = isOptional ? .optional(entry.value) : entry.value
            }
        case "or", "orValue":
            guard isMember, arguments.count == 2 else { return nil }
            operation = .fallback(unwraps: name == "orValue")
            if arguments[0].type == .dyn {
                type = arguments[1].type
            } else if let wrapped: CELType = arguments[0].type.wrapped {
                type = arguments[1].type.joined(with: name == "or" ? arguments[0].type : wrapped)
            }
        default: return nil
        }
        guard let type else { return noOverload(name, isMember: isMember, arguments, syntax) }
        return Node(operation, arguments, type: type)
    }

    private static func entryTypes(of type: CELType) -> (key: CELType, value: CELType)? {
        switch type {
        case .dyn: (.dyn, .dyn)
        case .list(let element): (.int, element)
        case .map(let key, let value): (key, value)
        default: nil
        }
    }

    private mutating func function(
        _ name: String, isMember: Bool, _ arguments: [Node], _ syntax: Syntax
    ) -> Node {
        guard let overloads: [Overload] = Library.shared.overloads[name] else {
            return undeclared(name, at: syntax)
        }
        var candidates: [Overload] = []
        var result: CELType? = nil
        for overload in overloads where overload.isMember == isMember {
            guard let type: CELType = overload.resultType(for: arguments) else { continue }
            result = result == nil || result == type ? type : .dyn
            do {
                candidates.append(try overload.specialized(for: arguments, environment.patterns))
            } catch {
                return fail("invalid \(name) argument: \(error)", at: syntax)
            }
        }
        guard let result else { return noOverload(name, isMember: isMember, arguments, syntax) }
        return Node(.call(candidates), arguments, type: result)
    }

    private mutating func noOverload(
        _ name: String, isMember: Bool, _ arguments: [Node], _ syntax: Syntax
    ) -> Node {
        var types: [String] = arguments.map { $0.type.description }
        let receiver: String = isMember ? types.removeFirst() + "." : ""
        let given: String = "\(receiver)(\(types.joined(separator: ", ")))"
        return fail("found no matching overload for '\(name)' applied to '\(given)'", at: syntax)
    }

    private mutating func loop(_ macro: Macro, variables: Int, _ syntax: Syntax) -> Node {
        let range: Node = check(syntax.children[0])
        var types: [CELType]
        if macro.isOverOptional {
            require(.optional(.dyn), range.type, at: syntax)
            types = [range.type.wrapped ?? .dyn]
        } else if let entry = Self.entryTypes(of: range.type) {
            types = [entry.key, entry.value]
            if variables == 1, case .list = range.type { types = [entry.value] }
        } else {
            return fail(
                "expression of type '\(range.type)' cannot be range of a comprehension "
                    + "(must be list, map, or dynamic)", at: syntax.children[0])
        }
        let outerCount: Int = locals.count
        defer { locals.removeSubrange(outerCount...) }
        for (child, type) in zip(syntax.children[1...variables], types) {
            guard case .name(let name) = child.kind else {
                return fail("argument must be a simple name", at: child)
            }
            if locals[outerCount...].first?.name == name {
                return fail("duplicate variable name: \(name)", at: child)
            }
            locals.append((name, type))
        }
        let parts: [Node] = syntax.children.dropFirst(variables + 1).map { check($0) }
        if parts.count == 2 { require(.bool, parts[0].type, at: syntax) }
        let body: CELType = parts[parts.count - 1].type
        let wanted: CELType
        let result: CELType
        switch macro {
        case .all, .exists, .existsOne: (wanted, result) = (.bool, .bool)
        case .filter: (wanted, result) = (.bool, .list(types[0]))
        case .sortBy: (wanted, result) = (.dyn, .list(types[0]))
        case .map, .transformList: (wanted, result) = (.dyn, .list(body))
        case .transformMap: (wanted, result) = (.dyn, .map(types[0], body))
        case .transformMapEntry: (wanted, result) = (.map(.dyn, .dyn), body)
        case .optMap: (wanted, result) = (.dyn, .optional(body))
        case .optFlatMap: (wanted, result) = (.optional(.dyn), body)
        }
        require(wanted, body, at: syntax)
        return Node(.loop(macro, variables: variables), [range] + parts, type: result)
    }
}
