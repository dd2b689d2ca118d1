import Basics
import NIOCore
import Objects

/// One object in the form that a client wants. Nearly always that is a single part.
enum EncodedObject: Sendable {
    case whole(ArraySlice<UInt8>)
    case parts([EncodedPart])

    /// For less, a write of its own costs the transport more than the copy that it saves.
    private static let bufferBytesMin: Int = 32 << 10

    /// Copies the bytes into the transport's buffers. Those have a power of two as their capacity,
    /// so several of falling sizes waste nothing.
    var buffered: [EncodedPart] {
        var (parts, rest): ([EncodedPart], [EncodedPart]) = ([], [])
        append(to: &rest)
        rest.reverse()
        var left: Int = count
        while left >= Self.bufferBytesMin {
            var room: Int = 1 << (Int.bitWidth - 1 - left.leadingZeroBitCount)
            left -= room
            var piece: [EncodedPart] = []
            rest.pop(into: &piece, room: &room)
            parts += piece.buffers.map(EncodedPart.buffer)
        }
        return parts + [.bytes(Bytes(joining: rest.reversed())[...])]
    }

    /// Fills the gaps with the text of the stored value. Nil if the outline is of another value.
    init?(_ outline: ProtobufOutline, of value: Bytes) {
        guard outline.valueBytes == value.count else { return nil }
        var parts: [EncodedPart] = []
        var start: Int = 0
        for gap in outline.gaps {
            parts += [.bytes(outline.bytes[start..<gap.offset]), .base64(value[gap.text])]
            start = gap.offset
        }
        self = .parts(parts + [.bytes(outline.bytes[start...])])
    }

    var count: Int {
        switch self {
        case .whole(let bytes): bytes.count
        case .parts(let parts): parts.reduce(0) { $0 + $1.count }
        }
    }

    func append(to out: inout Bytes) {
        switch self {
        case .whole(let bytes): out += bytes
        case .parts(let parts): for part in parts { part.append(to: &out) }
        }
    }

    func append(to out: inout [EncodedPart]) {
        switch self {
        case .whole(let bytes): out.append(.bytes(bytes))
        case .parts(let parts): out += parts
        }
    }
}
