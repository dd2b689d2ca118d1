import Documents
import Objects

extension OpenAPI {
    /// The paths of every kind, with the parameters that clients look for before they use them.
    func paths(of kinds: [ResourceKind]) -> JSON {
        var paths = JSONObject()
        for kind in kinds {
            let base: String = "/\(kind.group.isEmpty ? "api" : "apis")/\(kind.apiVersion)/"
            let scope: String = kind.isNamespaced ? "namespaces/{namespace}/" : ""
            let collection: String = base + scope + kind.plural
            let ofCollection: Set<String> = ["list", "create", "deletecollection"]
            func add(_ path: String, _ verbs: [String], _ part: Subresource = .none) {
                paths[path] = item(path, kind, verbs, part)
            }
            if kind.isNamespaced, kind.verbs.contains("list") { add(base + kind.plural, ["list"]) }
            add(collection, kind.verbs.filter(ofCollection.contains))
            add(collection + "/{name}", kind.verbs.filter { !ofCollection.contains($0) })
            for part in kind.subresources where part != .log && !part.isConnection {
                add("\(collection)/{name}/\(part.rawValue)", Discovery.verbs(of: part), part)
            }
        }
        return .object(paths)
    }

    private static let writeParameters = ["dryRun", "fieldManager", "fieldValidation"]
    private static let listParameters = [
        "allowWatchBookmarks", "continue", "fieldSelector", "labelSelector", "limit",
        "resourceVersion", "resourceVersionMatch", "sendInitialEvents", "timeoutSeconds", "watch",
    ]
    private static let deleteParameters = [
        "dryRun", "gracePeriodSeconds", "orphanDependents", "propagationPolicy",
    ]
    private static let operations: [String: (method: String, action: String, query: [String])] = [
        "get": ("get", "get", []),
        "list": ("get", "list", listParameters),
        "create": ("post", "post", writeParameters),
        "update": ("put", "put", writeParameters),
        "patch": ("patch", "patch", writeParameters + ["force"]),
        "delete": ("delete", "delete", deleteParameters),
        "deletecollection": ("delete", "deletecollection", deleteParameters + listParameters),
    ]

    private func item(
        _ path: String, _ kind: ResourceKind, _ verbs: [String], _ part: Subresource
    ) -> JSON? {
        if verbs.isEmpty { return nil }
        let variables: [String] = path.split(separator: "/").filter { $0.hasPrefix("{") }
            .map { String($0.dropFirst().dropLast()) }
        let group: Substring = kind.group.isEmpty ? "core" : kind.group.prefix { $0 != "." }
        let scope: String = variables.contains("namespace") ? "Namespaced" : ""
        let words: [String] = [String(group), kind.version, scope, kind.kind, part.rawValue]
        let name: String = words.map { "\($0.prefix(1).uppercased())\($0.dropFirst())" }.joined()
        // Go clients drop empty lists and maps, so a document with any would not round-trip.
        var item: JSON = [:]
        if !variables.isEmpty {
            item["parameters"] = .array(variables.map { parameter($0, in: "path") })
        }
        for verb in verbs {
            guard let (method, action, query) = Self.operations[verb] else { continue }
            let body: Discovery.KindName = Discovery.responseKind(kind, part)
            let schema: JSON = reference(verb == "list" ? Discovery.KindName(listOf: kind) : body)
            var json: JSON = operation(body, schema, action, query)
            json["operationId"] = .string(action + name)
            item[method] = json
        }
        return item
    }

    private func operation(
        _ kind: Discovery.KindName, _ schema: JSON, _ action: String, _ query: [String]
    ) -> JSON {
        var response: JSON = ["description": "OK"]
        switch version {
        case .v2: response["schema"] = schema
        case .v3: response["content"] = ["application/json": ["schema": schema]]
        }
        var json: JSON = [
            "responses": ["200": response], "x-kubernetes-action": .string(action),
            "x-kubernetes-group-version-kind": kind.json,
        ]
        var parameters: [JSON] = query.map { parameter($0, in: "query") }
        if ["post", "put", "patch"].contains(action) {
            let types: [String] =
                action == "patch" ? PatchBody.mediaTypes(isCustom: kind.isCustom) : ["*/*"]
            let body: JSON = action == "patch" ? ["type": "object"] : schema
            switch version {
            case .v2:
                json["consumes"] = .array(types.map(JSON.string))
                parameters.append(["name": "body", "in": "body", "required": true, "schema": body])
            case .v3:
                json["requestBody"] = ["required": true]
                for type in types { json.set(body, at: "requestBody", "content", type, "schema") }
            }
        }
        if !parameters.isEmpty { json["parameters"] = .array(parameters) }
        return json
    }

    private func parameter(_ name: String, in place: String) -> JSON {
        let type: JSON
        switch name {
        case "allowWatchBookmarks", "force", "orphanDependents", "sendInitialEvents", "watch":
            type = "boolean"
        case "gracePeriodSeconds", "limit", "timeoutSeconds": type = "integer"
        default: type = "string"
        }
        var json: JSON = ["name": .string(name), "in": .string(place)]
        if place == "path" { json["required"] = true }
        if version == .v2 { json["type"] = type } else { json["schema"] = ["type": type] }
        return json
    }
}
