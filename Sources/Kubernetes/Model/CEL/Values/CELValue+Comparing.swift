import Documents

extension CELValue: Equatable {
    /// CEL's equality: numbers compare across types, and other values of different types differ.
    public static func == (left: CELValue, right: CELValue) -> Bool {
        switch (left, right) {
        case (.string(let left), .string(let right)): left.hasSameBytes(as: right)
        case (.int(let left), .int(let right)): left == right
        case (.bool(let left), .bool(let right)): left == right
        case (.null, .null): true
        case (.type(let left), .type(let right)): left == right
        case (.list(let left), .list(let right)): left.isEqual(to: right)
        case (.map(let left), .map(let right)): left.isEqual(to: right)
        case (.optional(let left), .optional(let right)): left == right
        case (.opaque(let left), .opaque(let right)): left.isEqual(to: right)
        default: (try? left.compare(right)) == 0
        }
    }

    static func order<Value: Comparable>(_ left: Value, _ right: Value) -> Int {
        if left < right { return -1 }
        return right < left ? 1 : 0
    }

    func compare(_ other: CELValue) throws -> Int {
        switch (self, other) {
        case (.int, .int), (.int, .uint), (.uint, .int), (.uint, .uint), (.bool, .bool),
            (.duration, .duration), (.timestamp, .timestamp):
            return Self.order(wide, other.wide)
        case (.double, .double), (.double, .int), (.double, .uint), (.int, .double),
            (.uint, .double):
            if real.isNaN || other.real.isNaN { throw CELError("NaN values cannot be ordered") }
            return Self.order(real, other.real)
        case (.string(let left), .string(let right)):
            if left.hasSameBytes(as: right) { return 0 }
            return left.utf8.lexicographicallyPrecedes(right.utf8) ? -1 : 1
        case (.bytes(let left), .bytes(let right)):
            if left == right { return 0 }
            return left.lexicographicallyPrecedes(right) ? -1 : 1
        default: throw CELError.noOverload
        }
    }
}

extension CELValue: Hashable {
    public func hash(into hasher: inout Hasher) {
        switch self {
        case .string(let text), .type(let text): hasher.combine(text)
        case .bytes(let bytes): hasher.combine(bytes)
        // Sums ignore order, as the equality of sets and maps does.
        case .list(let list): hasher.combine(list.reduce(0) { $0 &+ $1.hashValue })
        case .map(let map): hasher.combine(map.entries.reduce(0) { $0 &+ $1.value.hashValue })
        default: hasher.combine(real)
        }
    }
}
