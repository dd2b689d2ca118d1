import Basics
package import Store

/// Keys at one revision, held in memory.
public struct StoreState: Sendable {
    public internal(set) var revision: Int64
    /// In the order of their keys.
    private var items: [KeyValue]

    package init(sorted items: [KeyValue], revision: Int64) {
        (self.items, self.revision) = (items, revision)
    }

    public func get(_ key: some KeyConvertible) -> Entry? { range(.key(key)).first }

    /// Nil if the key is absent.
    public func get<Value>(_ key: TypedKey<Value>) throws -> Value? {
        try get(key.keyBytes).map { try key.codec.decode($0.value) }
    }

    /// In the order of the keys.
    public func range(_ keys: Keys) -> [Entry] { slice(keys.range).map(Entry.init) }

    /// In the order of the IDs.
    public func range<ID, Value>(_ prefix: KeyPrefix<ID, Value>) throws -> [TypedEntry<ID, Value>] {
        try range(prefix.keys).map(prefix.decode)
    }

    public func count(_ keys: Keys) -> Int { slice(keys.range).count }

    func slice(_ range: KeyRange) -> ArraySlice<KeyValue> {
        let first: Int = position(of: range.start)
        let end: Int =
            switch range.end {
            case .single: position(of: range.start + [0])
            case .before(let end): max(first, position(of: end))
            case .unbounded: items.count
            }
        return items[first..<end]
    }

    mutating func apply(_ change: Revision.Change) {
        let first: Int = position(of: change.keyBytes)
        let isPresent: Bool = first < items.count && items[first].key == change.keyBytes
        items.replaceSubrange(
            first..<first + (isPresent ? 1 : 0), with: change.current.map { [$0.stored] } ?? [])
    }

    /// Where the key is, or would be.
    private func position(of key: Bytes) -> Int {
        var (low, high): (Int, Int) = (0, items.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if isOrderedBefore(items[middle].key, key) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
