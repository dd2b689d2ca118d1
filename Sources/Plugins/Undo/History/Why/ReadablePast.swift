import Basics
import Diagnosis
import Documents
import Kinds
import ObjectCache
import Objects
import Rewinding
import Store

/// The retained revisions, as far as one caller may read them.
struct ReadablePast: RecordedPast {
    let past: Past
    let access: ReadAccess
    let values: PastValues
    /// The revision whose objects the findings quote, unless that is the present one.
    let quoted: Int64?

    /// Notes a read that is allowed for the audit log.
    func mayRead(_ id: ObjectID, at revision: Int64) async throws(APIError) -> Bool {
        let name = ObjectName(id)
        guard try await access.reach(name)?.oldest ?? .max <= revision else { return false }
        if let quoted, try await !values.mayShow(in: name.home, at: quoted) { return false }
        try await access.require(name, at: revision)
        return true
    }

    func objects(_ id: ObjectID, at revision: Int64) async throws(APIError) -> [Object] {
        if id.name.isEmpty {
            return try await objects(startingWith: id, at: revision).map(\.object)
        }
        guard try await mayRead(id, at: revision),
            let value = try await past.value(id.key, at: revision)
        else { return [] }
        return try Past.decode(value, id.kind).map { [$0] } ?? []
    }

    func objects(startingWith stem: ObjectID, at revision: Int64) async throws(APIError)
        -> [(object: Object, created: Int64)]
    {
        guard try await mayRead(ObjectID(stem.kind, stem.namespace), at: revision) else {
            return []
        }
        let keys =
            stem.name.isEmpty ? stem.kind.prefix(namespace: stem.namespace) : .prefix(stem.key)
        var found: [(object: Object, created: Int64)] = []
        try await past.scan(RangeRequest(keys, revision: revision)) {
            (value: KeyValue) throws(APIError) in
            guard let object = try Self.examined(value, stem.kind) else { return }
            found.append((object, value.createRevision))
        }
        return found
    }

    func revision(at time: WallTime) async throws(APIError) -> Int64 {
        try await past.revision(at: time)
    }

    func wasDeleted(_ id: ObjectID, after revision: Int64) async throws(APIError) -> Bool {
        var isFound = false
        try await past.deletions(in: .key(id.key), after: revision) { _ in isFound = true }
        return isFound
    }

    /// A stored object without the bulk that no rule reads; nil for an Event that none reads.
    static func examined(_ value: KeyValue, _ kind: ResourceKind) throws(APIError) -> Object? {
        // This spares most Events their decoding. It passes all that `DiagnosisView` reads.
        guard kind != .event || value.mentions(anyOf: ["Warning", "Killing"]) else { return nil }
        guard let json: JSON = try? StoredValue(value.value).decodeUnmanaged() else {
            // This names the damage.
            return try Past.decode(value, kind)
        }
        var object = Object(
            kind: Object(kind: kind, json: json).latestKind, json: json, revision: value.modRevision
        )
        guard kind == .secret || kind == .configMap else { return object }
        if ObjectID(object) != LocalRegistryRecord.id { object.metadata["annotations"] = nil }
        for part in ["data", "binaryData"] {
            for key in object.json[part]?.objectValue?.keys ?? [] where key != "tls.crt" {
                let text: String = object.json.path(part, key)?.stringValue ?? ""
                // A short setting may be an address. A lone newline stands for a value with one.
                if kind == .configMap, text.utf8.count <= 200 { continue }
                let isMarked: Bool = kind == .secret && DiagnosisView.endsInNewline(text)
                object.json.set(isMarked ? "Cg==" : "", at: part, key)
            }
        }
        return object
    }
}

extension ObjectName {
    init(_ id: ObjectID) { self.init(id.kind, namespace: id.namespace, name: id.name) }
}

extension ObjectID {
    init(_ name: ObjectName) { self.init(name.kind, name.namespace, name.name) }
}
