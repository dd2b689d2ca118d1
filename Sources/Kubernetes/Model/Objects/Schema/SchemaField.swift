public import Documents

/// What a field holds. Messages whose JSON is not an object of their fields have own cases.
public enum SchemaType: Sendable, Hashable {
    case string
    case int32
    case int64
    case bool
    case double
    /// Base64 in JSON.
    case bytes
    /// `resource.Quantity`: a string such as `500m`, or a number.
    case quantity
    /// `meta/v1 Time`: RFC 3339 with whole seconds.
    case time
    /// `meta/v1 MicroTime`: RFC 3339 with microseconds.
    case microTime
    case intOrString
    /// `runtime.RawExtension` and `meta/v1 FieldsV1`: any JSON, which protobuf carries as text.
    case raw
    /// Index into `Schema.messages`.
    case message(Int)
}

/// One field of an API message.
public final class SchemaField: Sendable {
    public enum Cardinality: Sendable, Hashable {
        case single
        case repeated
        /// A map with string keys.
        case map
    }

    /// As in JSON.
    public let name: String
    /// Of protobuf.
    public let number: Int
    public let cardinality: Cardinality
    /// Of one element, where there are several.
    public let type: SchemaType
    /// JSON shows the message's fields in place of this one.
    public let isInline: Bool
    /// Absent and zero differ; otherwise a zero is left out of JSON.
    public let keepsZero: Bool
    /// JSON has the field even when it is zero.
    public let isAlwaysWritten: Bool
    public let isRequired: Bool
    /// Server-side apply treats the field's message as one value.
    public let isAtomicStruct: Bool
    /// `atomic`, `set` or `map` of a list, for server-side apply.
    public let listType: String?
    public let listKeys: [String]
    /// `atomic` or `granular`.
    public let mapType: String?
    /// Of strategic merge patch: any of `merge`, `replace`, `retainKeys`.
    public let patchStrategies: [String]
    public let mergeKey: String?
    /// JSON text.
    public let defaultValue: String?
    /// The field's key in a `fieldsV1` tree.
    public let managedKey: String
    /// Whether the items, entries or fields of its value can have different owners.
    public let isGranular: Bool
    /// The same for one element.
    public let hasGranularElements: Bool

    /// `SchemaParser` describes the flags.
    init(name: String, number: Int, cardinality: Cardinality, type: SchemaType, flags: [String]) {
        func flag(_ letter: Unicode.Scalar) -> String? {
            flags.first { $0.unicodeScalars.first == letter }.map { String($0.dropFirst()) }
        }
        func list(_ letter: Unicode.Scalar) -> [String] {
            flag(letter)?.split(separator: ",").map(String.init) ?? []
        }
        self.name = name
        self.number = number
        self.cardinality = cardinality
        self.type = type
        isInline = flag("n") != nil
        keepsZero = flag("p") != nil
        isAlwaysWritten = flag("a") != nil
        isRequired = flag("r") != nil
        isAtomicStruct = flag("A") != nil
        listType = flag("L")
        listKeys = list("K")
        mapType = flag("T")
        patchStrategies = list("P")
        mergeKey = flag("M")
        defaultValue = flag("D")
        managedKey = "f:" + name
        var isRecord: Bool = false
        if case .message = type { isRecord = flag("A") == nil || flag("T") == "granular" }
        hasGranularElements = isRecord
        switch cardinality {
        case .single: isGranular = isRecord
        case .map: isGranular = mapType != "atomic"
        case .repeated: isGranular = ["map", "set"].contains(listType)
        }
    }

    /// What Go clients send for the field when it is unset; nil if they omit it or send null.
    public var impliedValue: JSON? {
        guard cardinality == .single, !keepsZero else { return nil }
        switch type {
        case .message: return .object(JSONObject())
        case .quantity: return .string("0")
        case .intOrString: return .integer(0)
        case .string: return isAlwaysWritten ? .string("") : nil
        case .int32, .int64, .double: return isAlwaysWritten ? .integer(0) : nil
        case .bool: return isAlwaysWritten ? .bool(false) : nil
        case .bytes, .time, .microTime, .raw: return nil
        }
    }

    /// The message of the elements, if they are messages of fields.
    public var message: SchemaMessage? {
        if case .message(let index) = type { Schema.messages[index] } else { nil }
    }
}

/// One message of the API, such as `api.core.v1.Pod`.
public final class SchemaMessage: Sendable {
    /// Package and name; OpenAPI has `io.k8s.` in front.
    public let name: String
    /// As protobuf has them, ordered by number.
    public let fields: [SchemaField]
    /// As JSON has them: inline messages are replaced by their fields.
    public let properties: [SchemaField]
    /// JSON may have `kind` and `apiVersion` beside the properties.
    public let isKind: Bool
    /// JSON has an array of strings, which protobuf wraps in this message.
    public let isStringList: Bool
    /// JSON has the value of one field: `schema` if it is an object, otherwise the other one.
    public let isUnion: Bool
    /// The properties that have an `impliedValue`.
    let impliedProperties: [SchemaField]
    /// The properties in the order of their names.
    public let sortedProperties: [SchemaField]
    /// Scanning these is much cheaper than hashing a name.
    private let nameLengths: [UInt8]
    private let numbers: [UInt32]
    private let sortedNames: [String]

    /// `Pod` of `api.core.v1.Pod`.
    public var shortName: String {
        String(
            name.utf8.lastIndex(of: UInt8(ascii: ".")).map { name[name.index(after: $0)...] }
                ?? name[...])
    }

    /// `v1.Pod`, as errors of Go's decoder name types.
    var goName: String {
        name.split(separator: ".").suffix(2).joined(separator: ".")
    }

    init(name: String, isKind: Bool, fields: [SchemaField], properties: [SchemaField]) {
        self.name = name
        self.isKind = isKind
        self.fields = fields.sorted { $0.number < $1.number }
        self.properties = properties
        isStringList = name.hasSuffix(".ExtraValue")
        isUnion = name.hasPrefix(
            "apiextensions_apiserver.pkg.apis.apiextensions.v1.JSONSchemaPropsOr")
        impliedProperties = properties.filter { $0.impliedValue != nil }
        sortedProperties = properties.sorted { $0.name < $1.name }
        sortedNames = sortedProperties.map(\.name)
        nameLengths = sortedNames.map { UInt8($0.utf8.count) }
        numbers = self.fields.map { UInt32($0.number) }
    }

    /// The position of a property in `sortedProperties`.
    public func rank(of name: String) -> Int? {
        let length: Int = name.utf8.count
        for rank in nameLengths.indices where Int(nameLengths[rank]) == length {
            if sortedNames[rank].hasSameBytes(as: name) { return rank }
        }
        return nil
    }

    /// The field of this name in JSON.
    public func property(_ name: String) -> SchemaField? {
        rank(of: name).map { sortedProperties[$0] }
    }

    /// The field of a union that holds this value.
    func alternative(for json: JSON) -> SchemaField {
        fields[(fields[0].name == "schema") == (json.objectValue != nil) ? 0 : 1]
    }

    func field(number: UInt64) -> SchemaField? {
        numbers.firstIndex { UInt64($0) == number }.map { fields[$0] }
    }
}
