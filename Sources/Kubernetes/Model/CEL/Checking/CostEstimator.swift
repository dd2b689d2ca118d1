import Basics

/// An upper bound on the size of a value and of what it contains.
enum SizeBound {
    case unknown
    case schema(any CELSchema)
    case flat(UInt64)
    indirect case collection(UInt64, of: SizeBound)

    var size: UInt64 {
        switch self {
        case .unknown: .max
        case .schema(let schema): schema.celSizeMax
        case .flat(let size), .collection(let size, _): size
        }
    }

    /// The size, or 0 if the schema declares something other than a string or bytes.
    var textSize: UInt64 {
        guard case .schema(let schema) = self else { return size }
        return schema.celKind == .string || schema.celKind == .bytes ? size : 0
    }

    func member(_ name: String? = nil) -> SizeBound {
        switch self {
        case .unknown, .flat: return .unknown
        case .collection(_, let element): return element
        case .schema(let schema):
            let member: (any CELSchema)? = schema.celElement ?? schema.celProperty(name ?? "")
            return member.map { .schema($0) } ?? .unknown
        }
    }

    func union(_ other: SizeBound) -> SizeBound {
        switch (self, other) {
        case (.unknown, _), (_, .unknown): .unknown
        case (.flat(0), _): other
        case (_, .flat(0)): self
        case (.collection, _), (_, .collection):
            .collection(max(size, other.size), of: member().union(other.member()))
        default: size >= other.size ? self : other
        }
    }
}

/// Computes the worst-case cost of an expression in Kubernetes' units. Published schemas are tuned
/// to fit Kubernetes' estimate, so this one is too low wherever that one is.
struct CostEstimator {
    typealias Estimate = (cost: UInt64, bound: SizeBound)

    let schemas: [String: any CELSchema]
    var locals: [SizeBound] = []

    mutating func estimate(_ node: Node) -> Estimate {
        var result: Estimate
        if case .loop(let macro, let variables) = node.operation {
            result = loop(macro, variables: variables, node)
        } else {
            let parts: [Estimate] = node.children.map { estimate($0) }
            if case .conditional = node.operation {
                let cost: UInt64 = parts[0].cost.saturatingAdd(max(parts[1].cost, parts[2].cost))
                return (cost, parts[1].bound.union(parts[2].bound))
            }
            result = step(node, parts.map { $0.bound })
            for part in parts { result.cost = result.cost.saturatingAdd(part.cost) }
        }
        guard case .unknown = result.bound else { return result }
        switch node.type {
        case .dyn, .string, .bytes, .list, .map, .optional: return result
        default: return (result.cost, .flat(1))
        }
    }

    /// The cost of a node without that of its children.
    private func step(_ node: Node, _ bounds: [SizeBound]) -> Estimate {
        switch node.operation {
        case .list, .constant(.list): return (Cost.list, literal(bounds, count: bounds.count))
        case .map: return (Cost.map, literal(bounds, count: bounds.count / 2))
        case .constant(.string(let text)): return (0, .flat(UInt64(text.unicodeScalars.count)))
        case .constant(let value): return (0, .flat(value.size))
        case .variable(let name): return (1, schemas[name].map { .schema($0) } ?? .unknown)
        case .local(let slot): return (1, locals[slot])
        case .lookup(.presence), .logical, .conditional, .loop, .failure: return (0, .unknown)
        case .lookup(let mode):
            let operand: Node = node.children[0]
            if case .list = operand.type { return (1, element(of: operand, bounds[0])) }
            let isFree: Bool =
                mode == .required && (operand.type == .dyn || operand.type.wrapped != nil)
            return (isFree ? 0 : 1, bounds[0].member(node.children[1].constant?.text))
        case .fallback: return (1, bounds[0].union(bounds[1]))
        case .call(let overloads):
            var result: Estimate = (0, .flat(0))
            for overload in overloads {
                let bound: SizeBound = overload.size.bound(bounds, node.children)
                result.cost = max(result.cost, overload.cost.estimate(bounds, result: bound))
                result.bound = result.bound.union(bound)
            }
            return result
        }
    }

    /// Kubernetes takes an element of a computed list to be as large as the rule's own value.
    private func element(of list: Node, _ bound: SizeBound) -> SizeBound {
        let member: SizeBound = bound.member()
        guard !list.isPath, let own: UInt64 = schemas["self"]?.celSizeMax, own < member.size
        else { return member }
        return .collection(own, of: member.member())
    }

    private func literal(_ entries: [SizeBound], count: Int) -> SizeBound {
        .collection(UInt64(count), of: entries.reduce(SizeBound.flat(0)) { $0.union($1) })
    }

    private mutating func loop(_ macro: Macro, variables: Int, _ node: Node) -> Estimate {
        let range: Estimate = estimate(node.children[0])
        var element: SizeBound =
            macro.isOverOptional ? range.bound : self.element(of: node.children[0], range.bound)
        // A schema cannot limit the length of keys, so Kubernetes counts them as empty.
        if variables == 2 {
            locals.append(.flat(0))
        } else if case .map = node.children[0].type {
            element = .flat(0)
        }
        locals.append(element)
        let parts: [Estimate] = node.children.dropFirst().map { estimate($0) }
        locals.removeLast(variables)
        let count: UInt64 = macro.isOverOptional ? 1 : range.bound.size
        var each: UInt64 = parts.reduce(macro.cost.step) { $0.saturatingAdd($1.cost) }
        if macro == .sortBy { each = each.saturatingAdd(count.saturatingMultiply(2)) }
        let cost: UInt64 = each.saturatingMultiply(count).saturatingAdd(range.cost)
            .saturatingAdd(macro.cost.base)
        let body: SizeBound = parts[parts.count - 1].bound
        switch macro {
        case .all, .exists, .existsOne: return (cost, .flat(1))
        case .filter, .sortBy: return (cost, .collection(count, of: element))
        case .map, .transformList, .transformMap: return (cost, .collection(count, of: body))
        case .transformMapEntry: return (cost, .collection(count, of: body.member()))
        case .optMap, .optFlatMap: return (cost, body)
        }
    }
}
