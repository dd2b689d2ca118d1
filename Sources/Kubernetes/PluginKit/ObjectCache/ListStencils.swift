public import Basics
public import Objects

/// Encodes the items of one protobuf list from their deltas, with a stencil for each template
/// that the list meets often. It lives as long as the list is being sent.
public struct ListStencils: Sendable {
    /// Making a stencil costs about as much as transcoding this many objects.
    private static let usesMin: Int = 4
    private static let patchesMax: Int = 8
    /// Beyond this, the list forgets its stencils and starts again.
    private static let bytesMax: Int = 4 << 20

    private struct Entry: Sendable {
        /// Keeps its address from being used again.
        let template: Template
        var uses: Int = 0
        var stencil: ProtobufStencil?
        /// By the parts of the template's text that they replace, the newest first.
        var patches: [(replaced: [Range<Int>], patch: ProtobufPatch?)] = []

        /// Adds to `bytes` an estimate of the memory that it takes.
        mutating func patch(
            replacing parts: [Range<Int>], _ list: borrowing ProtobufEncoder, bytes: inout Int
        ) -> ProtobufPatch? {
            for index in patches.indices where patches[index].replaced == parts {
                return patches[index].patch
            }
            uses += 1
            if uses == 1 { bytes += 128 }
            let splice: Int = StoredValue.splicePoint(inHeader: template.text)
            if uses == usesMin, template.text[splice] == UInt8(ascii: "\""),
                let stored = try? StoredValue(template.text)
            {
                stencil = list.stencil(itemText: stored.wireBytes(revision: 0))
                bytes += template.text.count + 96 * template.valueCount
            }
            guard let stencil else { return nil }
            // The stencil's text has no header, and `"resourceVersion":"0",` at the splice point.
            let version: Int = splice - StoredValue.headerBytes + #""resourceVersion":"#.utf8.count
            func place(_ stored: Int) -> Int {
                stored < splice ? stored - StoredValue.headerBytes : stored - splice + version + 4
            }
            let values: [Range<Int>] = parts.map { place($0.lowerBound)..<place($0.upperBound) }
            let patch: ProtobufPatch? = stencil.patch(replacing: values + [version..<version + 3])
            if patches.count == patchesMax { patches.removeLast() }
            bytes += 128 * values.count
            patches.insert((parts, patch), at: 0)
            return patch
        }
    }

    private var entries: [ObjectIdentifier: Entry] = [:]
    private var bytes: Int = 0
    /// Of the current object; kept for their memory.
    private var replaced: [Range<Int>] = []
    private var places: [Range<Int>] = []
    private var texts: Bytes = []

    public init() {}

    /// Appends what `list.append(itemText:to:memo:)` would for the object. Returns false, and adds
    /// nothing, if it has no stencil or does not fit it. `list` must be the same in every call.
    public mutating func append(
        _ object: CachedObject, of list: borrowing ProtobufEncoder, to out: inout Bytes
    ) -> Bool {
        guard let body: ObjectBody = object.body, let template: Template = body.template,
            gather(body, template, revision: object.revision)
        else { return false }
        let key = ObjectIdentifier(template)
        if bytes > Self.bytesMax { (entries, bytes) = ([:], 0) }
        let patch: ProtobufPatch? = entries[key, default: Entry(template: template)]
            .patch(replacing: replaced, list, bytes: &bytes)
        return patch?.append(texts, at: places, to: &out) ?? false
    }

    /// Collects the values in which the object differs, with its resource version last. Returns
    /// false if its splice point is not that of the template.
    private mutating func gather(_ body: ObjectBody, _ template: Template, revision: Int64) -> Bool
    {
        let (text, delta): (Bytes, Bytes) = (template.text, body.bytes)
        let splice: Int = StoredValue.splicePoint(inHeader: text)
        var (count, moved): (Int, Int) = (0, splice)
        replaced.removeAll(keepingCapacity: true)
        places.removeAll(keepingCapacity: true)
        // In the object, at least one byte follows each edited value.
        if texts.count < body.size + 24 { texts = Bytes(repeating: 0, count: body.size + 24) }
        template.forEachEdit(of: delta) { old, kept, new in
            let start: Int = count
            texts.overwrite(at: &count, with: text, kept)
            texts.overwrite(at: &count, with: delta, new)
            if old.upperBound < splice { moved += count - start - old.count }
            replaced.append(old)
            places.append(start..<count)
            texts[count] = UInt8(ascii: ",")
            count += 1
        }
        let start: Int = count
        for byte in "\"\(revision)\",".utf8 {
            texts[count] = byte
            count += 1
        }
        places.append(start..<count - 1)
        return moved == StoredValue.splicePoint(inHeader: delta)
    }
}
