public import Basics
public import Documents
import Kinds
public import Objects
public import Store
import Synchronization

/// One revision of an object: its stored value and the fields that indexes need.
///
/// The whole document is decoded on first use, shared by all readers, and released when idle.
/// Identity is equality.
public final class CachedObject: Sendable, Hashable {
    public let kind: ResourceKind
    public let key: Bytes
    public let namespace: String
    public let revision: Int64
    private let createRevision: Int64
    private let version: Int64
    private let lease: Int64
    /// Nil if only the name is kept.
    let body: ObjectBody?
    /// Where the name starts in the key; its end if it has none.
    private let nameStart: Int32
    /// False for anything else that an etcd client wrote under the kind's prefix.
    public let isValid: Bool

    /// With `nameOnly` the value is dropped, and the object has only its name and namespace.
    public convenience init(_ keyValue: KeyValue, kind: ResourceKind, nameOnly: Bool = false) {
        var packer = ObjectPacker(threshold: .max)
        self.init(keyValue, kind: kind, nameOnly: nameOnly, previous: nil, &packer)
    }

    /// Shares its names with `previous`, an earlier object of the same key.
    package init(
        _ keyValue: KeyValue, kind: ResourceKind, nameOnly: Bool, previous: CachedObject?,
        abridgement: Abridgement? = nil, _ packer: inout ObjectPacker
    ) {
        let (namespace, name): (String, String) =
            previous.map { ($0.namespace, $0.name) } ?? Self.names(keyValue.key, kind)
        self.kind = kind
        self.namespace = namespace
        key = previous?.key ?? keyValue.key
        nameStart = Int32(clamping: keyValue.key.count - name.utf8.count)
        revision = keyValue.modRevision
        createRevision = keyValue.createRevision
        version = keyValue.version
        lease = keyValue.lease
        if nameOnly {
            body = nil
            isValid = !name.isEmpty
        } else if !name.isEmpty, let stored = try? StoredValue(keyValue.value), !stored.isSealed {
            body = packer.body(
                stored, kind, name: name, previous: previous?.body,
                abridges: abridgement?.spares(kind, namespace, name, stored) == false)
            isValid = true
        } else {
            body = ObjectBody(
                keyValue.value, size: keyValue.value.count, fields: IndexedFields(name: name),
                documents: nil)
            isValid = false
        }
    }

    private init(_ other: CachedObject, body: ObjectBody) {
        (kind, key, namespace) = (other.kind, other.key, other.namespace)
        (revision, createRevision) = (other.revision, other.createRevision)
        (version, lease) = (other.version, other.lease)
        (nameStart, isValid, self.body) = (other.nameStart, other.isValid, body)
    }

    /// For a whole object of one of `OmittedData.kinds`. Nil unless it is large.
    var withoutData: CachedObject? {
        OmittedData.body(of: self).map { CachedObject(self, body: $0) }
    }

    /// Whether its value and document have null for each entry of the data. Its size and checksum
    /// are still those of the stored value. Only a reader that needs no data gets such objects.
    package var omitsData: Bool { body?.omitted != nil }

    /// The outline of the stored value at its own revision, if that was made in advance.
    package var outline: ProtobufOutline? { body?.omitted?.outline }

    /// Whether this valid object was made from what the store has returned. A store that was
    /// restored from a backup uses its revisions again.
    package func isCopy(of stored: KeyValue) -> Bool {
        stored.modRevision == revision && stored.value.count == valueBytes
            && StoredValue.checksum(inHeader: stored.value) == checksum
    }

    /// What a cache with this abridgement would hold of a whole object.
    package func abridged(by abridgement: Abridgement?) -> CachedObject {
        guard abridgement != nil else { return self }
        var packer = ObjectPacker(threshold: .max)
        return CachedObject(
            keyValue, kind: kind, nameOnly: false, previous: self, abridgement: abridgement, &packer
        )
    }

    /// The name is empty if the key is not that of an object.
    private static func names(_ key: Bytes, _ kind: ResourceKind) -> (String, String) {
        let prefix: Int = "/registry//".utf8.count + kind.storagePath.utf8.count
        var rest: ArraySlice<UInt8> = key.dropFirst(prefix)
        var namespace: String = ""
        if kind.isNamespaced {
            guard let slash: Int = rest.firstIndex(of: UInt8(ascii: "/")) else { return ("", "") }
            namespace = text(rest[..<slash])
            guard !namespace.isEmpty else { return ("", "") }
            rest = rest[(slash + 1)...]
        }
        return (namespace, rest.contains(UInt8(ascii: "/")) ? "" : text(rest))
    }

    private static func text(_ bytes: ArraySlice<UInt8>) -> String {
        if bytes.allSatisfy({ $0 < 0x80 }) { return String(decoding: bytes, as: UTF8.self) }
        return String(validating: bytes, as: UTF8.self) ?? ""
    }

    /// Each call may assemble a new copy of the value.
    public var keyValue: KeyValue {
        KeyValue(
            key: key, value: body?.value ?? [], createRevision: createRevision,
            modRevision: revision, version: version, lease: lease)
    }

    public var name: String {
        body?.fields.name ?? String(decoding: key[Int(nameStart)...], as: UTF8.self)
    }
    public var uid: String { body?.fields.uid ?? "" }
    /// Empty unless this is a bound pod.
    public var nodeName: String { body?.fields.nodeName ?? "" }
    public var labels: JSON? { body?.fields.labels }
    public var ownerUIDs: [String] { body?.fields.owners.all ?? [] }
    public var controllerUID: String? { body?.fields.owners.controller }
    /// The size of the stored value.
    public var valueBytes: Int { body?.size ?? 0 }
    /// What is held of the value, apart from its template.
    package var heldBytes: Int { body?.bytes.count ?? 0 }

    /// The excerpt for its kind's table, if that was cut in advance.
    package var columns: Bytes? { body?.columns }

    /// Its size as an item of a protobuf list, once such a list has noted it.
    public var protobufBytes: Int? {
        let noted: Int32 = body?.protobufBytes.load(ordering: .relaxed) ?? 0
        return noted > 0 ? Int(noted) : nil
    }

    public func note(protobufBytes: Int) { body?.note(protobufBytes: protobufBytes) }

    /// Nil unless this is a pod in one of the usual phases.
    public var phase: IndexedPhase? { body?.fields.phase }
    /// That of the stored value, if this is valid.
    package var checksum: UInt32 { body?.fields.checksum ?? 0 }

    /// Nil if the value is not an object.
    public var object: Object? {
        // Definitions are large and rarely read.
        object(keeps: kind != .customResourceDefinition)
    }

    /// The same for a reader that passes over many objects once: the document is not kept.
    public var transientObject: Object? { object(keeps: false) }

    private func object(keeps: Bool) -> Object? {
        guard isValid else { return nil }
        guard let body else {
            var metadata: JSON = ["name": .string(name)]
            if kind.isNamespaced { metadata["namespace"] = .string(namespace) }
            return Object(kind: kind, json: ["metadata": metadata], revision: revision)
        }
        let json: JSON? = keeps ? body.json : body.decode()
        return json.map { Object(kind: kind, json: $0, revision: revision) }
    }

    /// Orders by namespace, name and kind.
    public func precedes(_ other: CachedObject) -> Bool {
        if namespace != other.namespace { return namespace < other.namespace }
        return order(from: Int(nameStart), other, from: Int(other.nameStart))
            ?? (kind.plural < other.kind.plural)
    }

    /// Whether the key's rest sorts before that of the other; nil if they are equal.
    func order(from start: Int, _ other: CachedObject, from otherStart: Int) -> Bool? {
        let length: Int = key.matchLength(at: start, other.key, at: otherStart)
        let (left, right): (Int, Int) = (start + length, otherStart + length)
        if left == key.count { return right == other.key.count ? nil : true }
        return right < other.key.count && key[left] < other.key[right]
    }

    public static func == (left: CachedObject, right: CachedObject) -> Bool { left === right }

    public func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
