import Glibc

/// The protobuf of recently transcoded parts of objects. Neighbours in a list have most of their
/// parts in common, and comparing text is much cheaper than transcoding it.
@safe public final class TranscodingMemo {
    @safe struct Table {
        fileprivate struct Entry {
            var type: SchemaType = .string
            var textBytes: Int = 0
            var protobufBytes: Int = 0
        }

        fileprivate static var slots: Int { 127 }
        /// For the text and its protobuf together.
        fileprivate static var slotBytes: Int { 4000 }

        fileprivate let entries: UnsafeMutablePointer<Entry> = .allocate(capacity: slots)
        fileprivate let memory: UnsafeMutablePointer<UInt8> = .allocate(capacity: slots * slotBytes)

        /// The content of the field, if `text` begins with the object that `place` saw last.
        func find(_ place: Int, _ type: SchemaType, _ text: UnsafeBufferPointer<UInt8>)
            -> (textBytes: Int, protobuf: UnsafeBufferPointer<UInt8>)?
        {
            let entry: Entry = unsafe entries[place % Self.slots]
            let start = unsafe memory + place % Self.slots * Self.slotBytes
            guard entry.textBytes > 0, entry.type == type, entry.textBytes <= text.count,
                let base = text.baseAddress,
                unsafe memcmp(base, start, entry.textBytes) == 0
            else { return nil }
            return unsafe (
                entry.textBytes, .init(start: start + entry.textBytes, count: entry.protobufBytes)
            )
        }

        /// `text` is a whole JSON object.
        func keep(
            _ place: Int, _ type: SchemaType, _ text: UnsafeBufferPointer<UInt8>,
            protobuf: UnsafeBufferPointer<UInt8>
        ) {
            guard text.count + protobuf.count <= Self.slotBytes, let first = text.baseAddress,
                let second = protobuf.baseAddress
            else { return }
            let start = unsafe memory + place % Self.slots * Self.slotBytes
            unsafe start.update(from: first, count: text.count)
            unsafe (start + text.count).update(from: second, count: protobuf.count)
            unsafe entries[place % Self.slots] = Entry(
                type: type, textBytes: text.count, protobufBytes: protobuf.count)
        }
    }

    let table: Table = Table()

    public init() {
        unsafe table.entries.initialize(repeating: Table.Entry(), count: Table.slots)
    }

    deinit {
        unsafe table.entries.deallocate()
        unsafe table.memory.deallocate()
    }
}
