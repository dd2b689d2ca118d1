package import Basics
import Documents
import Kinds
package import Objects

/// What the cache knows of a large Secret or ConfigMap whose data it leaves in the store.
/// See docs/internals/object-cache.md.
final class OmittedData: Sendable {
    /// For less, a read from the store costs much more than the bytes that it copies.
    static let valueBytesMin: Int = 64 << 10
    static let kinds: [ResourceKind] = [.secret, .configMap]
    private static let rest: Excerpt = Excerpt([
        ["*"], ["data", "*", "*"], ["binaryData", "*", "*"],
    ])

    /// Nil unless the data is mostly long base64.
    let outline: ProtobufOutline?

    private let reader: Locked<Reader> = Locked(Reader())

    private struct Reader: Sendable {
        weak var value: WholeValue?
    }

    /// The copy that some reader holds, or else the offered one.
    fileprivate func shared(offering offer: WholeValue? = nil) -> WholeValue? {
        reader.withLock { reader in
            let held: WholeValue? = reader.value ?? offer
            reader.value = held
            return held
        }
    }

    private init(outline: ProtobufOutline?) { self.outline = outline }

    /// A body whose value has null for each entry of the data, and is otherwise the same. Nil
    /// unless the object is large, and nearly all of it is data.
    static func body(of object: CachedObject) -> ObjectBody? {
        guard object.valueBytes >= valueBytesMin, object.isValid,
            let whole: ObjectBody = object.body, !whole.isAbridged
        else { return nil }
        let (stored, bytesMax): (StoredValue, Int) = (
            StoredValue(verified: whole.value), whole.size / 4
        )
        let text: Bytes = rest.text(of: stored)
        guard text.count <= bytesMax, let json: JSON = try? JSON.parse(text) else { return nil }
        // The copy has no spare capacity.
        let value: Bytes = unsafe StoredValue.encode(json).withUnsafeBytes { unsafe Bytes($0) }
        // A client of the store may have spelled the metadata in another way.
        guard metadata(of: StoredValue(verified: value)) == metadata(of: stored) else { return nil }
        let outline = ProtobufOutline(stored, revision: object.revision, as: object.kind.message)
        let isShort: Bool = outline?.bytes.count ?? 0 <= bytesMax
        let body = ObjectBody(
            value, size: whole.size, fields: whole.fields, columns: whole.columns,
            omitted: OmittedData(outline: isShort ? outline : nil), documents: nil)
        if let outline {
            let size: Int = outline.gaps.reduce(outline.bytes.count) { $0 + $1.text.count / 4 * 3 }
            body.note(protobufBytes: size)
        }
        return body
    }

    private static func metadata(of stored: StoredValue) -> Bytes {
        var text: Bytes = []
        try? stored.appendMetadata(to: &text, revision: 0)
        return text
    }
}

/// The stored value of an object that omits its data.
package final class WholeValue: Sendable {
    package let bytes: Bytes

    fileprivate init(_ bytes: Bytes) { self.bytes = bytes }
}

extension CachedObject {
    /// Readers share one copy for as long as any holds it, so that thousands of waiting watches do
    /// not have one each. `read` gets the value from the store.
    package func wholeValue(_ read: () async throws(APIError) -> Bytes) async throws(APIError)
        -> WholeValue
    {
        if let held: WholeValue = body?.omitted?.shared() { return held }
        let own = WholeValue(try await read())
        return body?.omitted?.shared(offering: own) ?? own
    }
}

extension ObjectTable {
    var omitsData: Bool { objects.contains(where: \.omitsData) }
}
