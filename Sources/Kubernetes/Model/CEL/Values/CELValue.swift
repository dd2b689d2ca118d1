import Basics

public enum CELValue: Sendable {
    case null
    case bool(Bool)
    case int(Int64)
    case uint(UInt64)
    case double(Double)
    case string(String)
    case bytes([UInt8])
    /// Nanoseconds.
    case duration(Int64)
    /// Nanoseconds since 1970.
    indirect case timestamp(Int128)
    indirect case list(CELList)
    /// A map or an object.
    indirect case map(CELMap)
    indirect case optional(CELValue?)
    case type(String)
    indirect case opaque(any OpaqueValue)

    public init(list: [CELValue]) { self = .list(CELList(list)) }

    init(strings: [String]) { self.init(list: strings.map { CELValue.string($0) }) }

    public var boolValue: Bool? { if case .bool(let value) = self { value } else { nil } }
    public var intValue: Int64? { if case .int(let value) = self { value } else { nil } }
    public var stringValue: String? { if case .string(let value) = self { value } else { nil } }

    /// What `type()` returns.
    public var typeName: String {
        switch self {
        case .null: "null_type"
        case .duration: "google.protobuf.Duration"
        case .timestamp: "google.protobuf.Timestamp"
        case .list: "list"
        case .map(let map): map.typeName ?? "map"
        case .optional: "optional_type"
        default: shallowType.description
        }
    }

    var shallowType: CELType {
        switch self {
        case .null: .null
        case .bool: .bool
        case .int: .int
        case .uint: .uint
        case .double: .double
        case .string: .string
        case .bytes: .bytes
        case .duration: .duration
        case .timestamp: .timestamp
        case .list: .list(.dyn)
        case .map: .map(.dyn, .dyn)
        case .optional: .optional(.dyn)
        case .type: .type
        case .opaque(let value): value.dynamicCELType
        }
    }

    /// Selects overloads at run time. A list is judged by its first element.
    func has(_ type: CELType) -> Bool {
        switch (type, self) {
        case (.dyn, _), (.parameter, _), (.map, .map), (.optional, .optional): true
        case (.string, .string), (.bool, .bool), (.int, .int): true
        case (.list(.parameter), .list): true
        case (.list(let element), .list(let list)): list.first?.has(element) ?? true
        default: type == shallowType
        }
    }

    /// The size that costs are computed from.
    var size: UInt64 {
        switch self {
        case .string(let text): UInt64(text.utf8.count)
        case .bytes(let bytes): UInt64(bytes.count)
        case .list(let list): UInt64(list.count)
        case .map(let map): UInt64(map.count)
        case .optional(let wrapped?): wrapped.size
        default: 1
        }
    }

    // Function bodies read their arguments with these, after the types have been checked.

    var text: String { stringValue ?? "" }
    var position: Int { Int(clamping: intValue ?? 0) }
    var elements: CELList { if case .list(let list) = self { list } else { CELList([]) } }
    var octets: [UInt8] { if case .bytes(let bytes) = self { bytes } else { Array(text.utf8) } }
    var real: Double { if case .double(let value) = self { value } else { Double(wide) } }

    /// An integer, or the nanoseconds of a duration or timestamp.
    var wide: Int128 {
        switch self {
        case .int(let value), .duration(let value): Int128(value)
        case .uint(let value): Int128(value)
        case .timestamp(let value): value
        case .bool(let value): value ? 1 : 0
        default: 0
        }
    }

    /// The inverse of `wide`, which fails outside the range of `type`.
    init(wide: Int128, as type: CELType) throws {
        switch type {
        case .timestamp:
            guard Time.range.contains(wide) else { throw CELError("timestamp overflow") }
            self = .timestamp(wide)
        case .uint:
            guard let value = UInt64(exactly: wide) else {
                throw CELError("unsigned integer overflow")
            }
            self = .uint(value)
        default:
            guard let value = Int64(exactly: wide) else { throw CELError.overflow }
            self = type == .duration ? .duration(value) : .int(value)
        }
    }

    var wholeNumber: Int128? {
        switch self {
        case .int, .uint: wide
        case .double(let value): Int128(exactly: value)
        default: nil
        }
    }

    func unwrapped() throws -> CELValue? {
        guard case .optional(let wrapped) = self else { throw CELError.noOverload }
        return wrapped
    }

    func unwrap<Value: OpaqueValue>(_: Value.Type) throws -> Value {
        guard case .opaque(let any) = self, let value = any as? Value else {
            throw CELError.noOverload
        }
        return value
    }

    var footprint: Footprint {
        switch self {
        case .list(let list): return list.footprint
        case .map(let map): return map.footprint
        case .optional(let wrapped?):
            var footprint = Footprint()
            footprint.include(wrapped)
            return footprint
        default: return Footprint(nodes: 1 + Int(size) / Footprint.bytesPerNode)
        }
    }

    func withinLimits() throws -> CELValue {
        if case .bool = self { return self }
        let footprint: Footprint = footprint
        guard footprint.nodes <= Footprint.nodesMax, footprint.depth <= Parser.depthMax else {
            throw Footprint.exceeded
        }
        return self
    }
}

/// The size of a value with shared parts counted each time. Sharing lets a cheap expression build
/// a value that takes exponential time to compare or print, so results are limited by this.
struct Footprint: Sendable {
    static let nodesMax: Int = 2 << 20
    static let bytesPerNode: Int = 8
    static let bytesMax: Int = nodesMax * bytesPerNode
    static let exceeded: CELError = CELError("the result is too large or too deeply nested")

    var nodes: Int = 1
    var depth: Int = 0

    mutating func include(_ member: CELValue) {
        let inner: Footprint = member.footprint
        nodes = nodes.saturatingAdd(inner.nodes)
        depth = max(depth, inner.depth + 1)
    }
}

/// A value of a library type.
public protocol OpaqueValue: Sendable {
    static var celType: CELType { get }
    var dynamicCELType: CELType { get }
    func isEqual(to other: any OpaqueValue) -> Bool
}

extension OpaqueValue {
    public var dynamicCELType: CELType { Self.celType }
}

extension OpaqueValue where Self: Equatable {
    public func isEqual(to other: any OpaqueValue) -> Bool { self == other as? Self }
}
