import Basics
import Documents
import ObjectCache
import Objects

/// The unsent part of a long list, which is encoded as the client reads it.
struct ListRemainder: Sendable {
    private var cursor: ListCursor
    /// The encoded items that precede the cursor's, the next one last. Each starts at index 0.
    private var elements: [ArraySlice<UInt8>] = []
    /// How much of the next element has been sent.
    private var offset: Int = 0
    private var hasItems: Bool = false
    /// Of the length that a protobuf list has stated.
    private var bytesLeft: Int = 0
    private var isAtEnd: Bool = false

    private var wanted: Representation { cursor.representer.wanted }

    /// The start of a list. A short list is complete.
    static func response(_ cursor: ListCursor, metadata: JSON) async throws(APIError) -> APIResponse
    {
        var rest = ListRemainder(cursor)
        let (wanted, kind): (Representation, ResourceKind) = (rest.wanted, cursor.selection.kind)
        if wanted.media == .protobuf || kind.custom != nil { try await rest.lookAhead() }
        let start: Bytes = try wanted.listStart(kind, metadata: metadata, itemBytes: rest.bytesLeft)
        var response = APIResponse(body: try await rest.piece(after: start))
        if !rest.isAtEnd { response.remainder = Indirect(rest) }
        return response
    }

    /// Keeps `APIResponse` small.
    final class Indirect: Sendable {
        let value: ListRemainder

        init(_ value: ListRemainder) { self.value = value }
    }

    private init(_ cursor: ListCursor) { self.cursor = cursor }

    /// The next bytes of the response, about `APIResponse.partBytes` at most, or nil at its end.
    mutating func next() async throws(APIError) -> Bytes? {
        if isAtEnd { return nil }
        var out: Bytes = []
        out.reserveCapacity(APIResponse.partBytes + 16)
        return try await piece(after: out)
    }

    private mutating func piece(after start: consuming Bytes) async throws(APIError) -> Bytes {
        var out: Bytes = start
        let wanted: Representation = wanted
        while out.count < APIResponse.partBytes {
            if let element: ArraySlice<UInt8> = elements.last {
                if !hasItems {
                    let bytes: Int = elements.reduce(out.count) { $0 + $1.count + 8 }
                    out.reserveCapacity(
                        min(cursor.isAtEnd ? bytes : .max, APIResponse.partBytes) + 16)
                }
                if offset == 0 {
                    wanted.beginElement(size: element.count, isFirst: !hasItems, in: &out)
                    bytesLeft -= ProtobufWriter.elementBytes(element.count)
                    hasItems = true
                }
                let part = element[offset...].prefix(max(1, APIResponse.partBytes - out.count))
                out += part
                offset = part.endIndex == element.count ? 0 : part.endIndex
                if offset == 0 { elements.removeLast() }
            } else if !cursor.isAtEnd {
                if takeCachedElements() { continue }
                try await offLoop(if: cursor.isLong) {
                    () async throws(APIError) in try await encodeBatch()
                }
            } else {
                guard wanted.media != .protobuf || bytesLeft == 0 else {
                    throw .internalError("the conversion webhook gave two results for one object")
                }
                out += wanted.listEnd(isEmpty: !hasItems)
                isAtEnd = true
                break
            }
        }
        return out
    }

    /// Takes the next items as far as they are encoded already, which costs less than leaving the
    /// event loop. Returns whether there were any.
    private mutating func takeCachedElements() -> Bool {
        guard cursor.selection.kind.custom == nil else { return false }
        var bytes: Int = 0
        for object in cursor.cached.prefix(64) {
            guard bytes < APIResponse.partBytes,
                let element = cursor.representer.cachedElement(ReadItem(object))
            else { break }
            elements.append(element)
            bytes += element.count
        }
        elements.reverse()
        // An empty slice would keep its whole array alive.
        let rest: ArraySlice<CachedObject> = cursor.cached.dropFirst(elements.count)
        cursor.cached = rest.isEmpty ? [] : rest
        return !elements.isEmpty
    }

    private mutating func encodeBatch() async throws(APIError) {
        let items: [ReadItem] = try await cursor.next()
        elements = try encode(items, cursor.representer.memo(count: items.count)).reversed()
    }

    /// Goes over all items before any is sent: protobuf states a list's length first, and a failed
    /// conversion must become an error status, not a broken response.
    private mutating func lookAhead() async throws(APIError) {
        var ahead: ListCursor = cursor
        var isHolding: Bool = true
        var memo: TranscodingMemo?
        let notesSizes: Bool = notesSizes
        while !ahead.isAtEnd {
            if Task.isCancelled { throw .timeout("the list was cancelled") }
            if notesSizes, let known: Int = ahead.cached.first?.protobufBytes {
                ahead.cached.removeFirst()
                bytesLeft += ProtobufWriter.elementBytes(known)
                isHolding = false
                continue
            }
            let items: [ReadItem] = try await ahead.next()
            guard isHolding || wanted.media == .protobuf else { continue }
            if memo == nil { memo = cursor.representer.memo(count: items.count) }
            let batch: [ArraySlice<UInt8>] = try encode(items, memo)
            for element in batch { bytesLeft += ProtobufWriter.elementBytes(element.count) }
            guard isHolding else { continue }
            elements += batch
            cursor = ahead
            isHolding = bytesLeft < ListCursor.heldBytesMax
        }
        elements.reverse()
    }

    /// A cached object remembers one size, so that what the cache of representations has no room
    /// for is encoded twice only by its first list.
    private var notesSizes: Bool {
        let kind: ResourceKind = cursor.selection.kind
        return wanted.media == .protobuf && wanted.form == .full && kind.storageKind === kind
    }

    private func encode(_ items: [ReadItem], _ memo: TranscodingMemo?) throws(APIError)
        -> [ArraySlice<UInt8>]
    {
        let (representer, notesSizes): (Representer, Bool) = (cursor.representer, notesSizes)
        return try items.map { item throws(APIError) in
            let element: ArraySlice<UInt8> = try representer.element(item, memo: memo)
            if notesSizes, case .cached(let object) = item.source {
                object.note(protobufBytes: element.count)
            }
            return element
        }
    }
}
