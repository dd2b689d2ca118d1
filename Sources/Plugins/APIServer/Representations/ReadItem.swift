import Basics
import ObjectCache
import Objects
import Store

/// An object that a read has selected. Its value is not unpacked or verified until it is needed.
struct ReadItem: Sendable {
    enum Source: Sendable {
        case cached(CachedObject)
        /// An object that omits its data, with its whole value from the store.
        case completed(CachedObject, WholeValue)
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

    var cachedObject: CachedObject? {
        switch source {
        case .cached(let object), .completed(let object, _): object
        case .unverified, .verified: nil
        }
    }

    /// Its object, if the whole value has yet to be read from the store.
    var objectWithoutData: CachedObject? {
        if case .cached(let object) = source, object.omitsData { object } else { nil }
    }

    var valueBytes: Int {
        switch source {
        case .cached(let object), .completed(let object, _): object.valueBytes
        case .unverified(let value), .verified(let value): value.count
        }
    }

    var checksum: UInt32 {
        switch source {
        case .cached(let object), .completed(let object, _): object.checksum
        case .unverified(let value), .verified(let value):
            value.count < StoredValue.headerBytes ? 0 : StoredValue.checksum(inHeader: value)
        }
    }

    /// Throws if the value is damaged, or encrypted with a key that this server lacks.
    /// Without `needsData`, the entries of a large Secret or ConfigMap may be null.
    func stored(as kind: ResourceKind, needsData: Bool = true) throws(APIError) -> StoredItem {
        guard !needsData || objectWithoutData == nil else {
            throw .internalError("key \(key.readable): its data was not read from the store")
        }
        do throws(StoredValueError) {
            let stored: StoredValue =
                switch source {
                case .cached(let object): StoredValue(verified: object.keyValue.value)
                case .unverified(let value): try StoredValue(value)
                case .completed(_, let whole): StoredValue(verified: whole.bytes)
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
