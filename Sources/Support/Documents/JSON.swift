/// A JSON value. Integers stay exact; objects keep the order of their keys but compare without it.
public enum JSON: Sendable, Hashable {
    case null
    case bool(Bool)
    case integer(Int64)
    /// Beyond `Int64`, for who parses with `hasUnsigned`; others get a `double`.
    case unsigned(UInt64)
    case double(Double)
    case string(String)
    case array([JSON])
    case object(JSONObject)

    public var isNull: Bool { if case .null = self { true } else { false } }

    public var stringValue: String? {
        if case .string(let value) = self { value } else { nil }
    }

    public var intValue: Int64? {
        switch self {
        case .integer(let value): value
        case .double(let value): Int64(exactly: value)
        default: nil
        }
    }

    public var doubleValue: Double? {
        switch self {
        case .integer(let value): Double(value)
        case .unsigned(let value): Double(value)
        case .double(let value): value
        default: nil
        }
    }

    public var boolValue: Bool? {
        if case .bool(let value) = self { value } else { nil }
    }

    public var arrayValue: [JSON]? {
        if case .array(let value) = self { value } else { nil }
    }

    public var objectValue: JSONObject? {
        if case .object(let value) = self { value } else { nil }
    }

    /// The elements of an array, or nothing.
    public var elements: [JSON] { arrayValue ?? [] }

    /// A member of an object. Assigning nil removes it; assigning to anything that is not an
    /// object makes it one first.
    public subscript(key: String) -> JSON? {
        get {
            if case .object(let object) = self { object[key] } else { nil }
        }
        set {
            // Moves the payload out, so that the change happens in place.
            var object: JSONObject
            if case .object(let current) = self {
                object = current
                self = .null
            } else {
                if newValue == nil { return }
                object = JSONObject()
            }
            object[key] = newValue
            self = .object(object)
        }
        _modify {
            var value: JSON? = lend(key)
            defer { self[key] = value }
            yield &value
        }
    }

    /// Returns a member and leaves null in its place, so that changing it copies nothing.
    private mutating func lend(_ key: String) -> JSON? {
        guard case .object(var object) = self else { return nil }
        self = .null
        defer { self = .object(object) }
        return object.lend(key)
    }

    /// An element of an array; nil outside of it.
    public subscript(index: Int) -> JSON? {
        get {
            guard case .array(let array) = self, array.indices.contains(index) else { return nil }
            return array[index]
        }
        set {
            guard case .array(var array) = self, array.indices.contains(index) else { return }
            self = .null
            if let newValue { array[index] = newValue } else { array.remove(at: index) }
            self = .array(array)
        }
    }

    /// The value behind a chain of keys.
    @_disfavoredOverload
    public func path(_ keys: String...) -> JSON? {
        var value = self
        for key in keys {
            guard let next = value[key] else { return nil }
            value = next
        }
        return value
    }

    // These spare the common calls an array of keys.
    public func path(_ first: String, _ second: String) -> JSON? { self[first]?[second] }

    public func path(_ first: String, _ second: String, _ third: String) -> JSON? {
        self[first]?[second]?[third]
    }

    /// Sets the value behind a chain of keys, making objects on the way; nil removes it.
    public mutating func set(_ value: JSON?, at keys: String...) {
        set(value, keys[...])
    }

    private mutating func set(_ value: JSON?, _ keys: ArraySlice<String>) {
        guard let key = keys.first else { return }
        if keys.count == 1 {
            self[key] = value
            return
        }
        if value == nil, self[key] == nil { return }
        var member = lend(key) ?? .object(JSONObject())
        member.set(value, keys.dropFirst())
        self[key] = member
    }

    /// Changes a member in place; the body sees `.null` where there is none, and leaving `.null`
    /// removes it.
    public mutating func update(_ key: String, _ body: (inout JSON) -> Void) {
        var member = lend(key) ?? .null
        body(&member)
        self[key] = member.isNull ? nil : member
    }

    /// Changes every element of an array member in place.
    public mutating func updateEach(_ key: String, _ body: (inout JSON) -> Void) {
        guard case .array(var array)? = self[key] else { return }
        self[key] = .null
        for index in array.indices { body(&array[index]) }
        self[key] = .array(array)
    }
}

extension JSON: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral,
    ExpressibleByBooleanLiteral, ExpressibleByFloatLiteral, ExpressibleByArrayLiteral,
    ExpressibleByDictionaryLiteral
{
    public init(stringLiteral value: String) { self = .string(value) }
    public init(integerLiteral value: Int64) { self = .integer(value) }
    public init(booleanLiteral value: Bool) { self = .bool(value) }
    public init(floatLiteral value: Double) { self = .double(value) }
    // No nil literal: in `json[key] = condition ? value : nil` it would store a null.
    public init(arrayLiteral elements: JSON...) { self = .array(elements) }
    public init(dictionaryLiteral elements: (String, JSON)...) {
        var members: [JSONObject.Member] = []
        if !elements.isEmpty { members.reserveCapacity(elements.count) }
        var object = JSONObject(uniqueMembers: consume members)
        for (key, value) in elements { object[key] = value }
        self = .object(object)
    }
}

extension JSON: CustomStringConvertible {
    public var description: String { String(decoding: bytes(), as: UTF8.self) }
}
