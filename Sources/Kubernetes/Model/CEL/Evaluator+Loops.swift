extension Evaluator {
    mutating func loop(_ macro: Macro, variables: Int, _ node: Node) throws -> CELValue {
        let range: CELValue = try evaluate(node.children[0])
        let body: Node = node.children[node.children.count - 1]
        try charge(macro.cost.base)
        let slot: Int = locals.count
        locals.append(contentsOf: repeatElement(CELValue.null, count: variables))
        defer { locals.removeLast(variables) }
        if macro.isOverOptional {
            guard let value: CELValue = try range.unwrapped() else { return range }
            locals[slot] = value
            let result: CELValue = try evaluate(body)
            return .optional(macro == .optMap ? result : try result.unwrapped())
        }
        let elements: CELList = try iterated(range)
        var failure: (any Error)? = nil
        // The first variable and the body's value, for each element that is kept.
        var kept: [CELMap.Entry] = []
        for index in elements.indices {
            locals[slot] = elements[index]
            if variables == 2, case .map(let map) = range {
                locals[slot + 1] = map[locals[slot]] ?? .null
            } else if variables == 2 {
                (locals[slot], locals[slot + 1]) = (.int(Int64(index)), locals[slot])
            }
            try charge(1)
            switch macro {
            case .all, .exists:
                let stop: Bool = macro == .exists
                if try test(body, deferring: &failure) == stop { return .bool(stop) }
            case .existsOne, .filter:
                guard try test(body) else { continue }
                kept.append((locals[slot], .null))
            default:
                if node.children.count == 3, try !test(node.children[1]) { continue }
                let value: CELValue = try evaluate(body)
                if macro == .transformMapEntry { try charge(value.size) }
                kept.append((locals[slot], value))
            }
            try charge(macro.cost.step - 1)
        }
        if let failure { throw failure }
        return try Self.result(of: macro, kept)
    }

    private mutating func iterated(_ range: CELValue) throws -> CELList {
        switch range {
        case .list(let list): return list
        case .map(let map):
            try charge(range.size / 100)
            return CELList(map.keys)
        default: throw CELError.noOverload
        }
    }

    private static func result(of macro: Macro, _ kept: [CELMap.Entry]) throws -> CELValue {
        switch macro {
        case .all, .exists: return .bool(macro == .all)
        case .existsOne: return .bool(kept.count == 1)
        case .filter: return CELValue(list: kept.map { $0.key })
        case .sortBy:
            let sorted: [CELMap.Entry] = try kept.sorted { try $0.value.compare($1.value) < 0 }
            return CELValue(list: sorted.map { $0.key })
        case .transformMap: return .map(try CELMap(kept))
        case .transformMapEntry:
            var entries: [CELMap.Entry] = []
            for entry in kept {
                guard case .map(let map) = entry.value else { throw CELError.noOverload }
                entries += map.entries
            }
            return .map(try CELMap(entries))
        default: return CELValue(list: kept.map { $0.value })
        }
    }
}
