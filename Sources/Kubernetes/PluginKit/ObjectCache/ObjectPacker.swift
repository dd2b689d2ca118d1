import Basics
import Documents
import Kinds
import Objects

/// The fields of an object that are available without decoding it.
struct IndexedFields: Sendable {
    struct Owners: Sendable, Equatable {
        var all: [String] = []
        var controller: String?
    }

    var name: String
    var uid: String = ""
    var nodeName: String = ""
    var labels: JSON?
    var owners: Owners = Owners()
    var checksum: UInt32 = 0
    var phase: IndexedPhase?
}

/// Makes the bodies of one kind's objects, which share what they have in common.
package struct ObjectPacker: Sendable {
    private static let labels: SharedValues<JSON?> = SharedValues(bytesMax: 512 << 10)
    private static let owners: SharedValues<IndexedFields.Owners> = SharedValues(
        bytesMax: 512 << 10)

    private let documents: DecodedDocuments?
    /// This many objects are kept whole, because sharing does not pay for a few.
    private let threshold: Int
    private var count: Int = 0
    private var templates: TemplatePool = TemplatePool()

    package init(threshold: Int) {
        self.init(threshold: threshold, documents: nil)
    }

    init(threshold: Int, documents: DecodedDocuments?) {
        self.threshold = threshold
        self.documents = documents
    }

    /// Frees the labels and owners of deleted objects. Those that remain keep sharing theirs.
    static func sweep() {
        labels.removeAll()
        owners.removeAll()
    }

    /// `previous` is the body of an earlier object of the same key.
    mutating func body(
        _ stored: StoredValue, _ kind: ResourceKind, name: String, previous: ObjectBody?,
        abridges: Bool
    ) -> ObjectBody {
        count += 1
        var fields = IndexedFields(name: name)
        let size: Int = stored.value.count
        if abridges, let text: Bytes = Abridgement.text(of: stored) {
            scan(JSONScanner(bytes: text), at: Abridgement.metadataStart, previous, into: &fields)
            return ObjectBody(text, size: size, fields: fields, isAbridged: true, documents: nil)
        }
        let scanner = JSONScanner(bytes: stored.value)
        let (end, managers): (Int, Int?) = scan(
            scanner, at: stored.splicePoint - 1, previous, into: &fields)
        fields.checksum = StoredValue.checksum(inHeader: stored.value)
        if kind == .pod { Self.scanPod(scanner, after: end, into: &fields) }
        if size > Template.sizes.upperBound, kind == .secret || kind == .configMap {
            // The checksum has just brought the value into the processor's cache.
            let columns: Bytes = kind.rules.table.excerpt.text(of: stored)
            return ObjectBody(
                stored.value, size: size, fields: fields,
                columns: columns.count <= size / 32 ? columns : nil, documents: documents)
        }
        // A template outlives its object, which a Secret must not. The catalog of custom kinds
        // holds the whole values of definitions anyway.
        guard count > threshold, Template.sizes.contains(size), kind != .secret,
            kind != .customResourceDefinition
        else { return ObjectBody(stored.value, size: size, fields: fields, documents: documents) }
        let family: Int = fields.owners.controller?.hashValue ?? Self.shape(scanner, managers)
        if let (template, delta) = templates.fit(stored.value, family: family, replacing: previous)
        {
            return ObjectBody(
                delta, size: size, fields: fields, template: template, documents: documents)
        }
        let whole = ObjectBody(stored.value, size: size, fields: fields, documents: documents)
        templates.add(whole, family: family)
        return whole
    }

    private static func scanPod(
        _ scanner: JSONScanner, after end: Int, into fields: inout IndexedFields
    ) {
        var position: Int = end
        // One pass over each part, since the status follows the spec.
        func text(_ part: String, _ field: String) -> String {
            guard
                let start: Int = scanner.member(part, at: position + 1)
                    ?? scanner.member(part, at: StoredValue.headerBytes)
            else { return "" }
            var found: String?
            position = scanner.members(at: start) { key, value in
                if scanner.isKey(key, field) { found = scanner.value(at: value)?.stringValue }
                return found == nil || part == "spec"
            }
            return found ?? ""
        }
        fields.nodeName = text("spec", "nodeName")
        fields.phase = IndexedPhase(rawValue: text("status", "phase"))
    }

    /// A hash of the first manager's set of fields, which names keys but no values.
    private static func shape(_ scanner: JSONScanner, _ managers: Int?) -> Int {
        guard let managers, let start: Int = scanner.member("fieldsV1", at: managers + 1) else {
            return 0
        }
        return Int(CRC32C.checksum(scanner.bytes[start..<scanner.end(ofValue: start)]))
    }

    /// Reads the metadata. Returns its end, and the start of its `managedFields`.
    @discardableResult private func scan(
        _ scanner: JSONScanner, at metadata: Int, _ previous: ObjectBody?,
        into fields: inout IndexedFields
    ) -> (end: Int, managers: Int?) {
        var managers: Int?
        let end: Int = scanner.members(at: metadata) { key, start in
            if scanner.isKey(key, "uid") {
                fields.uid = scanner.value(at: start)?.stringValue ?? ""
            } else if scanner.isKey(key, "labels") {
                fields.labels = shared(
                    scanner.text(at: start), Self.labels, previous?.fields.labels
                ) { try? JSON.parse($0) }
            } else if scanner.isKey(key, "ownerReferences") {
                fields.owners = shared(
                    scanner.text(at: start), Self.owners, previous?.fields.owners, Self.parseOwners)
            } else if scanner.isKey(key, "managedFields") {
                managers = start
            }
            return true
        }
        if let uid = previous?.fields.uid, uid.hasSameBytes(as: fields.uid) { fields.uid = uid }
        return (end, managers)
    }

    /// What the table has forgotten is still shared through the object's previous revision.
    private func shared<Value: Equatable>(
        _ text: Bytes, _ table: SharedValues<Value>, _ previous: Value?, _ parse: (Bytes) -> Value
    ) -> Value {
        guard count > threshold else { return parse(text) }
        return table.value(of: text) { text in
            let parsed: Value = parse(text)
            if let previous, previous == parsed { return previous }
            return parsed
        }
    }

    private static func parseOwners(_ text: Bytes) -> IndexedFields.Owners {
        let entries: [JSON] = (try? JSON.parse(text))?.elements ?? []
        let references: [OwnerReference] = entries.map { OwnerReference($0) }
        return IndexedFields.Owners(
            all: references.map(\.uid), controller: references.first(where: \.isController)?.uid)
    }
}
