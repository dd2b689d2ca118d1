import Documents
import Objects

/// How a value divides into parts that can have different owners.
enum Shape {
    /// Owned and replaced as a whole.
    case atomic
    case record(SchemaMessage)
    case map(SchemaField)
    /// A keyed list or a set.
    case list(SchemaField)

    init(_ field: SchemaField?) {
        guard let field else {
            self = .atomic
            return
        }
        switch field.cardinality {
        case .single: self.init(elementOf: field)
        case .map: self = field.mapType == "atomic" ? .atomic : .map(field)
        case .repeated:
            self = field.listType == "map" || field.listType == "set" ? .list(field) : .atomic
        }
    }

    init(elementOf field: SchemaField) {
        let isAtomic: Bool = field.isAtomicStruct && field.mapType != "granular"
        if !isAtomic, let message = field.message, !message.isStringList {
            self = .record(message)
        } else {
            self = .atomic
        }
    }

    var isRecord: Bool { if case .record = self { true } else { false } }

    /// The shape of a member of a record or map.
    subscript(key: String) -> Shape {
        switch self {
        case .record(let message): Shape(message.property(key))
        case .map(let field): Shape(elementOf: field)
        case .atomic, .list: .atomic
        }
    }

    /// The value that an absent member stands for, if the API type cannot omit it.
    func implied(_ key: String) -> JSON? {
        guard case .record(let message) = self, let field = message.property(key) else {
            return nil
        }
        if field.isAlwaysWritten, field.cardinality == .repeated { return .array([]) }
        return field.impliedValue
    }
}

extension SchemaField {
    /// What identifies an item of this keyed list or set.
    func step(of item: JSON) -> PathStep {
        if listKeys.isEmpty { return .value(item) }
        var keys: [JSONObject.Member] = []
        for key in listKeys {
            var value: JSON? = item[key]
            if value?.isNull ?? true, let text = message?.property(key)?.defaultValue {
                value = try? JSON.parse(text)
            }
            if let value { keys.append(JSONObject.Member(key: key, value: value)) }
        }
        return .keys(keys)
    }

    /// The items by step. Updates may store several items with one key.
    func group(_ items: [JSON]) -> [ExactString: [JSON]] {
        Dictionary(grouping: items) { ExactString(step(of: $0).text) }
    }
}
