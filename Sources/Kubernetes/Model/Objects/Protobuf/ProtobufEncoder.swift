public import Basics
public import Documents

/// Transcodes JSON objects to Kubernetes protobuf by the schema tables.
public struct ProtobufEncoder {
    private let apiVersion: String
    private let kind: String
    private let message: SchemaMessage
    /// The field of a list's items.
    private var items: (number: Int, message: Int)?
    private var content: ProtobufWriter = ProtobufWriter()

    /// Encodes an object by its `apiVersion` and `kind`. nil if that kind has no protobuf form.
    public init?(_ json: JSON) {
        apiVersion = json["apiVersion"]?.stringValue ?? ""
        kind = json["kind"]?.stringValue ?? ""
        guard let found = Schema.message(apiVersion: apiVersion, kind: kind) else { return nil }
        message = found
        if let field = found.property("items"), case .message(let index) = field.type {
            items = (field.number, index)
        }
        content.fields(json, found)
    }

    /// The same for the compact text of an object, but much faster. Nil if the text must be parsed.
    public init?(text: Bytes, kind: ResourceKind) {
        var bytes: Bytes = []
        guard let index: Int = Schema.indexByName[kind.message],
            ProtobufTranscoder.append(text, message: index, to: &bytes)
        else { return nil }
        apiVersion = kind.apiVersion
        self.kind = kind.kind
        message = Schema.messages[index]
        content = ProtobufWriter(continuing: bytes)
    }

    /// Like `encode(item:)`. Nil if the text must be parsed.
    public func encode(itemText: Bytes) -> Bytes? {
        var out: Bytes = []
        guard let (number, index) = items,
            ProtobufTranscoder.append(itemText, message: index, number: number, to: &out)
        else { return nil }
        return out
    }

    /// The same, appended to `out`. Returns false, and adds nothing, in place of nil.
    public func append(itemText: Bytes, to out: inout Bytes, memo: inout TranscodingMemo) -> Bool {
        guard let items else { return false }
        return ProtobufTranscoder.append(
            itemText, message: items.message, number: items.number, to: &out, memo: memo.table)
    }

    /// A stencil for the items of this list that resemble one. Nil if the text is irregular.
    public func stencil(itemText: Bytes) -> ProtobufStencil? {
        items.flatMap { ProtobufStencil(itemText, message: $0.message, number: $0.number) }
    }

    /// One item of this list, to send inside `frame`.
    public func encode(item: JSON) -> Bytes {
        var writer = ProtobufWriter()
        if let field = message.property("items") { writer.value(field.number, item, field.type) }
        return writer.bytes
    }

    /// What precedes and follows the encoded items of this list.
    public func frame(itemBytes: Int) -> (start: Bytes, end: Bytes) {
        var start = ProtobufWriter(bytes: ProtobufEnvelope.magic)
        start.message(1) {
            $0.string(1, apiVersion)
            $0.string(2, kind)
        }
        start.beginElement(2, count: content.count + itemBytes)
        var end = ProtobufWriter()
        end.string(3, "")
        end.string(4, "")
        return (start.bytes + content.bytes, end.bytes)
    }

    /// The object in its envelope.
    public var bytes: Bytes {
        var writer = ProtobufWriter(bytes: ProtobufEnvelope.magic, reserving: content.count + 128)
        writer.message(1) {
            $0.string(1, apiVersion)
            $0.string(2, kind)
        }
        writer.data(2, content.bytes)
        writer.string(3, "")
        writer.string(4, "")
        return writer.bytes
    }

    /// Appends the object as a frame of a watch: a big-endian length and a `WatchEvent`.
    public func appendEvent(_ type: String, to out: inout Bytes) {
        var event = ProtobufWriter(reserving: content.count + 160)
        event.string(1, type)
        event.message(2) { $0.data(1, bytes) }
        for shift in [24, 16, 8, 0] {
            out.append(UInt8(truncatingIfNeeded: event.bytes.count >> shift))
        }
        out += event.bytes
    }
}

extension ProtobufWriter {
    fileprivate mutating func fields(_ json: JSON, _ schema: SchemaMessage) {
        if schema.isUnion, json.objectValue != nil, let allows = schema.property("allows") {
            integer(allows.number, 1)
        }
        for field in schema.isUnion ? [schema.alternative(for: json)] : schema.fields {
            let isWhole: Bool = field.isInline || schema.isStringList || schema.isUnion
            guard let member: JSON = isWhole ? json : json[field.name], !member.isNull else {
                continue
            }
            switch field.cardinality {
            case .single: value(field.number, member, field.type)
            case .repeated:
                for element in member.elements { value(field.number, element, field.type) }
            case .map:
                for entry in member.objectValue ?? JSONObject() {
                    message(field.number) {
                        $0.string(1, entry.key)
                        $0.value(2, entry.value, field.type)
                    }
                }
            }
        }
    }

    mutating func value(_ number: Int, _ json: JSON, _ type: SchemaType) {
        switch type {
        case .string: string(number, json.stringValue ?? "")
        case .int32, .int64: integer(number, json.intValue ?? 0)
        case .bool: integer(number, json.boolValue == true ? 1 : 0)
        case .double: double(number, json.doubleValue ?? 0)
        case .bytes:
            let decoded: Bytes? = try? Base64.decode(json.stringValue ?? "").get()
            data(number, decoded ?? Bytes())
        case .quantity: message(number) { $0.string(1, json.stringValue ?? json.description) }
        case .raw: message(number) { $0.data(1, json.bytes()) }
        case .message(let index): message(number) { $0.fields(json, Schema.messages[index]) }
        case .intOrString:
            message(number) {
                $0.integer(1, json.stringValue == nil ? 0 : 1)
                $0.integer(2, json.intValue ?? 0)
                $0.string(3, json.stringValue ?? "")
            }
        case .time, .microTime:
            guard let time = WallTime(rfc3339: json.stringValue ?? "") else {
                return string(number, "")
            }
            let fraction: Int64 = (time.microseconds % 1_000_000 + 1_000_000) % 1_000_000
            message(number) {
                $0.integer(1, (time.microseconds - fraction) / 1_000_000)
                $0.integer(2, type == .time ? 0 : fraction * 1000)
            }
        }
    }
}
