package import Basics
package import ClusterView
import Documents
import Kinds
import ObjectCache
package import Objects
package import Store

/// Decides which objects the network process keeps a copy of, within a number of bytes. Pure.
///
/// When the copies do not fit, the largest namespace gives up the newest object of its largest
/// kind. So a namespace within an equal share loses nothing. Only a few refused objects are
/// remembered, because their number has no bound, and it takes a new list to bring them back.
package struct CopyLedger: Sendable {
    private struct Copy: Sendable {
        let key: Bytes
        let createRevision: Int64
        let bytes: Int
        let isGuard: Bool
        let guarded: [MissingGuard.Place]
        /// Without its message.
        let refusal: EventRecord

        func precedes(_ revision: Int64, _ other: Bytes) -> Bool {
            createRevision != revision ? createRevision < revision : isOrderedBefore(key, other)
        }
    }

    /// The objects of one kind in one namespace.
    private struct Group: Sendable {
        /// Oldest first.
        var copies: [Copy] = []
        var createRevisions: [BytesKey: Int64] = [:]
        var bytes: Int = 0
        /// Some of the refused objects, by key.
        var refusals: [BytesKey: EventRecord] = [:]
        var isIncomplete: Bool = false
        /// Nil unless a guard is refused.
        var unguarded: [MissingGuard.Place]?

        mutating func insert(_ copy: Copy) {
            copies.insert(copy, at: position(copy.createRevision, copy.key))
            createRevisions[BytesKey(copy.key)] = copy.createRevision
            bytes += copy.bytes
        }

        mutating func remove(_ key: Bytes) -> Copy? {
            guard let revision = createRevisions.removeValue(forKey: BytesKey(key)) else {
                return nil
            }
            let copy: Copy = copies.remove(at: position(revision, key))
            bytes -= copy.bytes
            return copy
        }

        private func position(_ revision: Int64, _ key: Bytes) -> Int {
            var (low, high): (Int, Int) = (0, copies.count)
            while low < high {
                let middle: Int = (low + high) / 2
                if copies[middle].precedes(revision, key) {
                    low = middle + 1
                } else {
                    high = middle
                }
            }
            return low
        }
    }

    private struct Namespace: Sendable {
        var groups: [ResourceKind: Group] = [:]
        var bytes: Int = 0
    }

    /// What is known of the refused objects of one kind.
    private struct Shortage: Sendable {
        /// What was free after the last refusal or list.
        var roomBytes: Int
        var smallestBytes: Int
        /// Whether a namespace with refused objects has lost an object or got one back.
        var hasEased: Bool = false
    }

    private static let refusalsMax: Int = 20

    private let limitBytes: Int
    package private(set) var heldBytes: Int = 0
    private var namespaces: [String: Namespace] = [:]
    private var shortages: [ResourceKind: Shortage] = [:]
    private var changes: [ResourceKind: [Event]] = [:]

    package init(limitBytes: Int) { self.limitBytes = limitBytes }

    /// An event without a message for some refused objects of each kind and namespace.
    package var refusals: [EventRecord] {
        guard !shortages.isEmpty else { return [] }
        return namespaces.values.flatMap { $0.groups.values.flatMap(\.refusals.values) }
    }

    func refusesObjects(in namespace: String) -> Bool {
        namespaces[namespace]?.groups.values.contains { $0.isIncomplete } == true
    }

    /// The kinds whose readers have changes to take, or should list again.
    var kindsWithNews: Set<ResourceKind> {
        Set(changes.keys).union(shortages.keys.filter(needsList))
    }

    /// Whether a list of the kind may bring a refused object back, or end a refusal.
    package func needsList(_ kind: ResourceKind) -> Bool {
        guard let shortage = shortages[kind] else { return false }
        return shortage.hasEased
            || limitBytes - heldBytes - shortage.roomBytes >= shortage.smallestBytes
    }

    /// Forgets the kind. Its objects then come through `put`.
    package mutating func beginList(of kind: ResourceKind) {
        for name in Array(namespaces.keys) {
            guard let group = namespaces[name]?.groups.removeValue(forKey: kind) else { continue }
            charge(-group.bytes, to: name)
            if namespaces[name]?.groups.isEmpty == true { namespaces[name] = nil }
        }
        (shortages[kind], changes[kind]) = (nil, nil)
    }

    package mutating func endList(of kind: ResourceKind) {
        let room: Int = limitBytes - heldBytes
        shortages[kind]?.roomBytes = room
        shortages[kind]?.hasEased = false
    }

    /// Takes a new version of an object, and `stored`, which is the same as a value of the store.
    /// A guard that is refused gets a `MissingGuard` in its place.
    package mutating func put(_ object: Object, _ stored: KeyValue, isGuard: Bool) {
        let (kind, name): (ResourceKind, String) = (object.kind, object.namespace)
        var refusal = EventRecord(.warning, "MemoryBudgetExceeded", "", about: object)
        refusal.revision = 0
        let copy = Copy(
            key: stored.key, createRevision: stored.createRevision,
            bytes: Self.bytes(of: object.json, storedBytes: stored.value.count), isGuard: isGuard,
            guarded: isGuard ? MissingGuard.places(in: object) : [], refusal: refusal)
        let old: Copy? = remove(stored.key, kind, name)
        namespaces[name, default: Namespace()].groups[kind, default: Group()].insert(copy)
        charge(copy.bytes, to: name)
        var isKept: Bool = true
        while heldBytes > limitBytes {
            // One that could never fit displaces no other.
            let victim: Copy? = isKept && copy.bytes > limitBytes ? copy : newestOfLargest
            guard let victim else { break }
            let isNew: Bool = victim.key == copy.key
            if isNew { isKept = false }
            refuse(victim, wasShown: !isNew || old != nil)
        }
        assert(heldBytes <= limitBytes)
        guard isKept else { return }
        changes[kind, default: []].append(Event(kind: .put, keyValue: stored))
        if copy.bytes < old?.bytes ?? 0 || old == nil && stored.version > 1 {
            noteEasing(for: stored.key, kind, name)
        }
    }

    package mutating func delete(_ key: Bytes, of kind: ResourceKind, in namespace: String) {
        if remove(key, kind, namespace) != nil { showDeletion(of: key, kind) }
        noteEasing(for: key, kind, namespace)
        guard let group = namespaces[namespace]?.groups[kind], group.copies.isEmpty,
            !group.isIncomplete
        else { return }
        namespaces[namespace]?.groups[kind] = nil
        if namespaces[namespace]?.groups.isEmpty == true { namespaces[namespace] = nil }
    }

    /// What has become of the kind's copies since the last call. Its reader must apply all at once.
    package mutating func takeChanges(of kind: ResourceKind) -> [Event] {
        changes.removeValue(forKey: kind) ?? []
    }

    /// The value is held by the cache, as a document, and twice more while it is saved or listed.
    private static func bytes(of json: JSON, storedBytes: Int) -> Int {
        1_024 + 4 * storedBytes + 64 * valueCount(json)
    }

    private static func valueCount(_ json: JSON) -> Int {
        switch json {
        case .array(let items): items.reduce(1) { $0 + valueCount($1) }
        case .object(let fields): fields.members.reduce(1) { $0 + valueCount($1.value) }
        default: 1
        }
    }

    private var newestOfLargest: Copy? {
        let largest = namespaces.max { ($0.value.bytes, $0.key) < ($1.value.bytes, $1.key) }
        let group = largest?.value.groups.max {
            ($0.value.bytes, $0.key.plural) < ($1.value.bytes, $1.key.plural)
        }
        return group?.value.copies.last
    }

    private mutating func charge(_ bytes: Int, to namespace: String) {
        namespaces[namespace]?.bytes += bytes
        heldBytes += bytes
    }

    private mutating func remove(_ key: Bytes, _ kind: ResourceKind, _ namespace: String) -> Copy? {
        guard let copy = namespaces[namespace]?.groups[kind]?.remove(key) else { return nil }
        charge(-copy.bytes, to: namespace)
        return copy
    }

    private mutating func refuse(_ copy: Copy, wasShown: Bool) {
        let (kind, name) = (copy.refusal.regarding.kind, copy.refusal.regarding.namespace)
        _ = remove(copy.key, kind, name)
        guard var group = namespaces[name]?.groups.removeValue(forKey: kind) else { return }
        if group.refusals.count < Self.refusalsMax {
            group.refusals[BytesKey(copy.key)] = copy.refusal
        }
        group.isIncomplete = true
        let known: [MissingGuard.Place] = group.unguarded ?? []
        let places = Array(
            (known + copy.guarded.filter { !known.contains($0) }).prefix(MissingGuard.placesMax))
        if copy.isGuard, exchange(&group.unguarded, with: places) != places {
            let standIn: KeyValue = MissingGuard.stored(kind, namespace: name, places: places)
            changes[kind, default: []].append(Event(kind: .put, keyValue: standIn))
        }
        namespaces[name]?.groups[kind] = group
        if wasShown { showDeletion(of: copy.key, kind) }
        let earlier: Shortage? = shortages[kind]
        shortages[kind] = Shortage(
            roomBytes: max(0, limitBytes - heldBytes),
            smallestBytes: min(copy.bytes, earlier?.smallestBytes ?? .max),
            hasEased: earlier?.hasEased == true)
    }

    private mutating func showDeletion(of key: Bytes, _ kind: ResourceKind) {
        let gone = KeyValue(key: key, value: [], createRevision: 0, modRevision: 0, version: 0)
        changes[kind, default: []].append(Event(kind: .delete, keyValue: gone))
    }

    private mutating func noteEasing(for key: Bytes, _ kind: ResourceKind, _ namespace: String) {
        guard namespaces[namespace]?.groups[kind]?.isIncomplete == true else { return }
        namespaces[namespace]?.groups[kind]?.refusals[BytesKey(key)] = nil
        shortages[kind]?.hasEased = true
    }
}
