import Basics

/// How the cost of a call depends on the sizes of its arguments. Scanning ten bytes costs 1.
enum Cost: Sendable {
    case fixed(UInt64)
    case scanFirst, scanFirstTwice, scanSecond, scanShorter, scanBoth, scanResult
    case substringSearch, regularExpression, namedFormat, selector
    /// One unit for each element of the second argument.
    case membership
    /// Visits every element of the first argument.
    case traversal
    /// Compares every element of the first argument with every element of the last.
    case pairs(UInt64)
    /// One unit for each element of the result.
    case buildsList
    case concatenatesLists
    /// Charged when it runs, but estimated as 1, because Kubernetes' estimate does not know it.
    indirect case unestimated(Cost)

    static let list: UInt64 = 10
    static let map: UInt64 = 30

    private static func scan(_ size: UInt64) -> UInt64 { size.saturatingAdd(9) / 10 }

    private func of(_ first: UInt64, _ second: UInt64) -> UInt64 {
        switch self {
        case .fixed(let cost): cost
        case .scanFirst: Self.scan(first)
        case .scanFirstTwice: Self.scan(first.saturatingMultiply(2))
        case .scanSecond: Self.scan(second)
        case .scanShorter: Self.scan(min(first, second))
        case .scanBoth: Self.scan(first.saturatingAdd(second))
        case .substringSearch: Self.scan(first).saturatingMultiply(Self.scan(second))
        case .regularExpression:
            Self.scan(first.saturatingAdd(1)).saturatingMultiply(second.saturatingAdd(3) / 4)
        case .namedFormat: Self.scan(second).saturatingMultiply(32)
        case .selector: second.saturatingMultiply(25).saturatingAdd(Self.list)
        case .membership: second
        case .traversal: first
        case .pairs(let factor):
            first.saturatingMultiply(second).saturatingMultiply(factor).saturatingAdd(1)
        case .scanResult: 0
        case .buildsList: Self.list + 1
        case .concatenatesLists: 1
        case .unestimated(let actual): actual.of(first, second)
        }
    }

    /// Charged before the call, so that a call that is too expensive never starts.
    func before(_ arguments: [CELValue]) -> UInt64 {
        if case .fixed(let cost) = self { return cost }
        return of(arguments[0].size, arguments[min(1, arguments.count - 1)].size)
    }

    func after(_ result: CELValue) -> UInt64 {
        switch self {
        case .scanResult: Self.scan(result.size)
        case .buildsList: result.size
        // Results are copied, so large ones are charged even where Kubernetes does not.
        case .concatenatesLists, .scanFirst, .scanFirstTwice: result.size / 100
        default: 0
        }
    }

    func estimate(_ arguments: [SizeBound], result: SizeBound) -> UInt64 {
        switch self {
        case .fixed(let cost): cost
        case .unestimated: 1
        case .scanResult: Self.scan(result.size)
        case .buildsList: result.size.saturatingAdd(Self.list + 1)
        case .traversal:
            arguments[0].size.saturatingMultiply(1 + arguments[0].member().textSize / 10)
        default: of(arguments[0].size, arguments[min(1, arguments.count - 1)].size)
        }
    }
}

/// How the size of a call's result depends on its arguments.
enum ResultSize: Sendable {
    case unknown
    case atMost(UInt64)
    case first, element, sum, pieces, joined, replaced, quoted, flattened, range

    func bound(_ bounds: [SizeBound], _ nodes: [Node]) -> SizeBound {
        let first: SizeBound = bounds.first ?? .unknown
        let constant: UInt64? = nodes.last?.constant?.intValue.flatMap { UInt64(exactly: $0) }
        switch self {
        case .unknown: return .unknown
        case .atMost(let size): return .flat(size)
        case .first: return first
        case .element: return first.member()
        case .sum:
            let size: UInt64 = first.size.saturatingAdd(bounds[1].size)
            return .collection(size, of: first.member().union(bounds[1].member()))
        case .pieces: return .collection(constant ?? first.size, of: .flat(first.size))
        case .joined:
            let separator: UInt64 = bounds.count > 1 ? bounds[1].size : 0
            let each: UInt64 = first.member().size.saturatingAdd(separator)
            return .flat(first.size.saturatingMultiply(each))
        case .replaced:
            let old: UInt64 = nodes[1].constant?.size ?? 0
            if bounds[2].size <= old { return .flat(first.size) }
            let count: UInt64 = (first.size / max(old, 1)).saturatingAdd(1)
            let kept: UInt64 = old == 0 ? first.size : 0
            return .flat(count.saturatingMultiply(bounds[2].size).saturatingAdd(kept))
        case .quoted: return .flat(first.size.saturatingAdd(1).saturatingMultiply(2))
        case .flattened: return .collection(first.size, of: first.member().member())
        case .range: return .collection(constant ?? .max, of: .flat(1))
        }
    }
}
