import Basics

/// Walks an object's text beside the protobuf that `ProtobufTranscoder` made of it, and pairs
/// their values.
struct StencilTracer {
    typealias Frame = ProtobufStencil.Frame
    typealias Spot = ProtobufStencil.Spot

    private let plan: TranscodingPlan = .shared
    private let bytes: Bytes
    private var cursor: CompactJSONCursor
    private var frames: [Frame] = []
    private var spots: [Spot] = []

    /// `bytes` must be the object as one field. Nil if its values do not pair one to one.
    static func trace(_ text: Bytes, in bytes: Bytes, message: Int) -> ([Frame], [Spot])? {
        unsafe text.withUnsafeBufferPointer { text in
            var tracer = unsafe StencilTracer(bytes: bytes, cursor: CompactJSONCursor(text))
            tracer.members(message, frame: tracer.open(at: 0, parent: -1))
            let spots: [Spot] = tracer.spots.sorted { $0.text.lowerBound < $1.text.lowerBound }
            let isDistinct: Bool = zip(spots, spots.dropFirst()).allSatisfy {
                $0.text.lowerBound < $1.text.lowerBound
            }
            return isDistinct && !tracer.cursor.hasFailed ? (tracer.frames, spots) : nil
        }
    }

    private init(bytes: Bytes, cursor: CompactJSONCursor) {
        self.bytes = bytes
        self.cursor = cursor
    }

    // MARK: Text

    private mutating func members(_ index: Int, frame: Int) {
        guard let message = plan.message(index) else { return cursor.fail() }
        let object: Int = cursor.position
        cursor.expect("{")
        if !cursor.skip("}") {
            repeat {
                guard let key = unsafe cursor.plainString() else { return cursor.fail() }
                cursor.expect(":")
                if let place = unsafe plan.find(key, in: message) {
                    member(plan.field(place, of: message), frame: frame)
                } else {
                    cursor.skipValue()
                }
            } while cursor.skip(",")
            cursor.expect("}")
        }
        for place in 0..<message.fields.count where message.inline >> place & 1 == 1 {
            let field: TranscodingPlan.Field = plan.field(place, of: message)
            guard !cursor.hasFailed, case .message(let inner) = field.type,
                let written: Range<Int> = find(field.number, in: frame)
            else { return cursor.fail() }
            cursor.position = object
            members(inner, frame: open(at: written.lowerBound, parent: frame))
        }
    }

    private mutating func member(_ field: TranscodingPlan.Field, frame: Int) {
        guard cursor.next != UInt8(ascii: "n"),
            let written: Range<Int> = find(field.number, in: frame)
        else { return cursor.skipValue() }
        if field.cardinality == .single { return value(field, written, frame: frame) }
        let (start, isMap): (Int, Bool) = (cursor.position, field.cardinality == .map)
        let element = TranscodingPlan.Field(
            name: field.name, number: isMap ? 2 : field.number, cardinality: .single,
            type: field.type)
        var position: Int = written.lowerBound
        cursor.expect(isMap ? "{" : "[")
        repeat {
            guard position < written.upperBound else { return cursor.fail() }
            let end: Int = read(at: position).content.upperBound
            if isMap {
                cursor.skipValue()
                cursor.expect(":")
                member(element, frame: open(at: position, parent: frame))
            } else {
                value(element, position..<end, frame: frame)
            }
            position = end
        } while cursor.skip(",")
        cursor.expect(isMap ? "}" : "]")
        guard position == written.upperBound else { return cursor.fail() }
        spots.append(
            Spot(text: start..<cursor.position, protobuf: written, frame: frame, field: field))
    }

    private mutating func value(_ field: TranscodingPlan.Field, _ written: Range<Int>, frame: Int) {
        let start: Int = cursor.position
        switch field.type {
        case .raw:
            cursor.skipValue()
            let outer: Int = open(at: written.lowerBound, parent: frame)
            let inner: Int = open(at: frames[outer].content.lowerBound, parent: outer)
            return spots.append(
                Spot(
                    text: start..<cursor.position, protobuf: frames[inner].content, frame: inner,
                    field: nil))
        case .message(let index)
        where cursor.next == UInt8(ascii: "{") && plan.message(index) != nil:
            members(index, frame: open(at: written.lowerBound, parent: frame))
        default: cursor.skipValue()
        }
        spots.append(
            Spot(text: start..<cursor.position, protobuf: written, frame: frame, field: field))
    }

    // MARK: Protobuf

    /// Adds the field at `start` as a frame, and returns its index.
    private mutating func open(at start: Int, parent: Int) -> Int {
        frames.append(Frame(content: read(at: start).content, parent: parent))
        return frames.count - 1
    }

    /// All fields of a frame with this number, which are adjacent.
    private func find(_ number: Int32, in frame: Int) -> Range<Int>? {
        var found: Range<Int>?
        var position: Int = frames[frame].content.lowerBound
        while position < frames[frame].content.upperBound {
            let field: (number: Int, content: Range<Int>) = read(at: position)
            if field.number == number {
                found = (found?.lowerBound ?? position)..<field.content.upperBound
            }
            position = field.content.upperBound
        }
        return found
    }

    private func read(at start: Int) -> (number: Int, content: Range<Int>) {
        var position: Int = start
        let tag: Int = varint(&position)
        let length: Int
        switch tag & 7 {
        case 1: length = 8
        case 2: length = varint(&position)
        default: (_, length) = (varint(&position), 0)
        }
        return (tag >> 3, position..<position + length)
    }

    private func varint(_ position: inout Int) -> Int {
        var (value, shift): (Int, Int) = (0, 0)
        repeat {
            value |= Int(bytes[position] & 0x7f) << shift
            (position, shift) = (position + 1, shift + 7)
        } while bytes[position - 1] >= 0x80
        return value
    }
}
