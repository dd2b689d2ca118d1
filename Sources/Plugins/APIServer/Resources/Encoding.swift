import Basics
import Documents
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

    /// A response with a computed object.
    func body(_ item: StoredItem) throws(APIError) -> Bytes {
        try Representer(item.kind, as: self, cache: nil, for: .get).body(ReadItem(item))
    }

    /// A whole list of computed objects. `ListRemainder` writes the same in parts.
    func list(_ kind: ResourceKind, _ items: [StoredItem], metadata: JSON) throws(APIError) -> Bytes
    {
        let representer = Representer(kind, as: self, cache: nil, for: .list)
        var elements: Bytes = []
        for item in items {
            let element: EncodedObject = try representer.element(ReadItem(item))
            separator(size: element.count, isFirst: elements.isEmpty).append(to: &elements)
            element.append(to: &elements)
        }
        return try listStart(kind, metadata: metadata, itemBytes: elements.count) + elements
            + listEnd(isEmpty: items.isEmpty)
    }

    /// A list without its `items`, or a table without its `rows`.
    func emptyList(_ kind: ResourceKind, metadata: JSON, withHeaders: Bool = true) -> JSON {
        var list: JSON = [
            "kind": .string(form == .full ? kind.listKind : "PartialObjectMetadataList"),
            "apiVersion": .string(form == .full ? kind.apiVersion : "meta.k8s.io/" + metaVersion),
            "metadata": metadata,
        ]
        guard form == .table else { return list }
        list["kind"] = "Table"
        list["columnDefinitions"] =
            withHeaders ? .array(kind.rules.table.columns.map(\.json)) : .null
        return list
    }

    /// What precedes the items of a list. Only protobuf needs their size.
    func listStart(_ kind: ResourceKind, metadata: JSON, itemBytes: Int) throws(APIError) -> Bytes {
        let list: JSON = emptyList(kind, metadata: metadata)
        let field: String = form == .table ? "rows" : "items"
        switch media {
        case .json: return Bytes(list.bytes().dropLast()) + ",\"\(field)\":[".utf8
        case .yaml: return YAML.bytes(list) + "\(field):".utf8
        case .protobuf: return try Self.protobuf(list).frame(itemBytes: itemBytes).start
        }
    }

    /// What precedes an item of this size.
    func separator(size: Int, isFirst: Bool) -> EncodedPart {
        switch media {
        case .json: return .word(UInt64(UInt8(ascii: ",")), count: isFirst ? 0 : 1)
        case .yaml: return .word(0x0a, count: isFirst ? 1 : 0)
        case .protobuf:
            // Every list has its items in field 2.
            var (word, count, rest): (UInt64, Int, UInt64) = (2 << 3 | 2, 1, UInt64(size))
            while rest >= 0x80 {
                word |= (rest & 0x7f | 0x80) << (8 * count)
                (count, rest) = (count + 1, rest >> 7)
            }
            return .word(word | rest << (8 * count), count: count + 1)
        }
    }

    func listEnd(isEmpty: Bool) -> Bytes {
        switch media {
        case .json: Bytes("]}\n".utf8)
        case .yaml: isEmpty ? Bytes(" []\n".utf8) : []
        case .protobuf: ProtobufEnvelope.end
        }
    }

    func appendEvent(_ type: String, json: JSON, to out: inout Bytes) throws(APIError) {
        if media == .protobuf { return try Self.protobuf(json).appendEvent(type, to: &out) }
        let event: JSON = ["type": .string(type), "object": json]
        event.write(to: &out)
        out.append(0x0a)
    }

    static func protobuf(_ json: JSON) throws(APIError) -> ProtobufEncoder {
        guard let encoder = ProtobufEncoder(json) else {
            throw .notAcceptable([Media.json.rawValue, Media.yaml.rawValue])
        }
        return encoder
    }

    func metadataJSON(_ object: JSON) -> JSON {
        [
            "kind": "PartialObjectMetadata", "apiVersion": .string("meta.k8s.io/" + metaVersion),
            "metadata": object["metadata"] ?? [:],
        ]
    }
}
