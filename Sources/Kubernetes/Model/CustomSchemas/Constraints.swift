import CEL
import Documents
import RE2

/// The keywords of a schema that restrict values. Most nodes have none.
final class Constraints: Sendable {
    struct Bound: Sendable {
        let value: JSON
        let isExclusive: Bool
    }

    private static let keywords: Set<String> = [
        "format", "pattern", "enum", "required", "minimum", "maximum", "multipleOf", "minLength",
        "maxLength", "minItems", "maxItems", "minProperties", "maxProperties", "allOf", "anyOf",
        "oneOf", "not", "additionalProperties",
    ]

    let formatName: String
    let format: StringFormat?
    let pattern: Pattern?
    let allowed: [JSON]
    /// The same values, if they are too many to search one by one.
    private let allowedSet: Set<JSON>?
    let required: [String]
    let minimum: Bound?
    let maximum: Bound?
    let multipleOf: JSON?
    let length: (min: Int64?, max: Int64?)
    let items: (min: Int64?, max: Int64?)
    let members: (min: Int64?, max: Int64?)
    let forbidsOtherMembers: Bool
    let allOf: [SchemaNode]
    let anyOf: [SchemaNode]
    let oneOf: [SchemaNode]
    let not: SchemaNode?

    init?(_ json: JSON, patterns: PatternPool) {
        guard json.objectValue?.keys.contains(where: Self.keywords.contains) == true else {
            return nil
        }
        func nodes(_ key: String) -> [SchemaNode] {
            json[key]?.elements.map { SchemaNode($0, patterns: patterns) } ?? []
        }
        func bound(_ key: String, _ flag: String) -> Bound? {
            json[key].map { Bound(value: $0, isExclusive: json[flag] == true) }
        }
        formatName = json["format"]?.stringValue ?? ""
        format = StringFormat(formatName)
        pattern = json["pattern"]?.stringValue.map { Pattern($0, patterns) }
        allowed = json["enum"]?.elements ?? []
        allowedSet = allowed.count > 16 ? Set(allowed) : nil
        required = json.strings("required")
        minimum = bound("minimum", "exclusiveMinimum")
        maximum = bound("maximum", "exclusiveMaximum")
        multipleOf = json["multipleOf"]
        length = (json["minLength"]?.intValue, json["maxLength"]?.intValue)
        items = (json["minItems"]?.intValue, json["maxItems"]?.intValue)
        members = (json["minProperties"]?.intValue, json["maxProperties"]?.intValue)
        forbidsOtherMembers = json["additionalProperties"] == false
        allOf = nodes("allOf")
        anyOf = nodes("anyOf")
        oneOf = nodes("oneOf")
        not = json["not"].map { SchemaNode($0, patterns: patterns) }
    }

    func allows(_ value: JSON) -> Bool {
        allowedSet?.contains(value) ?? (allowed.isEmpty || allowed.contains(value))
    }
}

struct Pattern: Sendable {
    typealias Compiled = Result<RegularExpression, any Error>

    let text: String
    private let pool: PatternPool
    private let cache: Lazy<Compiled> = Lazy()

    init(_ text: String, _ pool: PatternPool) {
        self.text = text
        self.pool = pool
    }

    var compiled: Compiled { cache.value { Result { try pool.compile(text) } } }

    func matches(_ value: String) -> Bool { (try? compiled.get())?.matches(value) ?? false }
}
