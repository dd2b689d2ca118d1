public import Basics

/// A message that `tools/generators/make-messages` made from a `.proto` file. Fields that the file
/// does not name are skipped.
public protocol WireMessage: ProtobufEncodable, ProtobufDecodable, Equatable, Sendable {
    init()
}

extension WireMessage {
    /// An empty message, changed by `fill`.
    public static func with(_ fill: (inout Self) -> Void) -> Self {
        var message = Self()
        fill(&message)
        return message
    }
}

extension ProtobufReader {
    /// Adds the current field to a map. An entry that leaves out its value has `fallback`.
    public mutating func entry<Element>(
        into map: inout [String: Element], or fallback: Element,
        _ read: (inout ProtobufReader) throws(DecodingFailure) -> Element
    ) throws(DecodingFailure) {
        var entry: ProtobufReader = try message("map entry")
        var (key, value): (String, Element) = ("", fallback)
        while let field: Int = try entry.next() {
            switch field {
            case 1: key = try entry.text()
            case 2: value = try read(&entry)
            default: try entry.skip()
            }
        }
        map[key] = value
    }
}

extension ProtobufWriter {
    /// Writes a map in the order of its keys. `value` writes field 2 of an entry.
    public mutating func write<Element>(
        _ field: Int, entries: [String: Element], _ value: (inout ProtobufWriter, Element) -> Void
    ) {
        for (key, element) in entries.sorted(by: { $0.key < $1.key }) {
            write(field) { entry in
                entry.write(1, key)
                value(&entry, element)
            }
        }
    }

    /// Writes a repeated number, zeros included.
    public mutating func write(_ field: Int, packed numbers: [Int64]) {
        var packed = ByteWriter()
        for number in numbers { packed.writeVarint(UInt64(bitPattern: number)) }
        write(field, packed.bytes)
    }
}
