import Basics
import Documents

/// Turns stored JSON text into protobuf without building a document. Rare types and spellings are
/// parsed and left to `ProtobufWriter.value`.
struct ProtobufTranscoder {
    /// The schema's fields, arranged for finding them by the bytes of a key.
    private struct Layout {
        struct Field {
            let name: Range<Int>
            let number: Int
            let cardinality: SchemaField.Cardinality
            let type: SchemaType
        }

        var names: Bytes = []
        var fields: [Field] = []
        /// For each message, its part of `fields` and a bit for each inline one. Nil for a message
        /// whose JSON is not an object of its fields.
        var messages: [(fields: Range<Int>, inline: UInt64)?] = []

        init() {
            for message in Schema.messages {
                guard !message.isUnion, !message.isStringList, message.fields.count <= 64 else {
                    messages.append(nil)
                    continue
                }
                let first: Int = fields.count
                var inline: UInt64 = 0
                for field in message.fields {
                    if field.isInline { inline |= 1 << UInt64(fields.count - first) }
                    let start: Int = names.count
                    names += field.name.utf8
                    fields.append(
                        Field(
                            name: start..<names.count, number: field.number,
                            cardinality: field.cardinality, type: field.type))
                }
                messages.append((first..<fields.count, inline))
            }
        }
    }

    private static let shared: Layout = Layout()

    private let layout: Layout = Self.shared
    private let text: Bytes
    private let nodes: [JSONOutline.Node]
    private var writer: ProtobufWriter = ProtobufWriter()
    private var hasFailed: Bool = false

    /// Encodes an object as the message with an index, on its own or as the field with a number.
    /// Nil if the text is not as the JSON writer makes it.
    static func encode(_ text: Bytes, message: Int, number: Int? = nil) -> Bytes? {
        guard text.first == UInt8(ascii: "{"), let outline = JSONOutline(text.span) else {
            return nil
        }
        var run = ProtobufTranscoder(text: text, nodes: outline.nodes)
        run.writer = ProtobufWriter(reserving: text.count)
        if let number { run.value(number, 0, .message(message)) } else { run.fields(0, message) }
        return run.hasFailed ? nil : run.writer.bytes
    }

    private func find(_ key: Range<Int>, among fields: Range<Int>) -> Int? {
        for index in fields where layout.fields[index].name.count == key.count {
            let offset: Int = layout.fields[index].name.lowerBound - key.lowerBound
            if key.allSatisfy({ text[$0] == layout.names[$0 + offset] }) {
                return index - fields.lowerBound
            }
        }
        return nil
    }

    private mutating func fields(_ object: Int, _ message: Int) {
        guard let plan = layout.messages[message] else { return hasFailed = true }
        var present: UInt64 = plan.inline
        var values: InlineArray<64, Int> = InlineArray(repeating: object)
        var key: Int = object + 1
        while key < nodes[object].next {
            if nodes[key].hasEscapes { hasFailed = true }
            if let place: Int = find(nodes[key].content, among: plan.fields),
                plan.inline >> UInt64(place) & 1 == 0, nodes[key + 1].first != UInt8(ascii: "n")
            {
                present |= 1 << UInt64(place)
                values[place] = key + 1
            }
            key = nodes[key + 1].next
        }
        while present != 0 {
            let place: Int = present.trailingZeroBitCount
            present &= present - 1
            member(values[place], layout.fields[plan.fields.lowerBound + place])
        }
    }

    private mutating func member(_ index: Int, _ field: Layout.Field) {
        let node: JSONOutline.Node = nodes[index]
        var child: Int = index + 1
        switch field.cardinality {
        case .single: value(field.number, index, field.type)
        case .repeated:
            while node.first == UInt8(ascii: "["), child < node.next {
                value(field.number, child, field.type)
                child = nodes[child].next
            }
        case .map:
            while node.first == UInt8(ascii: "{"), child < node.next {
                let place: Int = writer.beginMessage(field.number)
                value(1, child, .string)
                value(2, child + 1, field.type)
                writer.endMessage(at: place)
                child = nodes[child + 1].next
            }
        }
    }

    private mutating func value(_ number: Int, _ index: Int, _ type: SchemaType) {
        let node: JSONOutline.Node = nodes[index]
        switch type {
        case .string where node.isPlainString: writer.data(number, text[node.content])
        case .bool: writer.integer(number, node.first == UInt8(ascii: "t") ? 1 : 0)
        case .quantity where node.isPlainString: wrap(number, node.content)
        case .raw: wrap(number, node.start..<node.end)
        case .message(let message)
        where node.first == UInt8(ascii: "{") && layout.messages[message] != nil:
            let place: Int = writer.beginMessage(number)
            fields(index, message)
            writer.endMessage(at: place)
        default:
            guard let json: JSON = try? JSON.parse(text[node.start..<node.end]) else {
                return hasFailed = true
            }
            writer.value(number, json, type)
        }
    }

    private mutating func wrap(_ number: Int, _ range: Range<Int>) {
        let place: Int = writer.beginMessage(number)
        writer.data(1, text[range])
        writer.endMessage(at: place)
    }
}
