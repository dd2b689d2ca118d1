public import Documents

/// A name that field selectors may use, and where its value is in the stored object.
public struct SelectableField: Sendable, Hashable, ExpressibleByStringLiteral {
    public let name: String
    /// Dotted paths. The first that has a value counts; in a list, any item may match.
    public let paths: [String]
    /// The text of an absent value, such as `false` or `0`.
    public let absent: String
    fileprivate let steps: [[String]]

    public init(_ name: String, paths: [String]? = nil, absent: String = "") {
        self.name = name
        self.paths = paths ?? [name]
        self.absent = absent
        steps = self.paths.map { $0.split(separator: ".").map(String.init) }
    }

    public init(stringLiteral name: String) { self.init(name, paths: nil) }

    func has(_ value: String, in object: JSON) -> Bool {
        for path in steps {
            let found: [String] = Self.texts(object, path[...])
            if !found.isEmpty { return found.contains(value) }
        }
        return value == absent
    }

    private static func texts(_ json: JSON?, _ path: ArraySlice<String>) -> [String] {
        if case .array(let items)? = json { return items.flatMap { texts($0, path) } }
        if let key: String = path.first { return texts(json?[key], path.dropFirst()) }
        switch json {
        case .string(let text)?: return text.isEmpty ? [] : [text]
        case .bool(let flag)?: return [String(flag)]
        case .integer(let number)?: return [String(number)]
        default: return []
        }
    }
}

extension FieldSelector {
    private static let metadataFields: [SelectableField] = ["metadata.name", "metadata.namespace"]

    /// Rejects fields that the kind cannot be selected on, and resolves aliases.
    public func checked(for kind: ResourceKind) throws(SelectorError) -> FieldSelector {
        try checked(against: kind.rules.selectableFields)
    }

    public func checked(against own: [SelectableField]) throws(SelectorError) -> FieldSelector {
        var checked: FieldSelector = self
        let fields: [SelectableField] = Self.metadataFields + own
        for (index, requirement) in requirements.enumerated() {
            guard let field = fields.first(where: { $0.name == requirement.field }) else {
                guard own.isEmpty else {
                    throw SelectorError("field label not supported: \(requirement.field)")
                }
                throw SelectorError(
                    "\"\(requirement.field)\" is not a known field selector: only "
                        + "\"metadata.name\", \"metadata.namespace\"")
            }
            checked.requirements[index].source = field
            if let target = fields.first(where: { [$0.name] == field.paths }) {
                checked.requirements[index].field = target.name
            }
        }
        return checked
    }

    /// What `matches(object:)` reads.
    package var excerpt: Excerpt {
        Excerpt(requirements.flatMap { ($0.source ?? SelectableField($0.field)).steps })
    }

    /// Precondition: `checked(for:)` let the selector through for the object's kind.
    public func matches(object: JSON) -> Bool {
        requirements.allSatisfy { requirement in
            let source: SelectableField = requirement.source ?? SelectableField(requirement.field)
            return source.has(requirement.value, in: object) == requirement.isEqual
        }
    }
}
