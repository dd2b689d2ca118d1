import Basics
import Documents
import ObjectCache
import Objects

/// The unsent part of a long list, which is encoded as the client reads it.
struct ListRemainder: Sendable {
    private var cursor: ListCursor
    /// What precedes the cursor's items, the next part last.
    private var parts: [EncodedPart] = []
    private var hasItems: Bool = false
    /// Of the length that a protobuf list has stated, what has not been in `parts` yet.
    private var bytesLeft: Int = 0
    /// Whether the end of the list has been in `parts`.
    private var isClosed: Bool = false

    private var isAtEnd: Bool { isClosed && parts.isEmpty }
    private var wanted: Representation { cursor.representer.wanted }

    /// The start of a list. A short list is complete.
    static func response(_ cursor: ListCursor, metadata: JSON) async throws(APIError) -> APIResponse
    {
        var rest = ListRemainder(cursor)
        let (wanted, kind): (Representation, ResourceKind) = (rest.wanted, cursor.selection.kind)
        let looksAhead: Bool = wanted.media == .protobuf || kind.custom != nil
        let size: Int = looksAhead ? try await rest.lookAhead() : 0
        let start: Bytes = try wanted.listStart(kind, metadata: metadata, itemBytes: size)
        rest.parts.append(.bytes(start[...]))
        var response = APIResponse(body: Bytes(joining: try await rest.next() ?? []))
        if !rest.isAtEnd { response.remainder = Indirect(rest) }
        return response
    }

    /// Keeps `APIResponse` small.
    final class Indirect: Sendable {
        let value: ListRemainder

        init(_ value: ListRemainder) { self.value = value }
    }

    private init(_ cursor: ListCursor) { self.cursor = cursor }

    /// The next `APIResponse.partBytes` of the response or all that is left, or nil at its end.
    mutating func next() async throws(APIError) -> [EncodedPart]? {
        if isAtEnd { return nil }
        var piece: [EncodedPart] = []
        var room: Int = APIResponse.partBytes
        while room > 0, !isAtEnd {
            if !parts.isEmpty {
                parts.pop(into: &piece, room: &room)
            } else if !cursor.isAtEnd {
                if takeCachedElements() { continue }
                // An object with an outline is only read, which costs less on the sending core.
                let isOutlined: Bool = notesSizes && cursor.cached.first?.outline != nil
                try await offLoop(if: !isOutlined && cursor.isLong) { () async throws(APIError) in
                    try await encodeBatch { isOutlined && $0.outline == nil }
                }
            } else {
                guard wanted.media != .protobuf || bytesLeft == 0 else {
                    throw .internalError("the conversion webhook gave two results for one object")
                }
                parts.append(.bytes(wanted.listEnd(isEmpty: !hasItems)[...]))
                isClosed = true
            }
        }
        return piece
    }

    /// Appends an item to `parts`, which the caller reverses afterwards.
    private mutating func add(_ element: EncodedObject) {
        let size: Int = element.count
        parts.append(wanted.separator(size: size, isFirst: !hasItems))
        element.append(to: &parts)
        bytesLeft -= ProtobufWriter.elementBytes(size)
        hasItems = true
    }

    /// Takes the next items as far as they are encoded already, which costs less than leaving the
    /// event loop. Returns whether there were any.
    private mutating func takeCachedElements() -> Bool {
        guard cursor.selection.kind.custom == nil else { return false }
        var (count, bytes): (Int, Int) = (0, 0)
        for object in cursor.cached.prefix(64) {
            guard bytes < APIResponse.partBytes,
                let element = cursor.representer.cachedElement(ReadItem(object))
            else { break }
            add(element)
            (count, bytes) = (count + 1, bytes + element.count)
        }
        parts.reverse()
        // An empty slice would keep its whole array alive.
        let rest: ArraySlice<CachedObject> = cursor.cached.dropFirst(count)
        cursor.cached = rest.isEmpty ? [] : rest
        return count > 0
    }

    private mutating func encodeBatch(until isBoundary: (CachedObject) -> Bool)
        async throws(APIError)
    {
        let items: [ReadItem] = try await cursor.next(until: isBoundary)
        let memo: TranscodingMemo? = cursor.representer.memo(count: items.count)
        for element in try encode(items, memo) { add(element) }
        parts.reverse()
    }

    /// Goes over all items before any is sent: protobuf states a list's length first, and a failed
    /// conversion must become an error status, not a broken response. Returns that length.
    private mutating func lookAhead() async throws(APIError) -> Int {
        var size: Int = 0
        var ahead: ListCursor = cursor
        var isHolding: Bool = true
        var memo: TranscodingMemo?
        let notesSizes: Bool = notesSizes
        while !ahead.isAtEnd {
            if Task.isCancelled { throw .timeout("the list was cancelled") }
            if notesSizes, let known: Int = ahead.cached.first?.protobufBytes {
                ahead.cached.removeFirst()
                size += ProtobufWriter.elementBytes(known)
                isHolding = false
                continue
            }
            let items: [ReadItem] = try await ahead.next {
                notesSizes && $0.protobufBytes != nil
            }
            guard isHolding || wanted.media == .protobuf else { continue }
            if memo == nil { memo = cursor.representer.memo(count: items.count) }
            let batch: [EncodedObject] = try encode(items, memo)
            for element in batch { size += ProtobufWriter.elementBytes(element.count) }
            guard isHolding else { continue }
            for element in batch { add(element) }
            cursor = ahead
            isHolding = size < ListCursor.heldBytesMax
        }
        parts.reverse()
        bytesLeft += size
        return size
    }

    /// A cached object remembers one size, so that what the cache of representations has no room
    /// for is encoded twice only by its first list.
    private var notesSizes: Bool {
        let kind: ResourceKind = cursor.selection.kind
        return wanted.media == .protobuf && wanted.form == .full && kind.storageKind === kind
    }

    private func encode(_ items: [ReadItem], _ memo: TranscodingMemo?) throws(APIError)
        -> [EncodedObject]
    {
        let (representer, notesSizes): (Representer, Bool) = (cursor.representer, notesSizes)
        return try items.map { item throws(APIError) in
            let element: EncodedObject = try representer.element(item, memo: memo)
            if notesSizes { item.cachedObject?.note(protobufBytes: element.count) }
            return element
        }
    }
}
