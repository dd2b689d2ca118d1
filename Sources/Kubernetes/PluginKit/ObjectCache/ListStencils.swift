public import Basics
public import Objects

/// Encodes the items of one protobuf list from their deltas, with a stencil for each template
/// that the list meets often. It lives as long as the list is being sent.
public struct ListStencils: Sendable {
    /// Making a stencil costs about as much as transcoding this many objects.
    private static let usesMin: Int = 4
    private static let templatesMax: Int = 256
    private static let patchesMax: Int = 8

    private struct Entry: Sendable {
        /// Keeps its address from being used again.
        let template: Template
        var uses: Int = 0
        var stencil: ProtobufStencil?
        /// By the parts of the template's text that they replace, the newest first.
        var patches: [(replaced: [Range<Int>], patch: ProtobufPatch?)] = []

        mutating func patch(replacing parts: [Range<Int>], _ list: borrowing ProtobufEncoder)
            -> ProtobufPatch?
        {
            for index in patches.indices where patches[index].replaced == parts {
                return patches[index].patch
            }
            uses += 1
            let splice: Int = StoredValue.splicePoint(inHeader: template.text)
            if uses == usesMin, template.text[splice] == UInt8(ascii: "\""),
                let stored = try? StoredValue(template.text)
            {
                stencil = list.stencil(itemText: stored.wireBytes(revision: 0))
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
            patches.insert((parts, patch), at: 0)
            return patch
        }
    }

    private var entries: [ObjectIdentifier: Entry] = [:]
    /// Of the current object; kept for their memory.
    private var replaced: [Range<Int>] = []
    private var places: [Range<Int>] = []

    public init() {}

    /// Appends what `list.append(itemText:to:memo:)` would for the object. Returns false, and adds
    /// nothing, if it has no stencil or does not fit it. `list` must be the same in every call.
    public mutating func append(
        _ object: CachedObject, of list: borrowing ProtobufEncoder, to out: inout Bytes
    ) -> Bool {
        guard let body: ObjectBody = object.body, let template: Template = body.template,
            let texts: Bytes = gather(body, template, revision: object.revision)
        else { return false }
        let key = ObjectIdentifier(template)
        if entries.count >= Self.templatesMax, entries[key] == nil { entries = [:] }
        let patch: ProtobufPatch? = entries[key, default: Entry(template: template)]
            .patch(replacing: replaced, list)
        return patch?.append(texts, at: places, to: &out) ?? false
    }

    /// Returns the values in which the object differs, with its resource version last. Nil if its
    /// splice point is not that of the template.
    private mutating func gather(_ body: ObjectBody, _ template: Template, revision: Int64)
        -> Bytes?
    {
        let (text, delta): (Bytes, Bytes) = (template.text, body.bytes)
        let splice: Int = StoredValue.splicePoint(inHeader: text)
        var moved: Int = splice
        replaced.removeAll(keepingCapacity: true)
        places.removeAll(keepingCapacity: true)
        // In the object, at least one byte follows each edited value.
        let texts: Bytes = unsafe Array(unsafeUninitializedCapacity: body.size + 24) { out, count in
            func put(_ bytes: Bytes, _ range: Range<Int>) {
                precondition(count + range.count < out.count, "the edits exceed their object")
                unsafe bytes.withUnsafeBufferPointer {
                    _ = unsafe UnsafeMutableBufferPointer(rebasing: out[count...])
                        .initialize(fromContentsOf: UnsafeBufferPointer(rebasing: $0[range]))
                }
                count += range.count
            }
            func endValue(from start: Int) {
                places.append(start..<count)
                unsafe out[count] = UInt8(ascii: ",")
                count += 1
            }
            template.forEachEdit(of: delta) { old, kept, new in
                let start: Int = count
                put(text, kept)
                put(delta, new)
                if old.upperBound < splice { moved += count - start - old.count }
                replaced.append(old)
                endValue(from: start)
            }
            let (start, version): (Int, Bytes) = (count, Bytes("\"\(revision)\"".utf8))
            put(version, version.indices)
            endValue(from: start)
        }
        return moved == StoredValue.splicePoint(inHeader: delta) ? texts : nil
    }
}
