import Basics
import Documents
import Kinds
import Objects

/// The fields of an object that are available without decoding it.
struct IndexedFields: Sendable {
    struct Owners: Sendable {
        var all: [String] = []
        var controller: String?
    }

    var name: String
    var uid: String = ""
    var nodeName: String = ""
    var labels: JSON?
    var owners: Owners = Owners()
}

/// Makes the bodies of one kind's objects, which share what they have in common.
package struct ObjectPacker: Sendable {
    private static let templatesMax: Int = 128
    private static let attemptsMax: Int = 4
    private static let sharedMax: Int = 256
    private static let sharedBytesMax: Int = 1024

    private struct Candidate: Sendable {
        let template: Template
        let size: Int
        var lastUse: Int
    }

    private let documents: DecodedDocuments?
    /// This many objects are kept whole, because sharing does not pay for a few.
    private let threshold: Int
    private var count: Int = 0
    /// Sorted by size: values of one shape have nearly the same.
    private var candidates: [Candidate] = []
    private var labels: [BytesKey: JSON] = [:]
    private var owners: [BytesKey: IndexedFields.Owners] = [:]

    package init(threshold: Int) {
        self.init(threshold: threshold, documents: nil)
    }

    init(threshold: Int, documents: DecodedDocuments?) {
        self.threshold = threshold
        self.documents = documents
    }

    mutating func body(
        _ stored: StoredValue, _ kind: ResourceKind, name: String, previousUID: String?
    ) -> ObjectBody {
        count += 1
        var fields: IndexedFields = scan(stored, name: name, isPod: kind == .pod)
        if let previousUID, previousUID.hasSameBytes(as: fields.uid) { fields.uid = previousUID }
        let size: Int = stored.value.count
        // A template outlives its object, which a Secret must not. The catalog of custom kinds
        // holds the whole values of definitions anyway.
        guard count > threshold, Template.sizes.contains(size), kind != .secret,
            kind != .customResourceDefinition
        else { return ObjectBody(stored.value, size: size, fields: fields, documents: documents) }
        let place: Int = candidates.firstIndex { $0.size >= size } ?? candidates.count
        var (below, above): (Int, Int) = (place - 1, place)
        for _ in 0..<min(Self.attemptsMax, candidates.count) {
            let down: Int = below >= 0 ? size - candidates[below].size : .max
            let up: Int = above < candidates.count ? candidates[above].size - size : .max
            let index: Int = down < up ? below : above
            if down < up { below -= 1 } else { above += 1 }
            let template: Template = candidates[index].template
            guard let delta: Bytes = template.delta(to: stored.value) else { continue }
            candidates[index].lastUse = count
            return ObjectBody(
                delta, size: size, fields: fields, template: template, documents: documents)
        }
        let whole = ObjectBody(stored.value, size: size, fields: fields, documents: documents)
        if let template = Template(whole) {
            candidates.insert(Candidate(template: template, size: size, lastUse: count), at: place)
        }
        if candidates.count > Self.templatesMax {
            let oldest: Int = candidates.reduce(count) { min($0, $1.lastUse) }
            candidates.removeAll { $0.lastUse == oldest }
        }
        return whole
    }

    private mutating func scan(_ stored: StoredValue, name: String, isPod: Bool) -> IndexedFields {
        let scanner = JSONScanner(bytes: stored.value)
        var fields = IndexedFields(name: name)
        let end: Int = scanner.members(at: stored.splicePoint - 1) { key, start in
            if scanner.isKey(key, "uid") {
                fields.uid = scanner.value(at: start)?.stringValue ?? ""
            } else if scanner.isKey(key, "labels") {
                fields.labels = sharedLabels(scanner.text(at: start))
            } else if scanner.isKey(key, "ownerReferences") {
                fields.owners = sharedOwners(scanner.text(at: start))
            }
            return true
        }
        if isPod,
            let spec: Int = scanner.member("spec", at: end + 1)
                ?? scanner.member("spec", at: StoredValue.headerBytes),
            let node: Int = scanner.member("nodeName", at: spec)
        {
            fields.nodeName = scanner.value(at: node)?.stringValue ?? ""
        }
        return fields
    }

    private mutating func sharedLabels(_ text: Bytes) -> JSON? {
        if let known: JSON = labels[BytesKey(text)] { return known }
        let parsed: JSON? = try? JSON.parse(text)
        if labels.count >= Self.sharedMax { labels.removeAll(keepingCapacity: true) }
        if count > threshold, text.count <= Self.sharedBytesMax { labels[BytesKey(text)] = parsed }
        return parsed
    }

    private mutating func sharedOwners(_ text: Bytes) -> IndexedFields.Owners {
        if let known: IndexedFields.Owners = owners[BytesKey(text)] { return known }
        let entries: [JSON] = (try? JSON.parse(text))?.elements ?? []
        let references: [OwnerReference] = entries.map { OwnerReference($0) }
        let parsed = IndexedFields.Owners(
            all: references.map(\.uid), controller: references.first(where: \.isController)?.uid)
        if owners.count >= Self.sharedMax { owners.removeAll(keepingCapacity: true) }
        if count > threshold, text.count <= Self.sharedBytesMax { owners[BytesKey(text)] = parsed }
        return parsed
    }
}
