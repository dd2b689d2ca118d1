import Basics
import Documents
import Kinds
import Objects

extension Representation {
    static let listEnd: Bytes = Bytes("]}\n".utf8)

    /// A watch has no YAML form; its JSON lines are also YAML.
    var watchContentType: String {
        media == .protobuf ? media.rawValue + ";stream=watch" : Media.json.rawValue
    }

    func encode(_ json: JSON) throws(APIError) -> Bytes {
        switch media {
        case .json: json.bytes() + [0x0a]
        case .yaml: YAML.bytes(json)
        case .protobuf: try Self.protobuf(json).bytes
        }
    }

    func body(_ item: StoredItem) throws(APIError) -> Bytes {
        guard media == .json else { return try encode(try document(item)) }
        var out = Bytes()
        out.reserveCapacity(item.stored.value.count + 64)
        try appendJSON(item, to: &out)
        out.append(0x0a)
        return out
    }

    /// A whole list, its metadata given.
    func list(_ kind: ResourceKind, _ items: [StoredItem], metadata: JSON) throws(APIError) -> Bytes
    {
        if form == .table {
            var objects: [JSON] = []
            for item in items { objects.append(try item.object().wireJSON) }
            return try encode(table(kind, objects, metadata: metadata))
        }
        var list: JSON = [
            "kind": .string(form == .full ? kind.listKind : "PartialObjectMetadataList"),
            "apiVersion": .string(form == .full ? kind.apiVersion : "meta.k8s.io/" + metaVersion),
            "metadata": metadata,
        ]
        switch media {
        case .json:
            var out = Bytes(list.bytes().dropLast())
            if form == .full {
                out.reserveCapacity(items.reduce(256) { $0 + $1.stored.value.count + 48 })
            }
            out += ",\"items\":[".utf8
            for (index, item) in items.enumerated() {
                if index > 0 { out.append(0x2c) }
                try appendJSON(item, to: &out)
            }
            out += Self.listEnd
            return out
        case .yaml:
            list["items"] = .array(try items.map { item throws(APIError) in try document(item) })
            return YAML.bytes(list)
        case .protobuf:
            var encoder = try Self.protobuf(list)
            for item in items { encoder.append(item: try document(item)) }
            return encoder.bytes
        }
    }

    func appendEvent(_ type: String, _ item: StoredItem, to out: inout Bytes, withHeaders: Bool)
        throws(APIError)
    {
        if media == .protobuf { return try appendEvent(type, json: try document(item), to: &out) }
        out += "{\"type\":\"\(type)\",\"object\":".utf8
        try appendJSON(item, to: &out, withHeaders: withHeaders)
        out += "}\n".utf8
    }

    func appendEvent(_ type: String, json: JSON, to out: inout Bytes) throws(APIError) {
        if media == .protobuf { return try Self.protobuf(json).appendEvent(type, to: &out) }
        let event: JSON = ["type": .string(type), "object": json]
        event.write(to: &out)
        out.append(0x0a)
    }

    private static func protobuf(_ json: JSON) throws(APIError) -> ProtobufEncoder {
        guard let encoder = ProtobufEncoder(json) else {
            throw .notAcceptable([Media.json.rawValue, Media.yaml.rawValue])
        }
        return encoder
    }

    /// Copies the stored bytes when they are what the client wants.
    func appendJSON(_ item: StoredItem, to out: inout Bytes, withHeaders: Bool = true)
        throws(APIError)
    {
        if form == .full, item.kind.storageKind == item.kind { return item.appendWire(to: &out) }
        try document(item, withHeaders: withHeaders).write(to: &out)
    }

    private func document(_ item: StoredItem, withHeaders: Bool = true) throws(APIError) -> JSON {
        let stored: JSON = try item.object().wireJSON
        switch form {
        case .full: return item.kind.fromStorage(stored)
        case .metadata: return metadataJSON(stored)
        case .table:
            let metadata: JSON = ["resourceVersion": .string(String(item.revision))]
            return table(item.kind, [stored], metadata: metadata, withHeaders: withHeaders)
        }
    }

    func metadataJSON(_ object: JSON) -> JSON {
        [
            "kind": "PartialObjectMetadata", "apiVersion": .string("meta.k8s.io/" + metaVersion),
            "metadata": object["metadata"] ?? [:],
        ]
    }

    func table(
        _ kind: ResourceKind, _ objects: [JSON], metadata: JSON, withHeaders: Bool = true
    ) -> JSON {
        let printer = kind.rules.table
        let now = WallTime.now()
        let rows = objects.map { object in
            var row: JSON = ["cells": .array(printer.cells(object, now: now))]
            switch includedObject {
            case .none: row["object"] = .null
            case .metadata: row["object"] = metadataJSON(object)
            case .object: row["object"] = kind.fromStorage(object)
            }
            return row
        }
        var table: JSON = [
            "kind": "Table", "apiVersion": .string("meta.k8s.io/" + metaVersion),
            "metadata": metadata,
        ]
        table["columnDefinitions"] =
            withHeaders ? .array(printer.columns.map(\.json)) : .null
        table["rows"] = .array(rows)
        return table
    }
}
