import Documents

/// A map or object that an expression built, or a view of a JSON object.
public struct CELMap: Sendable {
    public typealias Entry = (key: CELValue, value: CELValue)

    /// Kept apart, because each read of a field makes and copies a view.
    private final class Built: Sendable {
        let typeName: String?
        let order: [CELValue]
        let values: [CELValue: CELValue]

        init(_ typeName: String?, _ order: [CELValue], _ values: [CELValue: CELValue]) {
            (self.typeName, self.order, self.values) = (typeName, order, values)
        }
    }

    /// The name in `Name{...}`; nil for maps.
    public var typeName: String? { built?.typeName }
    /// Whether reading a missing key gives an empty map instead of an error.
    public var defaultsToEmptyMap: Bool = false
    private var built: Built?
    private(set) var document: JSONObject?
    private var schema: (any CELSchema)?
    private(set) var footprint: Footprint = Footprint()

    public init(_ entries: [Entry], typeName: String? = nil) throws(CELError) {
        var values: [CELValue: CELValue] = [:]
        for (key, value) in entries {
            switch key {
            case .string, .int, .uint, .bool: break
            default: throw CELError("unsupported key type: \(key.typeName)")
            }
            guard values.updateValue(value, forKey: key) == nil else {
                throw CELError("repeated key: \(key.scalarText ?? "")")
            }
            footprint.include(key)
            footprint.include(value)
        }
        built = Built(typeName, entries.map { $0.key }, values)
    }

    init(_ object: JSONObject, schema: (any CELSchema)?) {
        document = object
        self.schema = schema
        footprint.nodes += object.count
    }

    public var count: Int { document?.count ?? built?.order.count ?? 0 }
    public var entries: [Entry] { keys.map { (key: $0, value: self[$0] ?? .null) } }

    var keys: [CELValue] { document?.members.map { CELValue.string($0.key) } ?? built?.order ?? [] }

    public subscript(key: CELValue) -> CELValue? {
        guard let document else { return built?.values[key] }
        guard case .string(let name) = key, let json: JSON = document[name] else { return nil }
        guard let schema, schema.celKind == .object else {
            return CELValue(json, schema: schema?.celElement)
        }
        // A null field counts as absent.
        return json.isNull ? nil : CELValue(json, schema: schema.celProperty(name))
    }

    func isEqual(to other: CELMap) -> Bool {
        guard count == other.count else { return false }
        if let document, schema === other.schema, document == other.document { return true }
        return keys.allSatisfy { self[$0] == other[$0] }
    }
}
