import Basics
import Documents

/// Turns stored JSON text into protobuf in one pass, without building a document. Rare types and
/// spellings are parsed and left to `ProtobufWriter.value`.
@safe struct ProtobufTranscoder {
    /// Where each field of a message was written.
    private typealias Extents = InlineArray<64, (start: UInt32, end: UInt32)>

    private let plan: TranscodingPlan = .shared
    private let memo: TranscodingMemo.Table?
    private var cursor: CompactJSONCursor
    private let out: UnsafeMutablePointer<UInt8>
    private let capacity: Int
    private var count: Int = 0
    private var depth: Int = 0

    /// Encodes an object as the message with an index. Nil if the text is not as the JSON writer
    /// makes it.
    static func transcode(_ text: Bytes, message: Int, memo: TranscodingMemo.Table?) -> Bytes? {
        guard text.first == UInt8(ascii: "{"), text.count < 1 << 28 else { return nil }
        // Protobuf is nearly always shorter. The rest is room for putting fields in order.
        let capacity: Int = 3 * text.count + 256
        let out = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
        defer { unsafe out.deallocate() }
        return unsafe text.withUnsafeBufferPointer { text in
            var run = unsafe ProtobufTranscoder(
                cursor: CompactJSONCursor(text), out: out, capacity: capacity, memo: memo)
            run.fields(message)
            guard run.cursor.isAtEnd, !run.cursor.hasFailed else { return nil }
            return unsafe Bytes(UnsafeBufferPointer(start: out, count: run.count))
        }
    }

    private init(
        cursor: CompactJSONCursor, out: UnsafeMutablePointer<UInt8>, capacity: Int,
        memo: TranscodingMemo.Table?
    ) {
        self.memo = memo
        self.cursor = cursor
        unsafe self.out = out
        self.capacity = capacity
    }

    // MARK: Reading

    /// Writes the members of an object, in the order of their numbers as Go does.
    private mutating func fields(_ index: Int) {
        guard let message = plan.message(index), depth < InputLimits.depthMax else {
            return cursor.fail()
        }
        depth &+= 1
        let (object, first): (Int, Int) = (cursor.position, count)
        var extents = Extents(repeating: (0, 0))
        var (present, isOrdered): (UInt64, Bool) = (0, true)
        @inline(__always) func note(_ place: Int, _ written: Range<Int>) {
            extents[place] = (UInt32(written.lowerBound), UInt32(written.upperBound))
            if present &>> UInt64(place) != 0 { isOrdered = false }
            present |= 1 &<< UInt64(place)
        }
        cursor.expect("{")
        if !cursor.skip("}") {
            repeat {
                guard let key = unsafe cursor.plainString() else { return cursor.fail() }
                cursor.expect(":")
                if cursor.next != UInt8(ascii: "n"), let place = unsafe plan.find(key, in: message)
                {
                    guard present &>> UInt64(place) & 1 == 0 else { return cursor.fail() }
                    let start: Int = count
                    member(plan.field(place, of: message))
                    note(place, start..<count)
                } else {
                    cursor.skipValue()
                }
            } while cursor.skip(",")
            cursor.expect("}")
        }
        var inline: UInt64 = message.inline
        while inline != 0, !cursor.hasFailed {
            let (place, start): (Int, Int) = (inline.trailingZeroBitCount, count)
            inline &= inline &- 1
            cursor.position = object
            member(plan.field(place, of: message))
            note(place, start..<count)
        }
        if !isOrdered { reorder(from: first, extents, present) }
        depth &-= 1
    }

    @inline(__always) private mutating func member(_ field: TranscodingPlan.Field) {
        let number = Int(field.number)
        switch field.cardinality {
        case .single: value(number, field.type, place: Int(field.name))
        case .repeated:
            guard cursor.skip("[") else { return cursor.skipValue() }
            if cursor.skip("]") { return }
            var place = Int(field.name)
            repeat {
                value(number, field.type, place: place)
                place &+= 1
            } while cursor.skip(",")
            cursor.expect("]")
        case .map:
            guard cursor.skip("{") else { return cursor.skipValue() }
            if cursor.skip("}") { return }
            repeat {
                let start: Int = begin(number)
                value(1, .string)
                cursor.expect(":")
                value(2, field.type)
                end(from: start)
            } while cursor.skip(",")
            cursor.expect("}")
        }
    }

    /// `place` tells apart the parts of an object, mostly.
    @inline(__always) private mutating func value(_ number: Int, _ type: SchemaType, place: Int) {
        guard cursor.next == UInt8(ascii: "{"), let memo else { return value(number, type) }
        if let known = unsafe memo.find(place, type, cursor.rest) {
            unsafe cursor.position += known.textBytes
            return unsafe put(number, known.protobuf)
        }
        let (start, first): (Int, Int) = (cursor.position, count)
        value(number, type)
        switch type {
        case .message where !cursor.hasFailed, .raw where !cursor.hasFailed:
            var content: Int = first &+ UInt64(number &<< 3).varintBytes
            while unsafe out[content] >= 0x80 { content &+= 1 }
            let written = unsafe UnsafeBufferPointer(
                start: out + content + 1, count: count - content - 1)
            unsafe memo.keep(place, type, cursor.text(from: start), protobuf: written)
        default: break
        }
    }

    private mutating func value(_ number: Int, _ type: SchemaType) {
        let start: Int = cursor.position
        switch type {
        case .string:
            if let text = unsafe cursor.plainString() { return unsafe put(number, text) }
            if putEscaped(number) { return }
        case .bytes:
            if let text = unsafe cursor.plainString(), unsafe put(number, base64: text) { return }
            cursor.position = start
        case .intOrString:
            if putIntOrString(number) { return }
        case .int32, .int64:
            if let integer: Int64 = cursor.naturalNumber() { return put(number, integer) }
        case .bool:
            put(number, cursor.next == UInt8(ascii: "t") ? 1 : 0)
            return cursor.skipValue()
        case .quantity:
            if let text = unsafe cursor.plainString() { return unsafe wrap(number, text) }
        case .raw:
            cursor.skipValue()
            return unsafe wrap(number, cursor.text(from: start))
        case .time:
            if let text = unsafe cursor.plainString(),
                let time = unsafe WallTime(rfc3339: text.span)
            {
                let content: Int = begin(number)
                put(1, time.seconds)
                put(2, 0)
                return end(from: content)
            }
            cursor.position = start
        case .message(let index):
            if cursor.next == UInt8(ascii: "{"), plan.message(index) != nil {
                let content: Int = begin(number)
                fields(index)
                return end(from: content)
            }
        default: break
        }
        parse(number, type)
    }

    @inline(never) private mutating func parse(_ number: Int, _ type: SchemaType) {
        let start: Int = cursor.position
        cursor.skipValue()
        guard let json: JSON = try? JSON.parse(unsafe Bytes(cursor.text(from: start))) else {
            return cursor.fail()
        }
        var writer = ProtobufWriter()
        writer.value(number, json, type)
        guard hasRoom(writer.count) else { return }
        unsafe (out + count).update(from: writer.bytes, count: writer.count)
        count += writer.count
    }

    // MARK: Writing

    /// Whether these bytes and two varints fit. If not, the run fails.
    @inline(__always) private mutating func hasRoom(_ bytes: Int) -> Bool {
        if bytes &+ 20 <= capacity &- count { return true }
        cursor.fail()
        return false
    }

    @inline(__always) private mutating func put(varint: UInt64) {
        var rest: UInt64 = varint
        while rest >= 0x80 {
            unsafe out[count] = UInt8(truncatingIfNeeded: rest) | 0x80
            count &+= 1
            rest &>>= 7
        }
        unsafe out[count] = UInt8(truncatingIfNeeded: rest)
        count &+= 1
    }

    @inline(__always) private mutating func put(_ number: Int, _ integer: Int64) {
        guard hasRoom(0) else { return }
        put(varint: UInt64(truncatingIfNeeded: number &<< 3))
        put(varint: UInt64(bitPattern: integer))
    }

    @inline(__always) private mutating func put(_ number: Int, _ text: UnsafeBufferPointer<UInt8>) {
        guard hasRoom(text.count), let base = text.baseAddress else { return }
        put(varint: UInt64(truncatingIfNeeded: number &<< 3 | 2))
        put(varint: UInt64(truncatingIfNeeded: text.count))
        unsafe (out + count).update(from: base, count: text.count)
        count &+= text.count
    }

    /// Returns false, and writes nothing, unless the text is base64 on one line.
    private mutating func put(_ number: Int, base64 text: UnsafeBufferPointer<UInt8>) -> Bool {
        guard text.count % 4 == 0, hasRoom(text.count) else { return false }
        let padding: Int = unsafe text.suffix(2).count { $0 == UInt8(ascii: "=") }
        let (first, size): (Int, Int) = (count, text.count / 4 * 3 - padding)
        put(varint: UInt64(truncatingIfNeeded: number &<< 3 | 2))
        put(varint: UInt64(size))
        let isValid: Bool = unsafe Base64.decode(text, into: out + count) == .success(size)
        count = isValid ? count + size : first
        return isValid
    }

    /// Returns false, and does nothing, unless a string comes next whose escapes are all common.
    private mutating func putEscaped(_ number: Int) -> Bool {
        let (start, first): (Int, Int) = (cursor.position, count)
        guard cursor.skip("\"") else { return false }
        let content: Int = begin(number)
        while case let run = unsafe cursor.plainText(), let base = run.baseAddress,
            hasRoom(run.count)
        {
            unsafe (out + count).update(from: base, count: run.count)
            count &+= run.count
            if cursor.skip("\"") {
                end(from: content)
                return true
            }
            guard let byte: UInt8 = cursor.commonEscape() else { break }
            unsafe out[count] = byte
            count &+= 1
        }
        if !cursor.hasFailed { (cursor.position, count) = (start, first) }
        return false
    }

    private mutating func putIntOrString(_ number: Int) -> Bool {
        let integer: Int64? = cursor.naturalNumber()
        guard integer != nil || cursor.next == UInt8(ascii: "\"") else { return false }
        let content: Int = begin(number)
        put(1, integer == nil ? 1 : 0)
        put(2, integer ?? 0)
        if integer == nil { value(3, .string) } else { end(from: begin(3)) }
        end(from: content)
        return true
    }

    private mutating func wrap(_ number: Int, _ text: UnsafeBufferPointer<UInt8>) {
        let content: Int = begin(number)
        unsafe put(1, text)
        end(from: content)
    }

    /// Starts a nested message, with one byte for its length. Returns where its content starts.
    @inline(__always) private mutating func begin(_ number: Int) -> Int {
        guard hasRoom(0) else { return count }
        put(varint: UInt64(truncatingIfNeeded: number &<< 3 | 2))
        count &+= 1
        return count
    }

    @inline(__always) private mutating func end(from start: Int) {
        guard !cursor.hasFailed, hasRoom(0) else { return }
        let length: Int = count &- start
        if length >= 0x80 {
            let extra: Int = UInt64(length).varintBytes - 1
            unsafe (out + start + extra).update(from: out + start, count: length)
        }
        count = start &- 1
        put(varint: UInt64(truncatingIfNeeded: length))
        count &+= length
    }

    private mutating func reorder(from first: Int, _ extents: borrowing Extents, _ present: UInt64)
    {
        guard !cursor.hasFailed, hasRoom(count - first) else { return }
        var (rest, place): (UInt64, Int) = (present, count)
        while rest != 0 {
            var (start, end): (UInt32, UInt32) = extents[rest.trailingZeroBitCount]
            rest &= rest &- 1
            // Neighbours move together.
            while rest != 0, extents[rest.trailingZeroBitCount].start == end {
                end = extents[rest.trailingZeroBitCount].end
                rest &= rest &- 1
            }
            unsafe (out + place).update(from: out + Int(start), count: Int(end - start))
            place += Int(end - start)
        }
        unsafe (out + first).update(from: out + count, count: count - first)
    }
}
