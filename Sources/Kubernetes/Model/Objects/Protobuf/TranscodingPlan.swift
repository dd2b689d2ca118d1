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
    /// For each field, the length and the first bytes of its name; 0 for an inline one.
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
            for field in message.fields {
                if field.isInline { inline |= 1 << UInt64(fields.count - first) }
                let name: [UInt8] = Array(field.name.utf8)
                let signature: UInt64 = unsafe name.withUnsafeBufferPointer(Self.signature)
                signatures.append(field.isInline ? 0 : signature)
                fields.append(
                    Field(
                        name: Int32(names.count), number: Int32(field.number),
                        cardinality: field.cardinality, type: field.type))
                names += name
            }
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

    @inline(__always) private static func signature(_ name: UnsafeBufferPointer<UInt8>) -> UInt64 {
        var signature = UInt64(truncatingIfNeeded: name.count &+ 1) &<< 32
        for index in 0..<min(4, name.count) {
            signature |= unsafe UInt64(name[index]) &<< UInt64(truncatingIfNeeded: 8 &* index)
        }
        return signature
    }

    /// The argument is an index into `Schema.messages`.
    @inline(__always) func message(_ index: Int) -> Message? { unsafe messages[index] }

    @inline(__always) func field(_ place: Int, of message: Message) -> Field {
        unsafe fields[message.fields.lowerBound &+ place]
    }

    /// The place in the message of the field with this name.
    @inline(__always) func find(_ key: UnsafeBufferPointer<UInt8>, in message: Message) -> Int? {
        let wanted: UInt64 = unsafe Self.signature(key)
        for index in message.fields where unsafe signatures[index] == wanted {
            let name: UnsafePointer<UInt8> = unsafe names + Int(fields[index].name)
            if unsafe key.count <= 4
                || key.baseAddress.map({ unsafe memcmp($0, name, key.count) }) == 0
            {
                return index &- message.fields.lowerBound
            }
        }
        return nil
    }
}
