public import Basics

/// Objects by store key, with secondary indexes. Results are unordered.
///
/// A key keeps its slot, and indexes hold slots, so most updates do not touch the indexes.
public struct ObjectTable: Sendable {
    /// Many index keys have one object, which needs no set.
    private struct Bucket: Sendable {
        var first: Int32?
        var others: Set<Int32> = []

        var count: Int { others.count + (first == nil ? 0 : 1) }

        mutating func insert(_ slot: Int32) {
            if count == 0 { first = slot } else if first != slot { others.insert(slot) }
        }

        /// Returns whether the bucket is empty now.
        mutating func remove(_ slot: Int32) -> Bool {
            if first == slot { first = nil } else { others.remove(slot) }
            return count == 0
        }
    }

    private struct Buckets: Sendable {
        let index: ObjectIndex
        var members: [String: Bucket] = [:]

        mutating func move(_ slot: Int32, from old: CachedObject?, to new: CachedObject?) {
            if let old, let new, index.isUnchanged(old, new) { return }
            let before: [String] = old.map(index.keys) ?? []
            let after: [String] = new.map(index.keys) ?? []
            guard before != after else { return }
            for key in before where members[key]?.remove(slot) == true { members[key] = nil }
            for key in after { members[key, default: Bucket()].insert(slot) }
        }
    }

    private var slotsByKey: [BytesKey: Int32] = [:]
    private var slots: [CachedObject?] = []
    private var freeSlots: [Int32] = []
    private var indexes: [Buckets] = []

    public init(indexes: [ObjectIndex] = []) {
        for index in indexes { register(index) }
    }

    public var count: Int { slotsByKey.count }
    public var objects: [CachedObject] { slots.compactMap { $0 } }

    public subscript(key: Bytes) -> CachedObject? {
        slotsByKey[BytesKey(key)].flatMap { slots[Int($0)] }
    }

    /// Builds the index unless it exists.
    public mutating func register(_ index: ObjectIndex) {
        guard position(of: index) == nil else { return }
        var buckets = Buckets(index: index)
        for slot in slots.indices { buckets.move(Int32(slot), from: nil, to: slots[slot]) }
        indexes.append(buckets)
    }

    /// Scans the table if the index is not registered.
    public func find(_ index: ObjectIndex, _ key: String) -> [CachedObject] {
        guard let position: Int = position(of: index) else {
            return objects.filter { index.keys($0).contains(key) }
        }
        guard let bucket: Bucket = indexes[position].members[key] else { return [] }
        var found: [CachedObject] = []
        found.reserveCapacity(bucket.count)
        if let slot: Int32 = bucket.first, let object = slots[Int(slot)] { found.append(object) }
        for slot in bucket.others {
            if let object: CachedObject = slots[Int(slot)] { found.append(object) }
        }
        return found
    }

    public func count(_ index: ObjectIndex, _ key: String) -> Int {
        guard let position: Int = position(of: index) else { return find(index, key).count }
        return indexes[position].members[key]?.count ?? 0
    }

    private func position(of index: ObjectIndex) -> Int? {
        indexes.firstIndex { $0.index === index }
    }

    /// Returns the previous object.
    @discardableResult
    public mutating func replace(_ key: Bytes, with new: CachedObject?) -> CachedObject? {
        let slot: Int32
        if let new {
            slot = slotsByKey[BytesKey(key)] ?? addSlot(new.key)
        } else {
            guard let freed: Int32 = slotsByKey.removeValue(forKey: BytesKey(key)) else {
                return nil
            }
            freeSlots.append(freed)
            slot = freed
        }
        let old: CachedObject? = slots[Int(slot)]
        guard old !== new else { return old }
        slots[Int(slot)] = new
        for position in indexes.indices { indexes[position].move(slot, from: old, to: new) }
        if slotsByKey.isEmpty { self = ObjectTable(indexes: indexes.map(\.index)) }
        return old
    }

    private mutating func addSlot(_ key: Bytes) -> Int32 {
        let slot: Int32 = freeSlots.popLast() ?? Int32(slots.count)
        if slot == slots.count { slots.append(nil) }
        slotsByKey[BytesKey(key)] = slot
        return slot
    }
}
