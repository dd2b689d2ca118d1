import Basics
import Documents
import ObjectCache
import Objects
import Store

/// Gives the objects of one read in the form that its client wants. It takes their bytes from the
/// cache, or makes them from no more of the stored text than the form needs.
struct Representer: Sendable {
    /// Decides what is worth keeping.
    enum Use: Sendable { case get, list, event, sharedEvent }

    private typealias Form = RepresentationCache.Form

    let kind: ResourceKind
    let wanted: Representation
    let cache: RepresentationCache?
    var use: Use
    private let scope: String
    /// The members that the items of a built-in kind's list leave out.
    private let typeMembers: Bytes
    /// What precedes the metadata of a partial object in JSON.
    private let partialStart: Bytes
    /// From this size on, a message is kept in the transport's buffers, or listed from its outline.
    private static let longBytes: Int = 64 << 10
    private static let cellsKey: Bytes = Bytes(#"{"cells":"#.utf8)
    private static let objectKey: Bytes = Bytes(#","object":"#.utf8)

    init(_ kind: ResourceKind, as wanted: Representation, cache: RepresentationCache?, for use: Use)
    {
        (self.kind, self.wanted, self.cache, self.use) = (kind, wanted, cache, use)
        scope =
            cache == nil
            ? "" : kind.custom.map { kind.version + " " + $0.fingerprint } ?? kind.message
        typeMembers =
            use == .list
            ? Bytes(#""kind":"\#(kind.kind)","apiVersion":"\#(kind.apiVersion)","#.utf8) : []
        let partial: String = #"{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/"#
        partialStart =
            wanted.form == .full
            ? [] : Bytes(#"\#(partial)\#(wanted.metaVersion)","metadata":"#.utf8)
    }

    /// Whether the client gets more of an object than its metadata and its table's cells.
    var showsData: Bool {
        wanted.form == .full || wanted.form == .table && wanted.includedObject == .object
    }

    /// A response with one object.
    func body(_ item: ReadItem) throws(APIError) -> Bytes {
        switch wanted.media {
        case .protobuf:
            let (apiVersion, name): (String, String) = messageType
            let message: EncodedObject = try message(item)
            var out: Bytes = ProtobufEnvelope.start(
                apiVersion: apiVersion, kind: name, size: message.count, reserving: message.count)
            message.append(to: &out)
            out += ProtobufEnvelope.end
            return out
        case .yaml: return YAML.bytes(try parse(text(item, withHeaders: true), item))
        case .json:
            var out: Bytes = try text(item, withHeaders: true)
            out.append(0x0a)
            return out
        }
    }

    /// An item of a list or a row of a table, without what separates it from the others.
    func element(_ item: ReadItem, memo: TranscodingMemo? = nil) throws(APIError) -> EncodedObject {
        if wanted.media == .protobuf { return try message(item, memo) }
        let text: Bytes =
            switch wanted.form {
            case .full: try bytes(kind.custom == nil ? .listItem : .json, item)
            case .metadata: try text(item, withHeaders: false)
            case .table: try row(item)
            }
        if wanted.media == .json { return .whole(text[...]) }
        return .whole(YAML.bytes([try parse(text, item)])[...])
    }

    /// The same if it takes only a lookup.
    func cachedElement(_ item: ReadItem) -> EncodedObject? {
        guard wanted.media == .protobuf else { return nil }
        if let part: ArraySlice<UInt8> = metadataOfWhole(item) { return .whole(part) }
        if let known: EncodedObject = cachedMessage(item) { return known }
        guard isLong(item), case .cached(let object) = item.source, !object.omitsData,
            case .outline(let outline)? = cache?.content(key(.outline, item))
        else { return nil }
        return EncodedObject(outline, of: object.keyValue.value)
    }

    /// Adds nothing if it throws.
    func appendEvent(
        _ type: String, _ item: ReadItem, to out: inout Bytes, withHeaders: Bool,
        memo: TranscodingMemo? = nil
    ) throws(APIError) {
        if wanted.media == .protobuf {
            let message: EncodedObject = try message(item, memo)
            let (apiVersion, name): (String, String) = messageType
            if out.isEmpty { out.reserveCapacity(message.count + 128) }
            ProtobufEnvelope.beginEvent(
                type, messageBytes: message.count, apiVersion: apiVersion, kind: name, in: &out)
            message.append(to: &out)
            out += ProtobufEnvelope.end
            return
        }
        let object: Bytes = try text(item, withHeaders: withHeaders)
        if out.isEmpty { out.reserveCapacity(object.count + 128) }
        out += #"{"type":""#.utf8
        out += type.utf8
        out += #"","object":"#.utf8
        out += object
        out += "}\n".utf8
    }

    /// Speeds up the transcoding of this many neighbours, if that pays.
    func memo(count: Int) -> TranscodingMemo? {
        wanted.media == .protobuf && count > 4 ? TranscodingMemo() : nil
    }

    func key(_ form: RepresentationCache.Form, _ item: ReadItem) -> RepresentationCache.Key {
        RepresentationCache.Key(
            form, storeKey: item.key, revision: item.revision, shownRevision: item.shownRevision,
            checksum: item.checksum, scope: scope)
    }

    // MARK: Putting forms together

    private var messageType: (String, String) {
        wanted.form == .full
            ? (kind.apiVersion, kind.kind) : ("meta.k8s.io/v1", "PartialObjectMetadata")
    }

    private var messageForm: Form { wanted.form == .full ? .protobuf : .metadataProtobuf }

    private func isLong(_ item: ReadItem) -> Bool {
        item.valueBytes >= Self.longBytes && wanted.form == .full && cache != nil
            && !item.key.isEmpty
    }

    private func message(_ item: ReadItem, _ memo: TranscodingMemo? = nil) throws(APIError)
        -> EncodedObject
    {
        if let part: ArraySlice<UInt8> = metadataOfWhole(item) { return .whole(part) }
        guard isLong(item) else { return .whole(try bytes(messageForm, item, memo)[...]) }
        if let known: EncodedObject = cachedMessage(item) { return known }
        let outlined: EncodedObject? = try outlined(item)
        // Decoding base64 for each list costs less than the fresh memory to keep the result.
        if let outlined, use == .list { return outlined }
        let made: EncodedObject =
            if let outlined { outlined } else { .whole(try make(.protobuf, item, memo)[...]) }
        guard use != .event else { return made }
        let parts: [EncodedPart] = made.buffered
        cache?.keep(.parts(parts), for: key(.protobuf, item), isListed: use == .list)
        return .parts(parts)
    }

    private func cachedMessage(_ item: ReadItem) -> EncodedObject? {
        switch cache?.content(key(messageForm, item)) {
        case .bytes(let bytes): .whole(bytes[...])
        case .parts(let parts): .parts(parts)
        case .outline, nil: nil
        }
    }

    /// The message with its long base64 still in the stored value, which spares three copies.
    private func outlined(_ item: ReadItem) throws(APIError) -> EncodedObject? {
        guard kind.storageKind === kind, ProtobufOutline.suits(kind.message) else { return nil }
        let source: StoredItem = try item.stored(as: kind)
        if let known: ProtobufOutline = item.cachedObject?.outline,
            item.shownRevision == item.revision
        {
            return EncodedObject(known, of: source.stored.value)
        }
        let key: RepresentationCache.Key = key(.outline, item)
        if case .outline(let known)? = cache?.content(key) {
            return EncodedObject(known, of: source.stored.value)
        }
        guard let made = ProtobufOutline(source.stored, revision: source.revision, as: kind.message)
        else { return nil }
        cache?.keep(.outline(made), for: key, isListed: true)
        return EncodedObject(made, of: source.stored.value)
    }

    /// Field 1 of every stored kind is its metadata, which is all that a partial object has.
    private func metadataOfWhole(_ item: ReadItem) -> ArraySlice<UInt8>? {
        guard wanted.form != .full, kind.storageKind === kind,
            let whole: Bytes = cache?.find(key(.protobuf, item))
        else { return nil }
        var reader = ProtobufReader(whole, in: whole.indices)
        guard case (1, .bytes(let metadata))? = try? reader.field() else { return nil }
        let part: ArraySlice<UInt8> = whole[..<metadata.upperBound]
        // A slow client must not keep a large object in memory for a small part of it.
        return whole.count <= 2 * part.count ? part : Bytes(part)[...]
    }

    private func text(_ item: ReadItem, withHeaders: Bool) throws(APIError) -> Bytes {
        var out: Bytes = []
        switch wanted.form {
        case .full: return try bytes(.json, item)
        case .metadata: try appendPartialObject(item, to: &out)
        case .table:
            let metadata: JSON = ["resourceVersion": .string(String(item.shownRevision))]
            out = wanted.emptyList(kind, metadata: metadata, withHeaders: withHeaders).bytes()
            out.removeLast()
            out += #","rows":["#.utf8
            out += try row(item)
            out += "]}".utf8
        }
        return out
    }

    private func appendPartialObject(_ item: ReadItem, to out: inout Bytes) throws(APIError) {
        let metadata: Bytes = try bytes(.metadata, item)
        out.reserveCapacity(out.count + metadata.count + 96)
        out += partialStart
        out += metadata
        out.append(UInt8(ascii: "}"))
    }

    private func row(_ item: ReadItem) throws(APIError) -> Bytes {
        var shown: JSON = try parse(bytes(.columns, item), item)
        // A printer column may name it, and it is not stored.
        if kind.custom != nil, item.shownRevision > 0 {
            shown.set(.string(String(item.shownRevision)), at: "metadata", "resourceVersion")
        }
        var out: Bytes = []
        out.reserveCapacity(224)
        out += Self.cellsKey
        JSON.array(kind.rules.table.cells(shown, now: .now())).write(to: &out)
        out += Self.objectKey
        switch wanted.includedObject {
        case .none: out += "null".utf8
        case .metadata: try appendPartialObject(item, to: &out)
        case .object: out += try bytes(.json, item)
        }
        out.append(UInt8(ascii: "}"))
        return out
    }

    private func parse(_ text: Bytes, _ item: ReadItem) throws(APIError) -> JSON {
        do { return try JSON.parse(text) } catch { throw item.failure(.damaged(error.message)) }
    }

    // MARK: Making forms

    private func bytes(_ form: Form, _ item: ReadItem, _ memo: TranscodingMemo? = nil)
        throws(APIError) -> Bytes
    {
        // Copying these from the stored text costs less than the fresh memory to keep them.
        let isCopy: Bool =
            form == .metadata
            ? item.valueBytes <= 32 << 10
            : (form == .json || form == .listItem) && kind.storageKind === kind
        // Keeping a small form costs a get more than a later one is likely to save.
        let isSmallGet: Bool = use == .get && item.valueBytes < 4096
        guard !isSmallGet, !isCopy || use == .sharedEvent, let cache, !item.key.isEmpty else {
            return try make(form, item, memo)
        }
        let key: RepresentationCache.Key = key(form, item)
        if let known: Bytes = cache.find(key) { return known }
        let made: Bytes = try make(form, item, memo)
        if use != .event { cache.keep(made, for: key, isListed: use == .list) }
        return made
    }

    private func make(_ form: Form, _ item: ReadItem, _ memo: TranscodingMemo?) throws(APIError)
        -> Bytes
    {
        if form == .columns, let known: Bytes = item.cachedObject?.columns { return known }
        let needsData: Bool = form != .columns && form != .metadata && form != .metadataProtobuf
        let source: StoredItem = try item.stored(as: kind, needsData: needsData)
        switch form {
        case .converted: return source.stored.value
        case .columns: return kind.rules.table.excerpt.text(of: source.stored)
        case .json: return try source.text()
        case .listItem:
            if kind.storageKind === kind, source.revision > 0,
                let text = source.stored.wireBytes(revision: source.revision, without: typeMembers)
            {
                return text
            }
            var json: JSON = try source.document()
            for key in ["kind", "apiVersion"] { json[key] = nil }
            return json.bytes()
        case .protobuf, .outline:
            let text: Bytes = try source.text()
            if let direct = ProtobufEncoder.transcode(text, as: kind.message, memo: memo) {
                return direct
            }
            return try Representation.protobuf(source.document()).message
        case .metadata, .metadataProtobuf:
            var text: Bytes = form == .metadata ? [] : Bytes(#"{"metadata":"#.utf8)
            do {
                try source.stored.appendMetadata(to: &text, revision: source.revision)
            } catch {
                throw item.failure(error)
            }
            if form == .metadata { return text }
            text.append(UInt8(ascii: "}"))
            let name: String = "apimachinery.pkg.apis.meta.v1.PartialObjectMetadata"
            if let direct = ProtobufEncoder.transcode(text, as: name, memo: memo) { return direct }
            return try Representation.protobuf(wanted.metadataJSON(parse(text, item))).message
        }
    }
}
