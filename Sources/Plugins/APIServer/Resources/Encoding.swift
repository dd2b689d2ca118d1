import Basics
import Documents
import Kinds
import Objects

extension Representation {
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
        if media == .protobuf { return try protobuf(item).bytes }
        guard media == .json else { return try encode(try document(item)) }
        var out = Bytes()
        out.reserveCapacity(item.stored.value.count + 64)
        try appendJSON(item, to: &out)
        out.append(0x0a)
        return out
    }

    /// A list without its `items`, or a table without its `rows`.
    func emptyList(_ kind: ResourceKind, metadata: JSON) -> JSON {
        if form == .table {
            var empty: JSON = table(kind, [], metadata: metadata)
            empty["rows"] = nil
            return empty
        }
        return [
            "kind": .string(form == .full ? kind.listKind : "PartialObjectMetadataList"),
            "apiVersion": .string(form == .full ? kind.apiVersion : "meta.k8s.io/" + metaVersion),
            "metadata": metadata,
        ]
    }

    func listElement(_ item: StoredItem) throws(APIError) -> JSON {
        if form == .table { return row(item.kind, try item.object().wireJSON) }
        var json: JSON = try document(item)
        if omitsType(of: item.kind) { for key in ["kind", "apiVersion"] { json[key] = nil } }
        return json
    }

    /// In the list of a built-in kind, only the list says what its items are.
    private func omitsType(of kind: ResourceKind) -> Bool { form == .full && kind.custom == nil }

    /// Appends items to a JSON list, by copying their stored bytes where that is possible.
    func appendElements(_ items: [StoredItem], to out: inout Bytes) throws(APIError) {
        guard let kind: ResourceKind = items.first?.kind else { return }
        let copies: Bool = form == .full && kind.storageKind == kind
        let type = Bytes(#"{"kind":"\#(kind.kind)","apiVersion":"\#(kind.apiVersion)","#.utf8)
        for (index, item) in items.enumerated() {
            if index > 0 { out.append(UInt8(ascii: ",")) }
            if copies, !omitsType(of: kind) {
                item.appendWire(to: &out)
            } else if copies, item.stored.body.starts(with: type) {
                let start: Int = out.count
                item.appendWire(to: &out)
                out.removeSubrange((start + 1)..<(start + type.count))
            } else {
                try listElement(item).write(to: &out)
            }
        }
    }

    /// A whole list, its metadata given. `ListRemainder` writes the same in parts.
    func list(_ kind: ResourceKind, _ items: [StoredItem], metadata: JSON) throws(APIError) -> Bytes
    {
        var list: JSON = emptyList(kind, metadata: metadata)
        list[form == .table ? "rows" : "items"] = .array(try items.map(listElement))
        return try encode(list)
    }

    func appendEvent(_ type: String, _ item: StoredItem, to out: inout Bytes, withHeaders: Bool)
        throws(APIError)
    {
        if media == .protobuf { return try protobuf(item).appendEvent(type, to: &out) }
        if out.isEmpty { out.reserveCapacity(item.stored.value.count + 96) }
        out += "{\"type\":\"".utf8
        out += type.utf8
        out += "\",\"object\":".utf8
        try appendJSON(item, to: &out, withHeaders: withHeaders)
        out += "}\n".utf8
    }

    func appendEvent(_ type: String, json: JSON, to out: inout Bytes) throws(APIError) {
        if media == .protobuf { return try Self.protobuf(json).appendEvent(type, to: &out) }
        let event: JSON = ["type": .string(type), "object": json]
        event.write(to: &out)
        out.append(0x0a)
    }

    /// The stored JSON, if it has the form that the client wants.
    func storedText(_ item: StoredItem) -> Bytes? {
        guard form == .full, item.kind.storageKind == item.kind, item.revision > 0,
            !item.stored.isSealed
        else { return nil }
        return item.stored.wireBytes(revision: item.revision)
    }

    private func protobuf(_ item: StoredItem) throws(APIError) -> ProtobufEncoder {
        if let text: Bytes = storedText(item),
            let encoder = ProtobufEncoder(text: text, kind: item.kind)
        {
            return encoder
        }
        return try Self.protobuf(try document(item))
    }

    static func protobuf(_ json: JSON) throws(APIError) -> ProtobufEncoder {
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

    func document(_ item: StoredItem, withHeaders: Bool = true) throws(APIError) -> JSON {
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

    private func row(_ kind: ResourceKind, _ object: JSON) -> JSON {
        var row: JSON = ["cells": .array(kind.rules.table.cells(object, now: .now()))]
        switch includedObject {
        case .none: row["object"] = .null
        case .metadata: row["object"] = metadataJSON(object)
        case .object: row["object"] = kind.fromStorage(object)
        }
        return row
    }

    func table(
        _ kind: ResourceKind, _ objects: [JSON], metadata: JSON, withHeaders: Bool = true
    ) -> JSON {
        let printer = kind.rules.table
        let rows: [JSON] = objects.map { row(kind, $0) }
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
