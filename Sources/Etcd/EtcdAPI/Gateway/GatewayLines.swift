package import Basics
import Documents
package import NIOCore

/// Turns a stream of gRPC messages into the gateway's lines of JSON, one for each message.
///
/// A watch's message has all events of a revision, however many they are. So a message is converted
/// a few fields at a time, and never held whole. The items of a list must follow each other.
package struct GatewayLines: Sendable {
    private static let prefixBytes: Int = 5
    /// Fields are converted together until they have this size.
    private static let pieceBytes: Int = 32 << 10

    private let response: Int
    private var pending: Bytes = []
    /// What is left to convert of the message that has begun.
    private var bytesLeft: Int?
    private var hasMembers: Bool = false
    /// The member whose list is still open in the text.
    private var openList: String?

    package init(_ route: GatewayRoute) { response = route.response }

    package var isInsideLine: Bool { bytesLeft != nil }

    /// Returns as much of the text as can be told with these further bytes.
    package mutating func add(_ bytes: ByteBuffer) throws(DecodingFailure) -> Bytes {
        pending += bytes.readableBytesView
        var (text, start): (Bytes, Int) = ([], 0)
        defer { pending = Bytes(pending[start...]) }
        while true {
            if bytesLeft == nil {
                guard pending.count - start >= Self.prefixBytes else { return text }
                var prefix = ByteReader(pending, in: start + 1..<start + Self.prefixBytes)
                let length = Int(try prefix.readBigEndian("length of a message") as UInt32)
                // Some clients take each chunk for a line, so a head waits for its events.
                guard pending.count - start - Self.prefixBytes >= min(length, Self.pieceBytes)
                else { return text }
                (start, bytesLeft) = (start + Self.prefixBytes, length)
                text += #"{"result":{"#.utf8
            }
            let left: Int = bytesLeft ?? 0
            guard left > 0 else {
                text += (openList == nil ? "}}\n" : "]}}\n").utf8
                (bytesLeft, hasMembers, openList) = (nil, false, nil)
                continue
            }
            let end: Int = endOfFields(in: start..<min(pending.count, start + left))
            // A field that is cut short in a whole message is an error, which decoding names.
            guard end > start || start + left <= pending.count else { return text }
            let piece = Bytes(pending[start..<(end > start ? end : start + left)])
            write(try ProtobufToJSON().decode(piece, as: response), to: &text)
            (start, bytesLeft) = (start + piece.count, left - piece.count)
        }
    }

    /// Where the last whole field of the next piece ends. etcd's messages have only numbers of
    /// variable length and counted bytes.
    private func endOfFields(in range: Range<Int>) -> Int {
        var (reader, end): (ByteReader, Int) = (ByteReader(pending, in: range), range.lowerBound)
        while end - range.lowerBound < Self.pieceBytes, let tag = try? reader.readVarint("tag"),
            let number = try? reader.readVarint("value or length")
        {
            let count: Int =
                tag & 7 == ProtobufReader.Wire.counted.rawValue ? Int(clamping: number) : 0
            guard (try? reader.skip("field", count: count)) != nil else { break }
            end = reader.offset
        }
        return end
    }

    private mutating func write(_ piece: JSON, to text: inout Bytes) {
        for member in piece.objectValue ?? JSONObject() {
            let isList: Bool = member.value.arrayValue != nil
            var value: ArraySlice<UInt8> = member.value.bytes()[...].dropLast(isList ? 1 : 0)
            if openList == member.key {
                value[value.startIndex] = UInt8(ascii: ",")
            } else {
                text += (openList != nil ? "]," : hasMembers ? "," : "").utf8
                text += JSON.string(member.key).bytes() + ":".utf8
            }
            text += value
            (hasMembers, openList) = (true, isList ? member.key : nil)
        }
    }
}
