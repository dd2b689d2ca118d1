import Documents
public import Objects

extension SchemaNode {
    /// Checks the schema that this root was made from: that it is structural, that its rules
    /// compile within their cost limits, and that its defaults are valid.
    public func checkDefinition(_ schema: ValidatedField, hasStatus: Bool) {
        let before: Int = schema.errorCount
        StructureChecker.checkRoot(schema, hasStatus: hasStatus)
        StructureChecker.check(schema, self, place: "at the root", isRoot: true)
        guard schema.errorCount == before else { return }
        var rules = RuleChecker()
        rules.checkRoot(schema, self)
    }
}

/// The conditions under which a schema determines the type of every field.
private enum StructureChecker {
    typealias Field = ValidatedField

    static let unsupported: Set<String> = [
        "id", "$schema", "$ref", "additionalItems", "patternProperties", "definitions",
        "dependencies",
    ]
    /// Keywords that describe structure, which `allOf`, `anyOf`, `oneOf` and `not` must not do.
    static let structural: Set<String> = [
        "type", "additionalProperties", "default", "title", "description", "nullable",
    ]
    static let intOrString: JSON = [["type": "integer"], ["type": "string"]]

    static func checkRoot(_ schema: Field, hasStatus: Bool) {
        if schema["type"].exists { require(schema["type"], "object", "at the root") }
        for key in ["additionalProperties", "nullable"] where schema[key].exists {
            schema[key].forbidden("must not be used at the root")
        }
        for key in ["allOf", "anyOf", "oneOf", "not", "default", "minProperties", "maxProperties"]
        where hasStatus && schema[key].exists {
            schema.holding(text: key).invalid(
                "is not allowed at the root of the schema if the status subresource is enabled")
        }
        let metadata: Field = schema["properties"][key: "metadata"]
        if !Set(metadata.keys).isSubset(of: ["type", "properties", "default"])
            || !Set(metadata["properties"].keys).isSubset(of: ["name", "generateName"])
        {
            metadata.forbidden("must not specify anything other than name and generateName")
        }
        let fixed: [Field] =
            ["apiVersion", "kind", "metadata"].map { schema["properties"][key: $0] }
            + ["name", "generateName"].map { metadata["properties"][key: $0] }
        for field in fixed where field["default"].exists {
            field["default"].forbidden("must not be set in top-level apiVersion, kind or metadata")
        }
    }

    static func check(_ schema: Field, _ node: SchemaNode, place: String, isRoot: Bool = false) {
        checkKeywords(schema, node)
        checkType(schema, node, place: place)
        checkMerging(schema, node)
        checkAlternatives(schema, node, within: isRoot ? schema : nil)
        for name in schema["properties"].keys {
            guard let child: SchemaNode = node.properties[name] else { continue }
            check(schema["properties"][key: name], child, place: "for specified object fields")
        }
        if let element: SchemaNode = node.element, schema.element.json.objectValue != nil {
            let noun: String = node.type == .array ? "array items" : "object fields"
            check(schema.element, element, place: "for specified " + noun)
        }
    }

    static func require(_ field: Field, _ value: String, _ condition: String) {
        if field.text == value { return }
        let detail: String = "must be \(value) \(condition)"
        if field.exists { field.invalid(detail) } else { field.required(detail) }
    }

    static func restrict(_ field: Field, to values: [String]) {
        if field.exists, !values.contains(field.text) {
            field.fail { .notSupported($0, field.text, values) }
        }
    }

    static func checkKeywords(_ schema: Field, _ node: SchemaNode) {
        for key in schema.keys where unsupported.contains(key) {
            schema[key].forbidden("\(key) is not supported")
        }
        if schema["uniqueItems"].isTrue {
            schema["uniqueItems"].forbidden("is not supported; use x-kubernetes-list-type: set")
        }
        if schema["items"].json.arrayValue != nil {
            schema["items"].forbidden("items must be a schema object and not an array")
        }
        let additional: Field = schema["additionalProperties"]
        if additional.exists, !additional.isTrue, !node.properties.isEmpty {
            additional.forbidden("additionalProperties and properties are mutually exclusive")
        }
        if case .failure(let error)? = node.constraints?.pattern?.compiled {
            schema["pattern"].invalid("must be a valid regular expression: \(error)")
        }
    }

    static func checkType(_ schema: Field, _ node: SchemaNode, place: String) {
        let keeps: Field = schema["x-kubernetes-preserve-unknown-fields"]
        let embedded: Field = schema["x-kubernetes-embedded-resource"]
        if node.type == nil {
            restrict(schema["type"], to: SchemaNode.ValueType.allCases.map { $0.rawValue })
        }
        if keeps.json == false { keeps.invalid("must be true or undefined") }
        if node.type == .array, !schema["items"].exists {
            schema["items"].required("must be specified")
        }
        if embedded.isTrue {
            let condition: String = "if x-kubernetes-embedded-resource is true"
            require(schema["type"], "object", condition)
            if node.element != nil { schema.element.forbidden("must not be used " + condition) }
            if node.properties.isEmpty, !keeps.isTrue {
                schema["properties"].required(
                    "must not be empty \(condition) without x-kubernetes-preserve-unknown-fields")
            }
        } else if !schema["type"].exists, !node.isIntOrString, !keeps.isTrue {
            schema["type"].required("must not be empty " + place)
        }
        for flag in [keeps, embedded] where node.isIntOrString && flag.isTrue {
            flag.invalid("must be false if x-kubernetes-int-or-string is true")
        }
        guard node.isResource else { return }
        for name in ["apiVersion", "kind", "metadata"] where node.properties[name] != nil {
            let type: Field = schema["properties"][key: name]["type"]
            require(type, name == "metadata" ? "object" : "string", "in a resource")
        }
    }

    static func checkMerging(_ schema: Field, _ node: SchemaNode) {
        let listType: Field = schema["x-kubernetes-list-type"]
        let keys: Field = schema["x-kubernetes-list-map-keys"]
        if schema["x-kubernetes-map-type"].exists {
            restrict(schema["x-kubernetes-map-type"], to: ["atomic", "granular"])
            require(schema["type"], "object", "if x-kubernetes-map-type is specified")
        }
        if listType.exists {
            restrict(listType, to: ["atomic", "set", "map"])
            require(schema["type"], "array", "if x-kubernetes-list-type is specified")
        }
        if !keys.isEmpty { require(listType, "map", "if x-kubernetes-list-map-keys is non-empty") }
        guard let names: [String] = node.listKeys, let item: SchemaNode = node.element else {
            return
        }
        let items: Field = schema["items"]
        if item.isNullable { items["nullable"].forbidden("items of a set or map cannot be null") }
        guard listType.text == "map" else {
            let rule: Field = items["x-kubernetes-\(item.type == .array ? "list" : "map")-type"]
            if rule.text != "atomic", rule.exists || item.type == .object {
                rule.invalid("must be atomic as item of a list with x-kubernetes-list-type=set")
            }
            return
        }
        if names.isEmpty { keys.required("must not be empty if x-kubernetes-list-type is map") }
        require(items["type"], "object", "if the array's x-kubernetes-list-type is map")
        guard item.type == .object else { return }
        if Set(names).count < names.count { keys.invalid("must not contain duplicate entries") }
        for name in names {
            let property: Field = items["properties"][key: name]
            guard let key: SchemaNode = item.properties[name] else {
                keys.invalid("entries must all be names of item properties")
                continue
            }
            if key.type == .array || key.type == .object {
                property["type"].invalid("a list's key must have a scalar type")
            }
            if key.isNullable { property["nullable"].forbidden("a list's key cannot be null") }
            if key.defaultValue == nil, item.constraints?.required.contains(name) != true {
                property["default"].required("a list's key must have a default or be required")
            }
        }
    }

    /// `outer` is the structural schema of the same value, which must exist. Kubernetes demands
    /// that only of the alternatives at the root.
    static func checkAlternatives(_ schema: Field, _ node: SchemaNode, within outer: Field?) {
        guard let limits: Constraints = node.constraints else { return }
        let lists: [(String, [SchemaNode])] = [
            ("allOf", limits.allOf), ("anyOf", limits.anyOf), ("oneOf", limits.oneOf),
        ]
        for (key, nodes) in lists where key != "anyOf" || schema[key].json != intOrString {
            for (field, inner) in zip(schema[key].items, nodes) {
                checkAlternative(field, inner, within: outer)
            }
        }
        if let inner = limits.not { checkAlternative(schema["not"], inner, within: outer) }
    }

    static func checkAlternative(_ schema: Field, _ node: SchemaNode, within outer: Field?) {
        checkKeywords(schema, node)
        if let outer, !outer.exists { return outer.required("because an alternative refers to it") }
        for key in schema.keys where structural.contains(key) || key.hasPrefix("x-kubernetes-") {
            schema[key].forbidden("must be empty to be structural")
        }
        checkAlternatives(schema, node, within: outer)
        if let element: SchemaNode = node.element, schema["items"].exists {
            checkAlternative(schema["items"], element, within: outer?["items"])
        }
        for (name, child) in node.properties.sorted(by: { $0.key < $1.key }) {
            let property: Field = schema["properties"][key: name]
            if name == "metadata" {
                property.forbidden("must not be specified in a nested context")
            }
            checkAlternative(property, child, within: outer?["properties"][key: name])
        }
    }
}

extension ValidatedField {
    /// The part of a schema that `SchemaNode.element` was made from.
    var element: ValidatedField {
        self[
            self["type"].text != "object" && self["items"].exists ? "items" : "additionalProperties"
        ]
    }
}
