import Documents

/// A map or object that an expression built, or a view of a JSON object.
public struct CELMap: Sendable {
    public typealias Entry = (key: CELValue, value: CELValue)

    /// The name in `Name{...}`; nil for maps.
    public private(set) var typeName: String?
    /// Whether reading a missing key gives an empty map instead of an error.
    public var defaultsToEmptyMap: Bool = false
    private var order: [CELValue] = []
    private var values: [CELValue: CELValue] = [:]
    private(set) var document: JSONObject?
    private var schema: (any CELSchema)?
    private(set) var footprint: Footprint = Footprint()

    public init(_ entries: [Entry], typeName: String? = nil) throws(CELError) {
        self.typeName = typeName
        for (key, value) in entries {
            switch key {
            case .string, .int, .uint, .bool: break
            default: throw CELError("unsupported key type: \(key.typeName)")
            }
            guard values.updateValue(value, forKey: key) == nil else {
                throw CELError("repeated key: \(key.scalarText ?? "")")
            }
            order.append(key)
            footprint.include(key)
            footprint.include(value)
        }
    }

    init(_ object: JSONObject, schema: (any CELSchema)?) {
        document = object
        self.schema = schema
        footprint.nodes += object.count
    }

    public var count: Int { document?.count ?? order.count }
    public var entries: [Entry] { keys.map { (key: $0, value: self[$0] ?? .null) } }

    var keys: [CELValue] { document?.members.map { CELValue.string($0.key) } ?? order }

    public subscript(key: CELValue) -> CELValue? {
        guard let document else { return values[key] }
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
