public import Basics

/// Objects by store key, with secondary indexes. Results are unordered.
public struct ObjectTable: Sendable {
    private struct Buckets: Sendable {
        let index: ObjectIndex
        var members: [String: Set<CachedObject>] = [:]

        mutating func insert(_ object: CachedObject) {
            for key in index.keys(object) { members[key, default: []].insert(object) }
        }

        mutating func remove(_ object: CachedObject) {
            for key in index.keys(object) {
                members[key]?.remove(object)
                if members[key]?.isEmpty == true { members[key] = nil }
            }
        }
    }

    public private(set) var objects: [Bytes: CachedObject] = [:]
    private var indexes: [Buckets] = []

    public init(indexes: [ObjectIndex] = []) {
        for index in indexes { register(index) }
    }

    /// Builds the index unless it exists.
    public mutating func register(_ index: ObjectIndex) {
        guard !indexes.contains(where: { $0.index == index }) else { return }
        var buckets: Buckets = Buckets(index: index)
        for object in objects.values { buckets.insert(object) }
        indexes.append(buckets)
    }

    /// Scans the table if the index is not registered.
    public func find(_ index: ObjectIndex, _ key: String) -> Set<CachedObject> {
        for buckets in indexes where buckets.index == index { return buckets.members[key] ?? [] }
        return Set(objects.values.filter { index.keys($0).contains(key) })
    }

    /// Returns the previous object.
    @discardableResult
    public mutating func replace(_ key: Bytes, with new: CachedObject?) -> CachedObject? {
        let old: CachedObject? = objects.removeValue(forKey: key)
        if let new { objects[key] = new }
        for position in indexes.indices {
            if let old { indexes[position].remove(old) }
            if let new { indexes[position].insert(new) }
        }
        return old
    }
}
