import Documents
import Objects

/// How a value divides into parts that can have different owners.
enum Shape {
    /// Owned and replaced as a whole.
    case atomic
    case record(SchemaMessage)
    case map(SchemaField)
    /// A keyed list or a set.
    case list(KeyedList)
    /// A value of a custom resource: it has parts if it is an object. Nil where it is undeclared.
    case custom((any StructuralSchema)?)

    init(custom schema: (any StructuralSchema)?) {
        switch schema?.mergeRule {
        case .atomic: self = .atomic
        case .items(let keys): self = .list(.custom(schema?.elementSchema, keys: keys))
        case .members, nil: self = .custom(schema)
        }
    }

    init(_ field: SchemaField?) {
        guard let field, field.isGranular else {
            self = .atomic
            return
        }
        switch field.cardinality {
        case .single: self.init(elementOf: field)
        case .map: self = .map(field)
        case .repeated: self = .list(.field(field))
        }
    }

    init(elementOf field: SchemaField) {
        if field.hasGranularElements, let message = field.message, !message.isStringList {
            self = .record(message)
        } else {
            self = .atomic
        }
    }

    /// Whether the part is a declared field, rather than an entry of a map or list.
    func declares(_ step: PathStep) -> Bool {
        switch (self, step) {
        case (.record, _): true
        case (.custom(let schema?), .field(let key)):
            schema.propertySchema(key) != nil || (schema.isResource && key == "metadata")
        default: false
        }
    }

    /// Custom resources are merged before their types are validated, and may be untyped. A value
    /// of another type has no parts.
    func fitted(to value: JSON?) -> Shape {
        switch (self, value) {
        case (_, nil), (.custom, .object?), (.list, .array?): self
        case (.custom, _), (.list(.custom), _): .atomic
        default: self
        }
    }

    /// The shape of a member of a record or map.
    subscript(key: String) -> Shape {
        switch self {
        case .record(let message): Shape(message.property(key))
        case .map(let field): Shape(elementOf: field)
        case .custom(let schema?) where schema.isResource && key == "metadata":
            Schema.objectMeta.map { Shape.record($0) } ?? .atomic
        case .custom(let schema):
            Shape(custom: schema?.propertySchema(key) ?? schema?.elementSchema)
        case .atomic, .list: .atomic
        }
    }

    /// The value that an absent member stands for, if the API type cannot omit it.
    func implied(_ key: String) -> JSON? {
        guard case .record(let message) = self, let field = message.property(key) else {
            return nil
        }
        return field.valueWhenAbsent
    }
}

extension SchemaField {
    var valueWhenAbsent: JSON? {
        isAlwaysWritten && cardinality == .repeated ? JSON.array([]) : impliedValue
    }
}

enum KeyedList {
    case field(SchemaField)
    case custom((any StructuralSchema)?, keys: [String])

    var element: Shape {
        switch self {
        case .field(let field): Shape(elementOf: field)
        case .custom(let item, _): Shape(custom: item)
        }
    }

    private var listKeys: [String] {
        switch self {
        case .field(let field): field.listKeys
        case .custom(_, let keys): keys
        }
    }

    private func defaultValue(_ key: String) -> JSON? {
        switch self {
        case .field(let field):
            field.message?.property(key)?.defaultValue.flatMap { try? JSON.parse($0) }
        case .custom(let item, _): item?.propertySchema(key)?.defaultValue
        }
    }

    /// What identifies an item of this keyed list or set.
    func step(of item: JSON) -> PathStep {
        if listKeys.isEmpty { return .value(item) }
        var keys: [JSONObject.Member] = []
        keys.reserveCapacity(listKeys.count)
        for key in listKeys {
            var value: JSON? = item[key]
            if value?.isNull ?? true { value = defaultValue(key) ?? value }
            if let value { keys.append(JSONObject.Member(key: key, value: value)) }
        }
        return .keys(keys)
    }

    /// A quick test that two items have the same step. It misses keys that are left to defaults.
    func haveSameKeys(_ one: JSON, _ other: JSON) -> Bool {
        !listKeys.isEmpty && listKeys.allSatisfy { one[$0] == other[$0] }
    }

    /// The items by step. Updates may store several items with one key.
    func group(_ items: [JSON]) -> [ExactString: [JSON]] {
        Dictionary(grouping: items) { ExactString(step(of: $0).text) }
    }
}
