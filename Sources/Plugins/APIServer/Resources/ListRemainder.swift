import Basics
import Documents
import ObjectCache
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
    private var stencils: ListStencils = ListStencils()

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
        var out: Bytes = held.isEmpty ? try await encodeBatch() : held.removeFirst()
        if held.isEmpty, cursor.isAtEnd {
            out += last
            end = nil
        }
        return out
    }

    /// Returns what precedes the items of a protobuf list.
    private mutating func measure() async throws(APIError) -> Bytes {
        var ahead: ListRemainder = self
        var size: Int = 0
        var isHolding: Bool = true
        let list: ProtobufEncoder = try Representation.protobuf(shell)
        while !ahead.cursor.isAtEnd {
            if let known: Int = ahead.skipMeasuredBatch(of: list) {
                size += known
                isHolding = false
                continue
            }
            let part: Bytes = try await ahead.encodeBatch()
            size += part.count
            guard isHolding, size <= Self.heldBytesMax else { continue }
            held.append(part)
            cursor = ahead.cursor
        }
        stencils = ahead.stencils
        let frame: (start: Bytes, end: Bytes) = list.frame(itemBytes: size)
        end = frame.end
        return frame.start
    }

    /// The next objects, if they are cached in the form that the client wants.
    private var nextCached: ArraySlice<CachedObject> {
        let kind: ResourceKind = cursor.selection.kind
        let isAsStored: Bool =
            representation.form == .full && kind.storageKind == kind && kind.custom == nil
        return isAsStored ? cursor.nextCached : []
    }

    /// Returns the size of the next batch in protobuf, if each object's was noted by an earlier
    /// list or comes from a stencil. Using that twice costs less than holding the result.
    private mutating func skipMeasuredBatch(of list: ProtobufEncoder) -> Int? {
        let objects: ArraySlice<CachedObject> = nextCached
        var size: Int = 0
        var item: Bytes = []
        for object in objects {
            if object.protobufBytes == nil, stencils.append(object, of: list, to: &item) {
                object.note(protobufBytes: item.count)
                item.removeAll(keepingCapacity: true)
            }
            guard let known: Int = object.protobufBytes else { return nil }
            size += known
        }
        cursor.cached.removeFirst(objects.count)
        return objects.isEmpty ? nil : size
    }

    private mutating func encodeBatch() async throws(APIError) -> Bytes {
        let objects: ArraySlice<CachedObject> = nextCached
        guard !objects.isEmpty, let direct: Bytes = try copy(objects) else {
            return try encode(await cursor.next())
        }
        cursor.cached.removeFirst(objects.count)
        hasItems = true
        return direct
    }

    /// The same bytes as `encode` gives. Nil if one of the objects is irregular.
    private mutating func copy(_ objects: ArraySlice<CachedObject>) throws(APIError) -> Bytes? {
        var out: Bytes = []
        out.reserveCapacity(objects.reduce(8) { $0 + $1.valueBytes + 24 })
        guard representation.media == .protobuf else {
            let kind: ResourceKind = cursor.selection.kind
            let type = Bytes(#""kind":"\#(kind.kind)","apiVersion":"\#(kind.apiVersion)","#.utf8)
            for object in objects {
                if hasItems || !out.isEmpty { out.append(UInt8(ascii: ",")) }
                guard object.appendWire(without: type, to: &out) else { return nil }
            }
            return out
        }
        let list: ProtobufEncoder = try Representation.protobuf(shell)
        var memo = TranscodingMemo()
        var text: Bytes = []
        let listed: ListedItems = cursor.service.listedItems
        for (object, known) in zip(objects, listed.find(objects)) {
            if let known {
                out += known
                continue
            }
            let start: Int = out.count
            if stencils.append(object, of: list, to: &out) {
                object.note(protobufBytes: out.count - start)
                continue
            }
            text.removeAll(keepingCapacity: true)
            guard object.appendWire(to: &text), list.append(itemText: text, to: &out, memo: &memo)
            else { return nil }
            if object.protobufBytes != nil { listed.keep(out[start...], of: object) }
            object.note(protobufBytes: out.count - start)
        }
        return out
    }

    private mutating func encode(_ items: [StoredItem]) throws(APIError) -> Bytes {
        var out: Bytes = []
        out.reserveCapacity(items.reduce(8) { $0 + $1.stored.value.count + 48 })
        if representation.media == .protobuf {
            let list: ProtobufEncoder = try Representation.protobuf(shell)
            var memo = TranscodingMemo()
            for item in items {
                if let text: Bytes = representation.storedText(item),
                    list.append(itemText: text, to: &out, memo: &memo)
                {
                    continue
                }
                out += list.encode(item: try representation.document(item))
            }
            return out
        }
        if hasItems, !items.isEmpty { out.append(UInt8(ascii: ",")) }
        hasItems = hasItems || !items.isEmpty
        try representation.appendElements(items, to: &out)
        return out
    }
}
