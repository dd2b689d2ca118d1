import Glibc

/// The schema's fields, arranged for finding them by the bytes of a key. Its memory is never
/// changed or freed, so readers need no reference counts.
@safe struct TranscodingPlan: Sendable {
    struct Field {
        /// Where its name starts in `names`.
        let name: Int32
        let number: Int32
        let cardinality: SchemaField.Cardinality
        let type: SchemaType
    }

    struct Message {
        /// Its part of `fields`, in the order of their numbers.
        let fields: Range<Int>
        /// A bit for each inline field.
        let inline: UInt64
    }

    static let shared: TranscodingPlan = TranscodingPlan()

    private nonisolated(unsafe) let names: UnsafePointer<UInt8>
    /// A hash table for each message, with four slots for each of its fields. A slot is 0, or a
    /// name's signature with the field's place in the lowest byte. Inline fields are left out.
    private nonisolated(unsafe) let signatures: UnsafePointer<UInt64>
    private nonisolated(unsafe) let fields: UnsafePointer<Field>
    /// Nil for a message whose JSON is not an object of its fields.
    private nonisolated(unsafe) let messages: UnsafePointer<Message?>

    private init() {
        var names: [UInt8] = []
        var signatures: [UInt64] = []
        var fields: [Field] = []
        var messages: [Message?] = []
        for message in Schema.messages {
            guard !message.isUnion, !message.isStringList, message.fields.count <= 64 else {
                messages.append(nil)
                continue
            }
            let first: Int = fields.count
            var inline: UInt64 = 0
            var table = [UInt64](repeating: 0, count: 4 * message.fields.count)
            for field in message.fields {
                if field.isInline { inline |= 1 << UInt64(fields.count - first) }
                let name: [UInt8] = Array(field.name.utf8)
                let signature: UInt64 = unsafe name.withUnsafeBufferPointer(Self.signature)
                var slot = (Int(signature >> 48) * table.count) >> 16
                while table[slot] != 0 { slot = (slot + 1) % table.count }
                if !field.isInline { table[slot] = signature | UInt64(fields.count - first) }
                fields.append(
                    Field(
                        name: Int32(names.count), number: Int32(field.number),
                        cardinality: field.cardinality, type: field.type))
                names += name
            }
            signatures += table
            messages.append(Message(fields: first..<fields.count, inline: inline))
        }
        unsafe self.names = Self.keep(names)
        unsafe self.signatures = Self.keep(signatures)
        unsafe self.fields = Self.keep(fields)
        unsafe self.messages = Self.keep(messages)
    }

    private static func keep<Element>(_ elements: [Element]) -> UnsafePointer<Element> {
        let memory = UnsafeMutablePointer<Element>.allocate(capacity: elements.count)
        unsafe memory.initialize(from: elements, count: elements.count)
        return unsafe UnsafePointer(memory)
    }

    /// A hash of the name in the upper half, above its length. The lowest byte is 0.
    @inline(__always) private static func signature(_ name: UnsafeBufferPointer<UInt8>) -> UInt64 {
        guard let first = unsafe name.first, let last = unsafe name.last else { return 0 }
        let length = UInt64(truncatingIfNeeded: min(name.count, 0xffff)) &<< 8
        let middle = unsafe UInt64(name[name.count / 2])
        let mixed = length | UInt64(first) | middle &<< 16 | UInt64(last) &<< 24
        return (mixed &* 0x9e37_79b1) &<< 32 | length
    }

    /// The argument is an index into `Schema.messages`.
    @inline(__always) func message(_ index: Int) -> Message? { unsafe messages[index] }

    @inline(__always) func field(_ place: Int, of message: Message) -> Field {
        unsafe fields[message.fields.lowerBound &+ place]
    }

    /// The place in the message of the field with this name.
    @inline(__always) func find(_ key: UnsafeBufferPointer<UInt8>, in message: Message) -> Int? {
        let wanted: UInt64 = unsafe Self.signature(key)
        let size: Int = 4 &* message.fields.count
        guard size > 0, let text = unsafe UnsafeRawPointer(key.baseAddress) else { return nil }
        let table = unsafe signatures + 4 &* message.fields.lowerBound
        var slot = (Int(wanted >> 48) &* size) >> 16
        while case let entry = unsafe table[slot], entry != 0 {
            slot = slot &+ 1 == size ? 0 : slot &+ 1
            guard entry & ~0xff == wanted else { continue }
            let place = Int(entry & 0xff)
            let name = unsafe names + Int(field(place, of: message).name)
            // Comparisons of a constant length need no call, and two cover most names.
            @inline(__always) func endsMatch(_ length: Int) -> Bool {
                let last: Int = key.count &- length
                return unsafe memcmp(text, name, length) == 0
                    && memcmp(text + last, name + last, length) == 0
            }
            let isSame: Bool =
                switch key.count {
                case 4..<8: endsMatch(4)
                case 8...16: endsMatch(8)
                default: unsafe memcmp(text, name, key.count) == 0
                }
            if isSame { return place }
        }
        return nil
    }
}
