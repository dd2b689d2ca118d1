public enum CELType: Sendable, Equatable, CustomStringConvertible {
    case dyn, null, bool, int, uint, double, string, bytes, duration, timestamp, type
    indirect case list(CELType)
    indirect case map(CELType, CELType)
    indirect case optional(CELType)
    indirect case object(CELObjectType)
    /// A type of a library, such as `net.IP`.
    case opaque(String)
    /// The type variable of a generic function's signature.
    case parameter

    public var description: String {
        switch self {
        case .dyn, .parameter: "dyn"
        case .null: "null"
        case .bool: "bool"
        case .int: "int"
        case .uint: "uint"
        case .double: "double"
        case .string: "string"
        case .bytes: "bytes"
        case .duration: "duration"
        case .timestamp: "timestamp"
        case .type: "type"
        case .list(let element): "list(\(element))"
        case .map(let key, let value): "map(\(key), \(value))"
        case .optional(let wrapped): "optional_type(\(wrapped))"
        case .object(let object): object.name
        case .opaque(let name): name
        }
    }

    /// The more general of two compatible types; nil if no value can have both.
    public func joined(with other: CELType) -> CELType? {
        switch (self, other) {
        case (.dyn, _), (_, .dyn): return .dyn
        case (.list(let left), .list(let right)): return left.joined(with: right).map { .list($0) }
        case (.optional(let left), .optional(let right)):
            return left.joined(with: right).map { .optional($0) }
        case (.map(let leftKey, let left), .map(let rightKey, let right)):
            guard let key: CELType = leftKey.joined(with: rightKey) else { return nil }
            return left.joined(with: right).map { .map(key, $0) }
        case (.null, _): return other.isNullable ? other : nil
        case (_, .null): return isNullable ? self : nil
        default: return self == other ? self : nil
        }
    }

    private var isNullable: Bool {
        switch self {
        case .null, .object, .opaque, .optional, .duration, .timestamp: true
        default: false
        }
    }

    /// Whether this parameter type takes `argument`. `binding` is the value of the type variable.
    func accepts(_ argument: CELType, binding: inout CELType?) -> Bool {
        switch (self, argument) {
        case (.parameter, _):
            binding = (binding ?? argument).joined(with: argument)
            return binding != nil
        case (.list(let wanted), .list(let given)), (.optional(let wanted), .optional(let given)),
            (.map(let wanted, _), .map(let given, _)):
            return wanted.accepts(given, binding: &binding)
        default: return joined(with: argument) != nil
        }
    }

    func substituting(_ binding: CELType) -> CELType {
        switch self {
        case .parameter: binding
        case .list(let element): .list(element.substituting(binding))
        case .optional(let wrapped): .optional(wrapped.substituting(binding))
        default: self
        }
    }

    var wrapped: CELType? { if case .optional(let wrapped) = self { wrapped } else { nil } }

    var nodeCount: Int {
        switch self {
        case .list(let inner), .optional(let inner): 1 + inner.nodeCount
        case .map(let key, let value): 1 + key.nodeCount + value.nodeCount
        default: 1
        }
    }
}

/// A type with named fields. Fields are looked up on demand, so types may be recursive.
public struct CELObjectType: Sendable, Equatable {
    public let name: String
    let field: @Sendable (String) -> CELType?
    /// Distinguishes the unnamed types of a schema.
    var identity: ObjectIdentifier?

    public init(_ name: String, field: @escaping @Sendable (String) -> CELType?) {
        self.name = name
        self.field = field
    }

    public init(_ name: String, fields: [String: CELType]) { self.init(name) { fields[$0] } }

    public static let jsonPatch: CELObjectType = CELObjectType(
        "JSONPatch", fields: ["op": .string, "path": .string, "from": .string, "value": .dyn])

    public static func == (left: CELObjectType, right: CELObjectType) -> Bool {
        left.name == right.name && left.identity == right.identity
    }

    /// The property that a field name stands for: `a__dash__b` is `a-b`, and `__if__` is `if`.
    static func unescape(_ name: String) -> String {
        guard name.utf8.contains(UInt8(ascii: "_")) else { return name }
        let word = String(name.dropFirst(2).dropLast(2))
        if name == "__\(word)__", Parser.reservedWords.contains(word) { return word }
        let pieces: [String] = name.parts("__underscores__").map { (piece: String) -> String in
            piece.substituting("__dash__", by: "-").substituting("__dot__", by: ".")
                .substituting("__slash__", by: "/")
        }
        return pieces.joined(separator: "__")
    }
}
