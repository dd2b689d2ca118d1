public import Basics
import Kinds
public import ObjectCache
public import Objects
public import Store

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
    /// The clock for silences and countdowns. It never jumps, and it stands still while the store
    /// is unreachable. It starts again, as the reconcilers do, when a plugin starts leading.
    public package(set) var uptime: MonotonicTime = MonotonicTime(nanoseconds: 0)
    /// For countdowns that start at a stored timestamp, and so go on under the next leader.
    public package(set) var clockSteps: ClockSteps = ClockSteps()
    private let namesOnly: [ResourceKind]
    /// If false, lookups by UID or owner scan the view.
    private let indexesOwners: Bool
    private var tables: [ResourceKind: ObjectTable] = [:]
    /// Objects of any kind that have an owner.
    private var owned: ObjectTable = ObjectTable(indexes: [.owner])
    private var byUID: [String: CachedObject] = [:]

    private static let orphan: ObjectIndex = ObjectIndex { object in
        object.controllerUID == nil ? [object.namespace] : []
    }

    /// Of the kinds in `namesOnly` the view holds metadata with the name and nothing else.
    public init(kinds: [ResourceKind], namesOnly: [ResourceKind] = []) {
        self.init(kinds: kinds, namesOnly: namesOnly, indexesOwners: true)
    }

    package init(kinds: [ResourceKind], namesOnly: [ResourceKind], indexesOwners: Bool) {
        self.namesOnly = namesOnly
        self.indexesOwners = indexesOwners
        setKinds(kinds)
        tables[.pod]?.register(.node)
    }

    /// Added kinds start empty. The objects of removed kinds are forgotten, not reported deleted.
    package mutating func setKinds(_ wanted: [ResourceKind]) {
        for kind in Set(kinds).subtracting(wanted) {
            _ = replaceAll([kind], with: [])
            tables[kind] = nil
        }
        for kind in wanted where !holds(kind) {
            tables[kind] = ObjectTable(
                indexes: indexesOwners ? [.namespace, .controller, Self.orphan] : [.namespace])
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

    public var count: Int { tables.values.reduce(0) { $0 + $1.count } }

    // MARK: Reading

    public subscript(_ reference: ObjectReference) -> Object? {
        object(reference.kind, reference.namespace, reference.name)
    }

    public func object(_ kind: ResourceKind, _ namespace: String, _ name: String) -> Object? {
        tables[kind]?[kind.key(namespace: namespace, name: name)]?.object
    }

    public func object(uid: String) -> Object? {
        entry(uid: uid)?.object
    }

    public func all(_ kind: ResourceKind) -> [Object] {
        resolve(entries(kind))
    }

    public func count(_ kind: ResourceKind) -> Int {
        tables[kind]?.count ?? 0
    }

    public func all(_ kind: ResourceKind, index: ObjectIndex, key: String) -> [Object] {
        resolve(entries(kind, index: index, key: key))
    }

    public func count(_ kind: ResourceKind, index: ObjectIndex, key: String) -> Int {
        tables[kind]?.count(index, key) ?? 0
    }

    public func all(_ kind: ResourceKind, in namespace: String) -> [Object] {
        all(kind, index: .namespace, key: namespace)
    }

    public func count(_ kind: ResourceKind, in namespace: String) -> Int {
        count(kind, index: .namespace, key: namespace)
    }

    /// Objects of any kind that name `uid` among their owners.
    public func dependents(ofUID uid: String) -> [Object] {
        resolve(dependentEntries(ofUID: uid))
    }

    public func dependentCount(ofUID uid: String) -> Int {
        indexesOwners ? owned.count(.owner, uid) : dependentEntries(ofUID: uid).count
    }

    /// Objects of `kind` whose controller is `uid`.
    public func controlled(_ kind: ResourceKind, byUID uid: String) -> [Object] {
        all(kind, index: .controller, key: uid)
    }

    /// Objects of `kind` in the namespace that have no controller.
    public func orphans(_ kind: ResourceKind, in namespace: String) -> [Object] {
        all(kind, index: Self.orphan, key: namespace)
    }

    public func pods(onNode node: String) -> [Object] {
        node.isEmpty ? [] : all(.pod, index: .node, key: node)
    }

    private func resolve(_ objects: [CachedObject]) -> [Object] {
        objects.sorted(by: Self.precedes).compactMap(\.object)
    }

    private static func precedes(_ left: CachedObject, _ right: CachedObject) -> Bool {
        left.precedes(right)
    }

    // MARK: Reading without decoding or sorting

    public func entry(_ reference: ObjectReference) -> CachedObject? {
        let kind: ResourceKind = reference.kind
        return tables[kind]?[kind.key(namespace: reference.namespace, name: reference.name)]
    }

    public func entry(uid: String) -> CachedObject? {
        if indexesOwners || uid.isEmpty { return byUID[uid] }
        return kinds.lazy.flatMap(entries).first { $0.uid == uid }
    }

    public func entries(_ kind: ResourceKind) -> [CachedObject] { tables[kind]?.objects ?? [] }

    public func entries(_ kind: ResourceKind, index: ObjectIndex, key: String) -> [CachedObject] {
        tables[kind]?.find(index, key) ?? []
    }

    public func dependentEntries(ofUID uid: String) -> [CachedObject] {
        indexesOwners
            ? owned.find(.owner, uid) : kinds.flatMap { entries($0, index: .owner, key: uid) }
    }

    // MARK: Writing

    /// Follows the cache, and returns what changed.
    public mutating func apply(_ update: CacheUpdate) -> [Change] {
        follow(update).compactMap(\.decoded)
    }

    package mutating func follow(_ update: CacheUpdate) -> [EntryChange] {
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
            if let change = replace(object.kind, event.keyValue.key, with: new)?.decoded {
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
        return replaceAll(kinds, with: objects).compactMap(\.decoded)
    }

    private func cached(_ keyValue: KeyValue) -> CachedObject? {
        guard let kind = ResourceKind.parse(key: keyValue.key)?.kind, holds(kind) else {
            return nil
        }
        return CachedObject(keyValue, kind: kind, nameOnly: namesOnly.contains(kind))
    }

    private mutating func replaceAll(
        _ replaced: [ResourceKind], with listed: [CachedObject]
    ) -> [EntryChange] {
        var gone: [CachedObject] = replaced.flatMap { entries($0) }
        if ClusterMutant.isOn(.listMissesDeletions) { gone = [] }
        if !gone.isEmpty {
            let kept: Set<BytesKey> = Set(listed.map { BytesKey($0.key) })
            gone.removeAll { kept.contains(BytesKey($0.key)) }
        }
        let deletions: [EntryChange] = gone.sorted(by: Self.precedes).compactMap {
            replace($0.kind, $0.key, with: nil)
        }
        return deletions + listed.compactMap { replace($0.kind, $0.key, with: $0) }
    }

    /// A value that is not an object counts as absent: what etcd clients put under /registry
    /// must not stop a controller.
    private mutating func replace(
        _ kind: ResourceKind, _ key: Bytes, with value: CachedObject?
    ) -> EntryChange? {
        guard holds(kind) else { return nil }
        let new: CachedObject? = value?.isValid == true ? value : nil
        let old: CachedObject? = tables[kind]?.replace(key, with: new)
        guard old !== new else { return nil }
        if indexesOwners { trackOwners(key, from: old, to: new) }
        if old?.revision == new?.revision, old?.keyValue.value == new?.keyValue.value { return nil }
        return EntryChange(kind: kind, old: old, new: new)
    }

    private mutating func trackOwners(_ key: Bytes, from old: CachedObject?, to new: CachedObject?)
    {
        if new?.ownerUIDs.isEmpty == false {
            owned.replace(key, with: new)
        } else if old?.ownerUIDs.isEmpty == false {
            owned.replace(key, with: nil)
        }
        if let old, old.uid != new?.uid, byUID[old.uid] === old { byUID[old.uid] = nil }
        if let new, !new.uid.isEmpty { byUID[new.uid] = new }
    }
}
