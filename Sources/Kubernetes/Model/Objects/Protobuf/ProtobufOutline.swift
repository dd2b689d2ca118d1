package import Basics
import Documents

/// The protobuf of a stored object, with gaps for the long base64 strings in its text. A list can
/// state its length from outlines, and decode each gap only while it sends it.
package struct ProtobufOutline: Sendable {
    package struct Gap: Sendable {
        /// Where in `bytes` the decoded text belongs.
        package let offset: Int
        /// The part of the stored value. It is whole groups of base64, without padding.
        package let text: Range<Int>
    }

    package let bytes: Bytes
    package let gaps: [Gap]
    /// The size of the stored value.
    package let valueBytes: Int

    /// Nil unless the message has a map of bytes, as a Secret has, with a long entry that is valid.
    /// `name` is the full name of the message, and `revision` is the resource version to show.
    package init?(_ stored: StoredValue, revision: Int64, as name: String) {
        guard revision > 0, !stored.isSealed,
            let map: SchemaField = Self.mapOfBytes(name),
            let runs = Base64Runs(in: stored, member: map.name),
            let message: Bytes = ProtobufEncoder.transcode(
                runs.remainingText(of: stored, revision: revision), as: name)
        else { return nil }
        var reader = ProtobufReader(message, in: message.indices)
        var writer = ByteWriter(reserving: message.count + 8 * runs.entries.count)
        var entries: ArraySlice<Range<Int>> = runs.entries[...]
        var gaps: [Gap] = []
        while !reader.isAtEnd {
            switch try? reader.field() {
            case (let number, .varint(let value))?:
                writer.writeVarint(number << 3)
                writer.writeVarint(value)
            case (let number, .bytes(let content))?:
                guard number == map.number, let run: Range<Int> = entries.popFirst(), !run.isEmpty
                else {
                    writer.beginField(number, count: content.count)
                    writer.write(message[content])
                    continue
                }
                guard let gap: Gap = writer.entry(number, message, content, after: run) else {
                    return nil
                }
                gaps.append(gap)
            default: return nil
            }
        }
        guard entries.isEmpty else { return nil }
        (bytes, self.gaps, valueBytes) = (writer.bytes, gaps, stored.value.count)
    }

    /// Whether a message with this full name can have an outline.
    package static func suits(_ name: String) -> Bool { mapOfBytes(name) != nil }

    private static func mapOfBytes(_ name: String) -> SchemaField? {
        Schema.message(name)?.fields.first { $0.cardinality == .map && $0.type == .bytes }
    }
}

extension ByteWriter {
    fileprivate mutating func beginField(_ number: UInt64, count: Int) {
        writeVarint(number << 3 | 2)
        writeVarint(UInt64(count))
    }

    /// Writes the map entry in `content` again, with a gap for the run at the start of its value.
    fileprivate mutating func entry(
        _ number: UInt64, _ message: Bytes, _ content: Range<Int>, after run: Range<Int>
    ) -> ProtobufOutline.Gap? {
        var reader = ProtobufReader(message, in: content)
        // A run leaves a group behind, so an empty rest means that the string is not base64.
        guard case (1, .bytes(let key))? = try? reader.field(),
            case (2, .bytes(let rest))? = try? reader.field(), !rest.isEmpty
        else { return nil }
        let size: Int = run.count / 4 * 3 + rest.count
        let (keyBytes, valueBytes): (Int, Int) = (
            ProtobufWriter.elementBytes(key.count), ProtobufWriter.elementBytes(size)
        )
        beginField(number, count: keyBytes + valueBytes)
        beginField(1, count: key.count)
        write(message[key])
        beginField(2, count: size)
        let gap = ProtobufOutline.Gap(offset: count, text: run)
        write(message[rest])
        return gap
    }
}
