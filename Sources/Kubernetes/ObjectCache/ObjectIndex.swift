import Documents

/// Maps an object to the keys that it can be looked up by.
///
/// Identity is equality, so keep an index in a `static let`. The function must depend only on the
/// object, and must not call the cache.
public final class ObjectIndex: Sendable, Hashable {
    let keys: @Sendable (CachedObject) -> [String]

    public init(_ keys: @escaping @Sendable (CachedObject) -> [String]) {
        self.keys = keys
    }

    public static let namespace: ObjectIndex = ObjectIndex { [$0.namespace] }
    /// Unbound pods are under the empty key.
    public static let node: ObjectIndex = ObjectIndex { [$0.nodeName] }
    /// Keys are the owners' UIDs.
    public static let owner: ObjectIndex = ObjectIndex { $0.ownerUIDs }
    /// Keys have the form `name=value`.
    public static let label: ObjectIndex = ObjectIndex { object in
        guard let labels: JSONObject = object.labels?.objectValue else { return [] }
        return labels.map { "\($0.key)=\($0.value.stringValue ?? "")" }
    }

    public static func == (left: ObjectIndex, right: ObjectIndex) -> Bool { left === right }

    public func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
