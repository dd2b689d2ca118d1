import Basics
import Documents
import Objects
import Store

/// An object as the store has it: bytes that can be copied to the client, decoded only on demand.
struct StoredItem: Sendable {
    let kind: ResourceKind
    let stored: StoredValue
    let revision: Int64

    init(kind: ResourceKind, keyValue: KeyValue) throws(APIError) {
        try self.init(
            kind: kind, key: keyValue.key, value: keyValue.value, revision: keyValue.modRevision)
    }

    init(kind: ResourceKind, key: Bytes, value: Bytes, revision: Int64) throws(APIError) {
        self.kind = kind
        self.revision = revision
        do {
            stored = try StoredValue(value)
        } catch {
            throw .internalError("key \(key.readable): \(error)")
        }
    }

    init(kind: ResourceKind, stored: StoredValue, revision: Int64) {
        (self.kind, self.stored, self.revision) = (kind, stored, revision)
    }

    /// The object as clients get it; what is not stored (a dry run) has no resource version.
    func document() throws(APIError) -> JSON { kind.fromStorage(try object().wireJSON) }

    /// The same as JSON text, which is copied if the object is stored in the served version.
    func text() throws(APIError) -> Bytes {
        guard kind.storageKind === kind else { return try document().bytes() }
        return revision > 0 ? stored.wireBytes(revision: revision) : Bytes(stored.body)
    }

    /// In the stored version, which may differ from `kind`.
    func object() throws(APIError) -> Object {
        do {
            return Object(kind: kind.storageKind, json: try stored.decode(), revision: revision)
        } catch {
            throw .internalError("\(kind.qualifiedPlural) at revision \(revision): \(error)")
        }
    }
}
