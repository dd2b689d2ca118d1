import Basics
public import Keyspace
import Kinds
public import ObjectCache
public import Objects

/// The objects of some kinds, all as they stood at one revision of the store.
///
/// What the view does not hold does not exist at `revision`. It is filled by a list at a
/// revision and then moves by whole watch batches, so that no reader sees half a commit. Behind
/// the node gate this holds for each kind separately.
///
/// The objects are shared with the process's cache. Results are sorted by namespace and name.
public struct ClusterView: Sendable {
    public private(set) var revision: Int64 = 0
    public private(set) var kinds: [ResourceKind] = []
    private let namesOnly: [ResourceKind]
    private var tables: [ResourceKind: ObjectTable] = [:]
    /// Objects of any kind that have an owner.
    private var owned: ObjectTable = ObjectTable(indexes: [.owner])
    private var byUID: [String: CachedObject] = [:]

    private static let controller: ObjectIndex = ObjectIndex { object in
        object.controllerUID.map { [$0] } ?? []
    }
    private static let orphan: ObjectIndex = ObjectIndex { object in
        object.controllerUID == nil ? [object.namespace] : []
    }

    /// Of the kinds in `namesOnly` the view holds metadata with the name and nothing else.
    public init(kinds: [ResourceKind], namesOnly: [ResourceKind] = []) {
        self.namesOnly = namesOnly
        setKinds(kinds)
        tables[.pod]?.register(.node)
    }

    /// Added kinds start empty. The objects of removed kinds are forgotten, not reported deleted.
    mutating func setKinds(_ wanted: [ResourceKind]) {
        for kind in Set(kinds).subtracting(wanted) {
            _ = replaceAll([kind], with: [])
            tables[kind] = nil
        }
        for kind in wanted where !holds(kind) {
            tables[kind] = ObjectTable(indexes: [.namespace, Self.controller, Self.orphan])
        }
        kinds = wanted
    }

    /// Maintains these indexes for `all(_:index:key:)`, which otherwise scans the kind.
    public mutating func register(_ indexes: [ResourceKind: [ObjectIndex]]) {
        for (kind, list) in indexes {
            for index in list { tables[kind]?.register(index) }
        }
    }

    public func holds(_ kind: ResourceKind) -> Bool {
        tables[kind] != nil
    }

    public var count: Int { tables.values.reduce(0) { $0 + $1.objects.count } }

    // MARK: Reading

    public subscript(_ reference: ObjectReference) -> Object? {
        object(reference.kind, reference.namespace, reference.name)
    }

    public func object(_ kind: ResourceKind, _ namespace: String, _ name: String) -> Object? {
        tables[kind]?.objects[kind.key(namespace: namespace, name: name)]?.object
    }

    public func object(uid: String) -> Object? {
        byUID[uid]?.object
    }

    public func all(_ kind: ResourceKind) -> [Object] {
        tables[kind].map { resolve($0.objects.values) } ?? []
    }

    public func count(_ kind: ResourceKind) -> Int {
        tables[kind]?.objects.count ?? 0
    }

    public func all(_ kind: ResourceKind, index: ObjectIndex, key: String) -> [Object] {
        tables[kind].map { resolve($0.find(index, key)) } ?? []
    }

    public func count(_ kind: ResourceKind, index: ObjectIndex, key: String) -> Int {
        tables[kind]?.find(index, key).count ?? 0
    }

    public func all(_ kind: ResourceKind, in namespace: String) -> [Object] {
        all(kind, index: .namespace, key: namespace)
    }

    public func count(_ kind: ResourceKind, in namespace: String) -> Int {
        count(kind, index: .namespace, key: namespace)
    }

    /// Objects of any kind that name `uid` among their owners.
    public func dependents(ofUID uid: String) -> [Object] {
        resolve(owned.find(.owner, uid))
    }

    public func dependentCount(ofUID uid: String) -> Int {
        owned.find(.owner, uid).count
    }

    /// Objects of `kind` whose controller is `uid`.
    public func controlled(_ kind: ResourceKind, byUID uid: String) -> [Object] {
        all(kind, index: Self.controller, key: uid)
    }

    /// Objects of `kind` in the namespace that have no controller.
    public func orphans(_ kind: ResourceKind, in namespace: String) -> [Object] {
        all(kind, index: Self.orphan, key: namespace)
    }

    public func pods(onNode node: String) -> [Object] {
        node.isEmpty ? [] : all(.pod, index: .node, key: node)
    }

    private func resolve(_ objects: some Sequence<CachedObject>) -> [Object] {
        objects.sorted(by: Self.precedes).compactMap(\.object)
    }

    private static func precedes(_ left: CachedObject, _ right: CachedObject) -> Bool {
        if left.namespace != right.namespace { return left.namespace < right.namespace }
        if left.name != right.name { return left.name < right.name }
        return left.kind.plural < right.kind.plural
    }

    // MARK: Writing

    /// Follows the cache, and returns what changed.
    public mutating func apply(_ update: CacheUpdate) -> [Change] {
        switch update {
        case .events(let batch):
            revision = max(revision, batch.revision)
            return batch.events.compactMap { replace($0.kind, $0.key, with: $0.new) }
        case .snapshot(let listed, let listedRevision):
            revision = listedRevision
            let replaced: [ResourceKind] = kinds.filter { listed[$0] != nil }
            let objects: [CachedObject] = replaced.flatMap {
                listed[$0, default: []].sorted(by: Self.precedes)
            }
            return replaceAll(replaced, with: objects)
        }
    }

    /// Moves the view to the end of a watch batch; answers what changed, in revision order.
    public mutating func apply(_ batch: WatchBatch) -> [Change] {
        var changes: [Change] = []
        for event in batch.events where event.keyValue.modRevision > revision {
            guard let object = cached(event.keyValue) else { continue }
            let new = event.kind == .put ? object : nil
            if let change = replace(object.kind, event.keyValue.key, with: new) {
                changes.append(change)
            }
        }
        revision = max(revision, batch.revision)
        return changes
    }

    /// The object of a key as the view holds it; nil for a value that is not an object.
    public func decode(_ keyValue: KeyValue) -> Object? {
        cached(keyValue)?.object
    }

    /// Replaces everything by a list taken at `revision`; answers the differences, deletions
    /// first.
    public mutating func reset(to listed: [Object], revision: Int64) -> [Change] {
        self.revision = revision
        let objects: [CachedObject] = listed.compactMap { object in
            cached(
                KeyValue(
                    key: object.key, value: object.encodeStored(), createRevision: 0,
                    modRevision: object.revision, version: 0))
        }
        return replaceAll(kinds, with: objects)
    }

    private func cached(_ keyValue: KeyValue) -> CachedObject? {
        guard let kind = ResourceKind.parse(key: keyValue.key)?.kind, holds(kind) else {
            return nil
        }
        return CachedObject(keyValue, kind: kind, nameOnly: namesOnly.contains(kind))
    }

    private mutating func replaceAll(
        _ replaced: [ResourceKind], with listed: [CachedObject]
    ) -> [Change] {
        let kept: Set<Bytes> = Set(listed.map(\.keyValue.key))
        let gone: [CachedObject] = replaced.compactMap { tables[$0] }.flatMap { table in
            table.objects.values.filter { !kept.contains($0.keyValue.key) }
        }
        let deletions: [Change] = gone.sorted(by: Self.precedes).compactMap {
            replace($0.kind, $0.keyValue.key, with: nil)
        }
        return deletions + listed.compactMap { replace($0.kind, $0.keyValue.key, with: $0) }
    }

    /// A value that is not an object counts as absent: what etcd clients put under /registry
    /// must not stop a controller.
    private mutating func replace(
        _ kind: ResourceKind, _ key: Bytes, with value: CachedObject?
    ) -> Change? {
        guard holds(kind) else { return nil }
        let new: CachedObject? = value?.isValid == true ? value : nil
        let old: CachedObject? = tables[kind]?.replace(key, with: new)
        owned.replace(key, with: new?.ownerUIDs.isEmpty == false ? new : nil)
        if let old, byUID[old.uid] === old { byUID[old.uid] = nil }
        if let new, !new.uid.isEmpty { byUID[new.uid] = new }
        if old?.revision == new?.revision, old?.keyValue.value == new?.keyValue.value { return nil }
        let (before, after): (Object?, Object?) = (old?.object, new?.object)
        return before == nil && after == nil ? nil : Change(old: before, new: after)
    }
}
