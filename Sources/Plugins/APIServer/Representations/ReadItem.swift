import Basics
import ObjectCache
import Objects
import Store

/// An object that a read has selected. Its value is not unpacked or verified until it is needed.
struct ReadItem: Sendable {
    enum Source: Sendable {
        case cached(CachedObject)
        case unverified(Bytes)
        case verified(Bytes)
    }

    /// Empty for what the store may never have held, which is not cached.
    let key: Bytes
    let revision: Int64
    /// The resource version that the client sees.
    var shownRevision: Int64
    var source: Source

    init(_ object: CachedObject) {
        (key, revision, shownRevision) = (object.key, object.revision, object.revision)
        source = object.isValid ? .cached(object) : .unverified(object.keyValue.value)
    }

    init(_ keyValue: KeyValue) {
        (key, revision, shownRevision) = (keyValue.key, keyValue.modRevision, keyValue.modRevision)
        source = .unverified(keyValue.value)
    }

    /// The result of a write, or a computed object.
    init(_ item: StoredItem, key: Bytes = []) {
        (self.key, revision, shownRevision) = (key, item.revision, item.revision)
        source = .verified(item.stored.value)
    }

    var valueBytes: Int {
        switch source {
        case .cached(let object): object.valueBytes
        case .unverified(let value), .verified(let value): value.count
        }
    }

    var checksum: UInt32 {
        switch source {
        case .cached(let object): object.checksum
        case .unverified(let value), .verified(let value):
            value.count < StoredValue.headerBytes ? 0 : StoredValue.checksum(inHeader: value)
        }
    }

    /// Throws if the value is damaged, or encrypted with a key that this server lacks.
    func stored(as kind: ResourceKind) throws(APIError) -> StoredItem {
        do throws(StoredValueError) {
            let stored: StoredValue =
                switch source {
                case .cached(let object): StoredValue(verified: object.keyValue.value)
                case .unverified(let value): try StoredValue(value)
                case .verified(let value): StoredValue(verified: value)
                }
            guard !stored.isSealed else { throw .sealed }
            return StoredItem(kind: kind, stored: stored, revision: shownRevision)
        } catch {
            throw failure(error)
        }
    }

    func failure(_ error: StoredValueError) -> APIError {
        .internalError("key \(key.readable): \(error)")
    }
}
