public import Documents

extension CELValue {
    /// Takes constant time: members are converted when they are read.
    public init(_ json: JSON, schema: (any CELSchema)? = nil) {
        switch json {
        case .null: self = .null
        case .bool(let value): self = .bool(value)
        case .unsigned(let value): self = .uint(value)
        case .integer(let value):
            self = schema?.celKind == .double ? .double(Double(value)) : .int(value)
        case .double(let value):
            let whole: Int64? = schema?.celKind == .int ? Int64(exactly: value) : nil
            self = whole.map { .int($0) } ?? .double(value)
        case .string(let text): self = Self.parse(text, as: schema?.celKind) ?? .string(text)
        case .array(let items): self = .list(CELList(items, schema: schema))
        case .object(let object): self = .map(CELMap(object, schema: schema))
        }
    }

    private static func parse(_ text: String, as kind: CELSchemaKind?) -> CELValue? {
        switch kind {
        case .bytes: (try? Base64.decode(text).get()).map { .bytes($0) }
        case .duration: Time.schemaDuration(text).map { .duration($0) }
        case .date: Time.timestamp(text + "T00:00:00Z").map { .timestamp($0) }
        case .timestamp: Time.timestamp(text.uppercased()).map { .timestamp($0) }
        default: nil
        }
    }

    /// Fails for values that JSON cannot hold, such as a map with integer keys.
    public func json() throws(CELError) -> JSON {
        switch self {
        case .null: return .null
        case .bool(let value): return .bool(value)
        case .int(let value): return .integer(value)
        case .uint(let value): return Int64(exactly: value).map { .integer($0) } ?? .unsigned(value)
        case .double(let value) where value.isFinite: return .double(value)
        case .string, .duration, .timestamp: return .string(scalarText ?? "")
        case .bytes(let bytes): return .string(Base64.encode(bytes))
        case .optional(let wrapped?): return try wrapped.json()
        case .list(let list):
            if let document: [JSON] = list.document { return .array(document) }
            var items: [JSON] = []
            for item in list { items.append(try item.json()) }
            return .array(items)
        case .map(let map):
            if let document: JSONObject = map.document { return .object(document) }
            var object = JSONObject()
            for (key, value) in map.entries {
                guard case .string(let name) = key else {
                    throw CELError("a map with \(key.typeName) keys cannot be converted to JSON")
                }
                object[name] = try value.json()
            }
            return .object(object)
        default: throw CELError("this \(typeName) value cannot be converted to JSON")
        }
    }
}
