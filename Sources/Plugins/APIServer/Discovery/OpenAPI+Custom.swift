import Documents
import Objects

extension OpenAPI {
    static let objectMeta: String = "apimachinery.pkg.apis.meta.v1.ObjectMeta"
    static let listMeta: String = "apimachinery.pkg.apis.meta.v1.ListMeta"

    /// The definitions of a custom kind and of its list, as far as `named` has their names.
    func customSchemas(_ kind: ResourceKind, named: [String]) -> JSONObject {
        guard let document: JSON = kind.custom?.schemaDocument() else { return JSONObject() }
        // Version 2 describes a root that keeps unknown fields as just an object.
        let isOpen: Bool = document["x-kubernetes-preserve-unknown-fields"] == true
        var object: JSON = version == .v2 && isOpen ? [:] : published(document, isRoot: true)
        object["type"] = "object"
        let fields: [JSON] = kind.rules.selectableFields.map { ["fieldPath": .string($0.name)] }
        if !fields.isEmpty { object["x-kubernetes-selectable-fields"] = .array(fields) }
        let name = Discovery.KindName(kind)
        var list: JSON = ["type": "object", "required": ["items"]]
        list["properties"] = ["items": ["type": "array", "items": reference(name)]]
        addResourceFields(to: &list, metadata: Self.listMeta)
        var schemas = JSONObject()
        for (name, schema) in [(name, object), (Discovery.KindName(listOf: kind), list)]
        where named.contains(name.publicName) {
            var marked: JSON = schema
            marked["x-kubernetes-group-version-kind"] = [name.json]
            schemas[name.publicName] = marked
        }
        return schemas
    }

    private func addResourceFields(to schema: inout JSON, metadata: String) {
        for key in ["apiVersion", "kind", "metadata"] {
            var property: JSON = ["type": "string"]
            if key == "metadata" {
                property = version == .v2 ? reference(metadata) : ["allOf": [reference(metadata)]]
            }
            property["description"] = Descriptions.ofEveryKind(field: key).map { .string($0) }
            schema.set(property, at: "properties", key)
        }
    }

    private func published(_ declared: JSON, isRoot: Bool = false) -> JSON {
        guard declared.objectValue != nil else { return declared }
        var schema: JSON = declared
        if var properties: JSONObject = declared["properties"]?.objectValue {
            for member in properties.members { properties[member.key] = published(member.value) }
            schema["properties"] = .object(properties)
        }
        for key in ["items", "additionalProperties"] {
            if let inner: JSON = declared[key] { schema[key] = published(inner) }
        }
        if isRoot || declared["x-kubernetes-embedded-resource"] == true {
            addResourceFields(to: &schema, metadata: Self.objectMeta)
        }
        if version == .v2 {
            Self.loosen(&schema, declared)
        } else if declared["x-kubernetes-int-or-string"] == true, declared["anyOf"] == nil {
            schema["anyOf"] = [["type": "integer"], ["type": "string"]]
        }
        return schema
    }

    /// Drops what version 2 cannot express, so that clients never reject a valid object.
    private static func loosen(_ schema: inout JSON, _ declared: JSON) {
        for key in ["allOf", "anyOf", "oneOf", "not", "nullable", "default"] { schema[key] = nil }
        if declared["nullable"] == true || declared["x-kubernetes-preserve-unknown-fields"] == true
        {
            for key in ["type", "items", "properties"] { schema[key] = nil }
        }
        let required: [JSON] = (declared["required"]?.elements ?? []).filter { name in
            let member: JSON? = declared["properties"]?[name.stringValue ?? ""]
            return (member ?? declared["additionalProperties"])?["nullable"] != true
        }
        schema["required"] = required.isEmpty ? nil : .array(required)
    }
}
