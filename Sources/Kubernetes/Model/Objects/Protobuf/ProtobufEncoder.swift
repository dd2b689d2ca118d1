public import Basics
public import Documents

/// Transcodes JSON objects to Kubernetes protobuf by the schema tables.
public struct ProtobufEncoder {
    private let apiVersion: String
    private let kind: String
    /// The object without its envelope.
    public let message: Bytes

    /// Encodes an object by its `apiVersion` and `kind`. nil if that kind has no protobuf form.
    public init?(_ json: JSON) {
        apiVersion = json["apiVersion"]?.stringValue ?? ""
        kind = json["kind"]?.stringValue ?? ""
        guard let found = Schema.message(apiVersion: apiVersion, kind: kind) else { return nil }
        var writer = ProtobufWriter()
        writer.fields(json, found)
        message = writer.bytes
    }

    /// The same for the compact text of an object, but much faster. Nil if the text must be parsed.
    public init?(text: Bytes, kind: ResourceKind) {
        guard let bytes: Bytes = Self.transcode(text, as: kind.message) else { return nil }
        (apiVersion, self.kind, message) = (kind.apiVersion, kind.kind, bytes)
    }

    /// Compact text as the message with this full name. Nil if the text must be parsed.
    public static func transcode(_ text: Bytes, as name: String, memo: TranscodingMemo? = nil)
        -> Bytes?
    {
        guard let index: Int = Schema.indexByName[name] else { return nil }
        return withExtendedLifetime(memo) {
            ProtobufTranscoder.transcode(text, message: index, memo: memo?.table)
        }
    }

    /// What precedes and follows the encoded items of this list.
    public func frame(itemBytes: Int) -> (start: Bytes, end: Bytes) {
        let start: Bytes = ProtobufEnvelope.start(
            apiVersion: apiVersion, kind: kind, size: message.count + itemBytes)
        return (start + message, ProtobufEnvelope.end)
    }

    /// The object in its envelope.
    public var bytes: Bytes { ProtobufEnvelope.wrap(message, apiVersion: apiVersion, kind: kind) }

    /// Appends the object as a frame of a watch.
    public func appendEvent(_ type: String, to out: inout Bytes) {
        ProtobufEnvelope.appendEvent(type, message, apiVersion: apiVersion, kind: kind, to: &out)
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
