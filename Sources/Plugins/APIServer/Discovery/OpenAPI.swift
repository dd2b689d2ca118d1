import Basics
package import Documents
package import Objects

/// OpenAPI documents made from the schema tables: what `kubectl explain`, `apply` and Helm need to
/// know of the kinds. Version 3 has a document for each group and version, version 2 one for all.
package struct OpenAPI {
    package enum Version: Sendable { case v2, v3 }

    let version: Version
    let kinds: [ResourceKind]
    private var kindsByMessage: [String: Discovery.KindName] = [:]

    package init(_ version: Version, kinds: [ResourceKind]) {
        self.version = version
        self.kinds = kinds.filter { $0.custom != nil || Schema.message($0.message) != nil }
        for kind in self.kinds {
            let parts: [Subresource] = kind.subresources.filter { !$0.isConnection }
            var names: [Discovery.KindName] = (parts + [.none]).map {
                Discovery.responseKind(kind, $0)
            }
            names.append(Discovery.KindName(listOf: kind))
            for name in names where !name.isCustom { kindsByMessage[name.message] = name }
        }
        for name in ["DeleteOptions", "Status"] {
            kindsByMessage["apimachinery.pkg.apis.meta.v1." + name] = .init("", "v1", name)
        }
    }

    private static let atomicMessages: Set<String> = Set(
        Schema.messages.flatMap(\.properties).compactMap {
            $0.isAtomicStruct ? $0.message?.name : nil
        })
    private static let leaves: [(type: SchemaType, name: String, schema: JSON)] = [
        (
            .quantity, "apimachinery.pkg.api.resource.Quantity",
            ["oneOf": [["type": "string"], ["type": "number"]]]
        ),
        (.time, "apimachinery.pkg.apis.meta.v1.Time", ["type": "string", "format": "date-time"]),
        (
            .microTime, "apimachinery.pkg.apis.meta.v1.MicroTime",
            ["type": "string", "format": "date-time"]
        ),
        (
            .intOrString, "apimachinery.pkg.util.intstr.IntOrString",
            ["format": "int-or-string", "oneOf": [["type": "integer"], ["type": "string"]]]
        ),
        (.raw, "apimachinery.pkg.runtime.RawExtension", ["type": "object"]),
    ]

    /// The members before the paths.
    var head: JSON {
        let info: JSON = ["title": "Kubernetes", "version": .string(MartletVersion.gitVersion)]
        return version == .v2
            ? ["swagger": "2.0", "info": info] : ["openapi": "3.0.0", "info": info]
    }

    /// All of it as one tree. `OpenAPIPieces` makes the same, one kind at a time.
    package var document: JSON {
        var schemas: JSONObject = builtInSchemas
        for (kind, names) in customNames {
            for member in customSchemas(kind, named: names) { schemas[member.key] = member.value }
        }
        var json: JSON = head
        json["paths"] = paths(of: kinds)
        switch version {
        case .v2: json["definitions"] = .object(schemas)
        case .v3: json["components"] = ["schemas": .object(schemas)]
        }
        return json
    }

    // MARK: - Schemas

    /// All that `builtInSchemas` depends on, apart from the version.
    var builtInRoots: [String] { kindsByMessage.keys.sorted() }

    /// The custom kinds, each with those names of its definitions that no earlier one has.
    var customNames: [(kind: ResourceKind, names: [String])] {
        let builtIn: [String] = Array(reachable.messages) + Self.leaves.map { $0.name }
        var taken: Set<String> = Set(builtIn.map(Self.publicName))
        return kinds.filter { $0.custom != nil }
            .sorted { ($0.apiVersion, $0.kind) < ($1.apiVersion, $1.kind) }
            .map { kind in
                let names: [Discovery.KindName] = [.init(kind), .init(listOf: kind)]
                return (kind, names.map(\.publicName).filter { taken.insert($0).inserted })
            }
    }

    private var reachable: (messages: Set<String>, types: Set<SchemaType>) {
        var found: Set<String> = []
        var waiting = (kindsByMessage.keys + [Self.objectMeta]).compactMap { Schema.message($0) }
        var used: Set<SchemaType> = []
        while let message = waiting.popLast() {
            guard found.insert(message.name).inserted else { continue }
            for field in message.properties {
                if let next = field.message {
                    waiting.append(next)
                } else {
                    used.insert(field.type)
                }
            }
        }
        return (found, used)
    }

    var builtInSchemas: JSONObject {
        let (found, used) = reachable
        var named: [(name: String, schema: JSON)] = []
        for name in found {
            if let message = Schema.message(name) { named.append((name, schema(of: message))) }
        }
        for leaf in Self.leaves where used.contains(leaf.type) {
            var schema: JSON = leaf.schema
            if version == .v2, schema["oneOf"] != nil {
                schema["oneOf"] = nil
                schema["type"] = "string"
            }
            named.append((leaf.name, schema))
        }
        var object = JSONObject()
        for (name, schema) in named.sorted(by: { $0.name < $1.name }) {
            object.append(Self.publicName(name), schema)
        }
        return object
    }

    static func publicName(_ message: String) -> String {
        "io.k8s."
            + String(
                decoding: message.utf8.map { $0 == UInt8(ascii: "_") ? UInt8(ascii: "-") : $0 },
                as: UTF8.self)
    }

    func reference(_ message: String) -> JSON { reference(named: Self.publicName(message)) }
    func reference(_ kind: Discovery.KindName) -> JSON { reference(named: kind.publicName) }

    private func reference(named name: String) -> JSON {
        ["$ref": .string((version == .v2 ? "#/definitions/" : "#/components/schemas/") + name)]
    }

    private func schema(of message: SchemaMessage) -> JSON {
        if message.isUnion { return [:] }
        if message.isStringList { return ["type": "array", "items": ["type": "string"]] }
        var properties = JSONObject()
        if message.isKind {
            properties["apiVersion"] = ["type": "string"]
            properties["kind"] = ["type": "string"]
        }
        for field in message.properties {
            var json: JSON = property(field)
            if let values: JSON = AllowedValues.of(field, in: message) {
                json[path: field.cardinality == .repeated ? ["items", "enum"] : ["enum"]] = values
            }
            properties[field.name] = json
        }
        for key in properties.keys {
            let common: String? = message.isKind ? Descriptions.ofEveryKind(field: key) : nil
            if let text = Descriptions.of(message, field: key) ?? common {
                properties[key]?["description"] = .string(text)
            }
        }
        var json: JSON = ["type": "object"]
        if version == .v2 || !properties.isEmpty { json["properties"] = .object(properties) }
        json["description"] = Descriptions.of(message).map(JSON.string)
        if Self.atomicMessages.contains(message.name) { json["x-kubernetes-map-type"] = "atomic" }
        let required = message.properties.filter(\.isRequired).map { JSON.string($0.name) }
        if !required.isEmpty { json["required"] = .array(required) }
        if let kind = kindsByMessage[message.name] {
            json["x-kubernetes-group-version-kind"] = [kind.json]
        }
        return json
    }

    private func property(_ field: SchemaField) -> JSON {
        var json: JSON
        switch field.cardinality {
        case .single:
            json = element(field, isMember: version == .v3)
        case .repeated:
            json = ["type": "array", "items": element(field, isMember: false)]
            if let type = field.listType { json["x-kubernetes-list-type"] = .string(type) }
            if !field.listKeys.isEmpty {
                json["x-kubernetes-list-map-keys"] = .array(field.listKeys.map(JSON.string))
            }
        case .map:
            json = ["type": "object", "additionalProperties": element(field, isMember: false)]
        }
        if let type = field.mapType { json["x-kubernetes-map-type"] = .string(type) }
        if let key = field.mergeKey { json["x-kubernetes-patch-merge-key"] = .string(key) }
        if !field.patchStrategies.isEmpty {
            json["x-kubernetes-patch-strategy"] = .string(
                field.patchStrategies.joined(separator: ","))
        }
        if version == .v3, let text = field.defaultValue, let value = try? JSON.parse(text) {
            json["default"] = value
        }
        return json
    }

    private func element(_ field: SchemaField, isMember: Bool) -> JSON {
        switch field.type {
        // These keywords of a schema take any JSON, while other raw fields take objects.
        case .raw where ["default", "enum", "example"].contains(field.name): return [:]
        case .string: return ["type": "string"]
        case .int32: return ["type": "integer", "format": "int32"]
        case .int64: return ["type": "integer", "format": "int64"]
        case .bool: return ["type": "boolean"]
        case .double: return ["type": "number", "format": "double"]
        case .bytes: return ["type": "string", "format": "byte"]
        case .message:
            let reference = reference(field.message?.name ?? "")
            return isMember ? ["allOf": [reference]] : reference
        case .quantity, .time, .microTime, .intOrString, .raw:
            let name = Self.leaves.first { $0.type == field.type }?.name ?? ""
            return isMember ? ["allOf": [reference(name)]] : reference(name)
        }
    }
}
