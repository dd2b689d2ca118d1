import Documents

/// Maps an object to the keys that it can be looked up by.
///
/// Identity is equality, so keep an index in a `static let`. The function must depend only on the
/// object, and must not call the cache.
public final class ObjectIndex: Sendable, Hashable {
    let keys: @Sendable (CachedObject) -> [String]
    /// A cheap sufficient condition for equal keys.
    let isUnchanged: @Sendable (CachedObject, CachedObject) -> Bool

    public convenience init(_ keys: @escaping @Sendable (CachedObject) -> [String]) {
        self.init(keys: keys, isUnchanged: { _, _ in false })
    }

    private init(
        keys: @escaping @Sendable (CachedObject) -> [String],
        isUnchanged: @escaping @Sendable (CachedObject, CachedObject) -> Bool
    ) {
        self.keys = keys
        self.isUnchanged = isUnchanged
    }

    public static let namespace: ObjectIndex = ObjectIndex(
        keys: { [$0.namespace] }, isUnchanged: { _, _ in true })
    /// Unbound pods are under the empty key.
    public static let node: ObjectIndex = ObjectIndex(
        keys: { [$0.nodeName] }, isUnchanged: { $0.nodeName == $1.nodeName })
    /// Keys are the owners' UIDs.
    public static let owner: ObjectIndex = ObjectIndex { $0.ownerUIDs }
    /// The key is the controlling owner's UID.
    public static let controller: ObjectIndex = ObjectIndex(
        keys: { object in object.controllerUID.map { [$0] } ?? [] },
        isUnchanged: { $0.controllerUID == $1.controllerUID })
    /// Keys have the form `name=value`.
    public static let label: ObjectIndex = ObjectIndex(
        keys: { object in
            guard let labels: JSONObject = object.labels?.objectValue else { return [] }
            return labels.map { "\($0.key)=\($0.value.stringValue ?? "")" }
        }, isUnchanged: { $0.labels == $1.labels })

    public static func == (left: ObjectIndex, right: ObjectIndex) -> Bool { left === right }

    public func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
