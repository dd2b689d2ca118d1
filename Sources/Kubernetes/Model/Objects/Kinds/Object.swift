public import Basics
public import Documents
public import Store

/// An API object and the revision it was last written at.
public struct Object: Sendable, Hashable {
    public let kind: ResourceKind
    /// Without `metadata.resourceVersion`.
    public var json: JSON
    /// The store's revision of the latest write; 0 for an object that is not stored.
    public var revision: Int64

    public init(kind: ResourceKind, json: JSON, revision: Int64 = 0) {
        self.kind = kind
        self.json = json
        self.revision = revision
        if self.json["metadata"]?["resourceVersion"] != nil {
            self.json.set(nil, at: "metadata", "resourceVersion")
        }
    }

    /// Decodes what the store holds under a key of this kind.
    public static func decode(
        _ keyValue: KeyValue, as kind: ResourceKind
    ) throws(ObjectError) -> Object {
        do throws(StoredValueError) {
            let json = try StoredValue(keyValue.value).decode()
            return Object(kind: kind, json: json, revision: keyValue.modRevision)
        } catch {
            throw ObjectError(key: keyValue.key, reason: error.description)
        }
    }

    public func encodeStored() -> Bytes { StoredValue.encode(json) }

    /// The object as clients get it, resource version included when it is stored.
    public var wireJSON: JSON {
        var copy = json
        if revision > 0 {
            copy.set(.string(String(revision)), at: "metadata", "resourceVersion")
        }
        return copy
    }

    public var key: Bytes { kind.key(namespace: namespace, name: name) }
}

/// A value of the store that is not the object its key promises.
public struct ObjectError: Error, Sendable, Hashable, CustomStringConvertible {
    public let key: Bytes
    public let reason: String

    public init(key: Bytes, reason: String) {
        self.key = key
        self.reason = reason
    }

    public var description: String { "\(key.readable): \(reason)" }
}
