extension Library {
    mutating func addLists() {
        for type in Self.ordered { addOrderedLists(of: type) }
        for type in Self.numbers + [.duration] {
            add(".sum", [.list(type)], type, cost: .traversal) { arguments in
                let items: CELList = arguments[0].elements
                guard items.allSatisfy({ $0.has(type) }) else { throw CELError.noOverload }
                if type == .double { return .double(items.reduce(0) { $0 + $1.real }) }
                return try CELValue(wide: items.reduce(0) { $0 + $1.wide }, as: type)
            }
        }
        let list: CELType = .list(.parameter)
        add(".indexOf", [list, .parameter], .int, cost: .traversal) {
            .int(Int64($0[0].elements.firstIndex(of: $0[1]) ?? -1))
        }
        add(".lastIndexOf", [list, .parameter], .int, cost: .traversal) {
            .int(Int64($0[0].elements.lastIndex(of: $0[1]) ?? -1))
        }
        add(".slice", [list, .int, .int], list, cost: .buildsList, size: .first) {
            let end: Int = try Self.index($0, 2, upTo: $0[0].elements.count) ?? 0
            let start: Int = try Self.index($0, 1, upTo: end) ?? 0
            return CELValue(list: Array($0[0].elements[start..<end]))
        }
        add(".reverse", [list], list, cost: .buildsList, size: .first) {
            CELValue(list: $0[0].elements.reversed())
        }
        add(".distinct", [list], list, cost: .pairs(2), size: .first) { arguments in
            var seen: Set<CELValue> = []
            return CELValue(list: arguments[0].elements.filter { seen.insert($0).inserted })
        }
        add(".flatten", [.list(list)], list, cost: .buildsList, size: .flattened) {
            CELValue(list: try Self.flatten($0[0].elements, depth: 1))
        }
        add(".flatten", [list, .int], .list(.dyn), cost: .buildsList, size: .flattened) {
            guard $0[1].position >= 0 else { throw CELError("level must be non-negative") }
            return CELValue(list: try Self.flatten($0[0].elements, depth: $0[1].position))
        }
        add("lists.range", [.int], .list(.int), cost: .buildsList, size: .range) { arguments in
            let count: Int = max(0, arguments[0].position)
            guard count <= Footprint.nodesMax else { throw Footprint.exceeded }
            return CELValue(list: (0..<count).map { CELValue.int(Int64($0)) })
        }
    }

    private mutating func addOrderedLists(of type: CELType) {
        add(".isSorted", [.list(type)], .bool, cost: .traversal) { arguments in
            let items: CELList = arguments[0].elements
            return .bool(try zip(items, items.dropFirst()).allSatisfy { try $0.compare($1) <= 0 })
        }
        add(".sort", [.list(type)], .list(type), cost: .pairs(2), size: .first) { arguments in
            CELValue(list: try arguments[0].elements.sorted { try $0.compare($1) < 0 })
        }
        for (name, order) in [("min", -1), ("max", 1)] {
            add("." + name, [.list(type)], type, cost: .traversal, size: .element) { arguments in
                let best: CELValue? = try arguments[0].elements.min { try $0.compare($1) == order }
                guard let best else { throw CELError("\(name) called on empty list") }
                return best
            }
        }
    }

    private static func flatten(_ list: CELList, depth: Int) throws -> [CELValue] {
        var result: [CELValue] = []
        for item in list {
            if depth > 0, case .list(let inner) = item {
                result += try flatten(inner, depth: depth - 1)
            } else {
                result.append(item)
            }
            guard result.count <= Footprint.nodesMax else { throw Footprint.exceeded }
        }
        return result
    }

    mutating func addSets() {
        let pair: [CELType] = [.list(.parameter), .list(.parameter)]
        let contains: @Sendable (CELValue, CELValue) -> Bool = { whole, part in
            part.elements.allSatisfy { whole.elements.contains($0) }
        }
        add("sets.contains", pair, .bool, cost: .pairs(1)) { .bool(contains($0[0], $0[1])) }
        add("sets.equivalent", pair, .bool, cost: .pairs(2)) {
            .bool(contains($0[0], $0[1]) && contains($0[1], $0[0]))
        }
        add("sets.intersects", pair, .bool, cost: .pairs(1)) { arguments in
            let other: CELList = arguments[1].elements
            return .bool(!other.isEmpty && arguments[0].elements.contains { other.contains($0) })
        }
    }

    mutating func addOptionals() {
        let optional: CELType = .optional(.parameter)
        let list: CELType = .list(.parameter)
        add("optional.of", [.parameter], optional, size: .first) { .optional($0[0]) }
        add("optional.none", [], optional, size: .atMost(0)) { _ in .optional(nil) }
        add("optional.ofNonZeroValue", [.parameter], optional, size: .first) {
            switch $0[0] {
            case .null, .bool, .int, .uint, .double, .duration:
                return .optional($0[0].real == 0 ? nil : $0[0])
            default: return .optional($0[0].size == 0 ? nil : $0[0])
            }
        }
        add(".hasValue", [optional], .bool) { .bool(try $0[0].unwrapped() != nil) }
        add(".value", [optional], .parameter, size: .first) {
            if let value: CELValue = try $0[0].unwrapped() { return value }
            throw CELError("optional.none() dereference")
        }
        add(".first", [list], optional, size: .element) { .optional($0[0].elements.first) }
        add(".last", [list], optional, size: .element) { .optional($0[0].elements.last) }
        for name in ["optional.unwrap", ".unwrapOpt"] {
            add(name, [.list(optional)], list, cost: .scanFirst, size: .first) { arguments in
                CELValue(list: try arguments[0].elements.compactMap { try $0.unwrapped() })
            }
        }
    }
}
