import Basics
import Documents
import Objects

/// The unsent part of a long list, which is encoded as the client reads it.
struct ListRemainder: Sendable {
    /// Protobuf states a list's length first. Items beyond this size are encoded twice, not held.
    private static let heldBytesMax: Int = 8 << 20

    private let representation: Representation
    private var cursor: ListCursor
    /// The list without items.
    private let shell: JSON
    private var held: [Bytes] = []
    private var hasItems: Bool = false
    private var end: Bytes?

    /// The start of a list in JSON or protobuf. A short list is complete.
    static func response(
        _ cursor: ListCursor, as representation: Representation, metadata: JSON
    ) async throws(APIError) -> APIResponse {
        var rest = ListRemainder(cursor, representation, metadata)
        var start: Bytes = []
        if representation.media == .protobuf {
            start = try await rest.measure()
        } else {
            start = rest.shell.bytes()
            start.removeLast()
            start += (representation.form == .table ? ",\"rows\":[" : ",\"items\":[").utf8
            rest.end = Bytes("]}\n".utf8)
        }
        start += try await rest.next() ?? []
        var response = APIResponse(body: start)
        if rest.end != nil { response.remainder = Indirect(rest) }
        return response
    }

    /// Keeps `APIResponse` small.
    final class Indirect: Sendable {
        let value: ListRemainder

        init(_ value: ListRemainder) { self.value = value }
    }

    private init(_ cursor: ListCursor, _ representation: Representation, _ metadata: JSON) {
        self.cursor = cursor
        self.representation = representation
        shell = representation.emptyList(cursor.selection.kind, metadata: metadata)
    }

    /// The next bytes of the response, or nil at its end.
    mutating func next() async throws(APIError) -> Bytes? {
        guard let last: Bytes = end else { return nil }
        var out: Bytes = held.isEmpty ? try encode(await cursor.next()) : held.removeFirst()
        if held.isEmpty, cursor.isAtEnd {
            out += last
            end = nil
        }
        return out
    }

    /// Returns what precedes the items of a protobuf list.
    private mutating func measure() async throws(APIError) -> Bytes {
        var ahead: ListCursor = cursor
        var size: Int = 0
        while !ahead.isAtEnd {
            let part: Bytes = try encode(await ahead.next())
            size += part.count
            guard size <= Self.heldBytesMax else { continue }
            held.append(part)
            cursor = ahead
        }
        let frame: (start: Bytes, end: Bytes) = try Representation.protobuf(shell)
            .frame(itemBytes: size)
        end = frame.end
        return frame.start
    }

    private mutating func encode(_ items: [StoredItem]) throws(APIError) -> Bytes {
        var out: Bytes = []
        out.reserveCapacity(items.reduce(8) { $0 + $1.stored.value.count + 48 })
        if representation.media == .protobuf {
            let list: ProtobufEncoder = try Representation.protobuf(shell)
            for item in items {
                let direct: Bytes? = representation.storedText(item).flatMap(list.encode(itemText:))
                if let direct {
                    out += direct
                } else {
                    out += list.encode(item: try representation.document(item))
                }
            }
            return out
        }
        if hasItems, !items.isEmpty { out.append(UInt8(ascii: ",")) }
        hasItems = hasItems || !items.isEmpty
        try representation.appendElements(items, to: &out)
        return out
    }
}
