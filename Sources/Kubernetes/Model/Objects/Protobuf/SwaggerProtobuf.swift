public import Basics
public import Documents

/// An OpenAPI v2 document as the `openapi.v2.Document` message, the only form that client-go reads.
/// It covers the keywords that the API server generates.
public enum SwaggerProtobuf {
    /// The document's members before its paths.
    public static func head(_ document: JSON) -> Bytes {
        var writer = ProtobufWriter()
        writer.texts(document, ["swagger": 1])
        writer.message(2) { $0.texts(document["info"] ?? .null, ["title": 1, "version": 2]) }
        return writer.bytes
    }

    /// The two long members. Each is its `opening`, followed by any number of `entries`.
    public enum Section: Int, Sendable {
        case paths = 8
        case definitions = 9

        /// What stands before entries of this total size.
        public func opening(byteCount: Int) -> Bytes {
            var writer = ProtobufWriter()
            writer.beginElement(rawValue, count: byteCount)
            return writer.bytes
        }

        /// Encodes the members of a JSON object.
        public func entries(_ members: JSON) -> Bytes {
            var writer = ProtobufWriter()
            switch self {
            case .paths: writer.named(2, members) { $0.pathItem($1) }
            case .definitions: writer.named(1, members) { $0.schema($1) }
            }
            return writer.bytes
        }
    }
}

extension ProtobufWriter {
    /// Writes the members that are strings or lists of strings under their field numbers.
    fileprivate mutating func texts(_ json: JSON, _ numbers: KeyValuePairs<String, Int>) {
        for (key, number) in numbers {
            guard let value = json[key] else { continue }
            for text in value.arrayValue ?? [value] { string(number, text.stringValue ?? "") }
        }
    }

    /// Writes an object as repeated pairs of name and message.
    fileprivate mutating func named(
        _ number: Int, _ json: JSON?, prefix: String = "",
        _ body: (inout ProtobufWriter, JSON) -> Void
    ) {
        for member in json?.objectValue ?? JSONObject() where member.key.hasPrefix(prefix) {
            message(number) {
                $0.string(1, member.key)
                $0.message(2) { body(&$0, member.value) }
            }
        }
    }

    /// The values travel as YAML text, of which JSON is a subset.
    private mutating func extensions(_ number: Int, _ json: JSON) {
        named(number, json, prefix: "x-") { $0.data(2, $1.bytes()) }
    }

    fileprivate mutating func schema(_ json: JSON) {
        texts(json, ["$ref": 1, "format": 2, "description": 4, "required": 19])
        for (key, number) in [("additionalProperties", 21), ("items", 23)] {
            if let inner = json[key] { message(number) { $0.message(1) { $0.schema(inner) } } }
        }
        if json["type"] != nil { message(22) { $0.texts(json, ["type": 1]) } }
        if let all = json["properties"] { message(25) { $0.named(1, all) { $0.schema($1) } } }
        extensions(31, json)
    }

    fileprivate mutating func pathItem(_ json: JSON) {
        for (method, number) in [("get", 2), ("put", 3), ("post", 4), ("delete", 5), ("patch", 8)] {
            if let inner = json[method] { message(number) { $0.operation(inner) } }
        }
        parameters(9, json)
    }

    private mutating func operation(_ json: JSON) {
        texts(json, ["operationId": 5, "consumes": 7])
        parameters(8, json)
        message(9) {
            $0.named(1, json["responses"]) { writer, response in
                writer.message(1) {
                    $0.texts(response, ["description": 1])
                    $0.message(2) { $0.message(1) { $0.schema(response["schema"] ?? .null) } }
                }
            }
        }
        extensions(13, json)
    }

    private mutating func parameters(_ number: Int, _ owner: JSON) {
        for json in owner["parameters"]?.elements ?? [] {
            message(number) { $0.message(1) { $0.parameter(json) } }
        }
    }

    private mutating func parameter(_ json: JSON) {
        if let body = json["schema"] {
            return message(1) {
                $0.texts(json, ["name": 2, "in": 3])
                $0.integer(4, 1)
                $0.message(5) { $0.schema(body) }
            }
        }
        let isPath: Bool = json["in"] == "path"
        message(2) {
            $0.message(isPath ? 4 : 3) {
                if isPath { $0.integer(1, 1) }
                $0.texts(json, ["in": 2, "name": 4, "type": isPath ? 5 : 6])
            }
        }
    }
}
