import Basics
import Store

/// What one reconcile reads and writes. Its reads see the watched keys at one revision, without its
/// own writes. Its writes are committed together, and only if nothing that it read has changed.
public struct Decision {
    /// The state that the decision rests on.
    public var revision: Int64 { state.revision }

    private let state: StoreState
    private let watched: [KeyRange]
    private var reads: ReadSet = ReadSet()
    private var writes: PendingWrites = PendingWrites()
    private(set) var delay: Duration?

    init(_ state: StoreState, watched: [KeyRange]) { (self.state, self.watched) = (state, watched) }

    /// Throws `invalidArgument` unless the key is watched.
    public mutating func get(_ key: some KeyConvertible) throws(EmbeddedStoreError) -> Entry? {
        try range(.key(key)).first
    }

    public mutating func get<Value>(_ key: TypedKey<Value>) throws -> Value? {
        try get(key.keyBytes).map { try key.codec.decode($0.value) }
    }

    /// In the order of the keys. Throws `invalidArgument` unless all of them are watched.
    ///
    /// - Parameter limit: keys beyond the last one that is returned may change freely.
    public mutating func range(_ keys: Keys, limit: Int? = nil) throws(EmbeddedStoreError)
        -> [Entry]
    {
        guard watched.contains(where: { $0.covers(keys.range) }) else {
            let start = String(decoding: keys.range.start, as: UTF8.self)
            throw EmbeddedStoreError(
                .invalidArgument, "a reconciler reads \(start) without watching it")
        }
        guard limit ?? 1 > 0 else {
            throw EmbeddedStoreError(.invalidArgument, "the limit must be positive")
        }
        let found: [Entry] = state.slice(keys.range).prefix(limit ?? .max).map(Entry.init)
        var covered: KeyRange = keys.range
        if found.count == limit, covered.end != .single, let last: Entry = found.last {
            covered.end = .before(last.keyBytes + [0])
        }
        reads.add(covered, with: found, at: state.revision)
        return found
    }

    public mutating func range<ID, Value>(
        _ prefix: KeyPrefix<ID, Value>, limit: Int? = nil
    ) throws -> [TypedEntry<ID, Value>] {
        try range(prefix.keys, limit: limit).map(prefix.decode)
    }

    /// Writes nothing if the key is watched, and has this value and no lease already.
    public mutating func put(_ key: some KeyConvertible, _ value: some Sequence<UInt8>) {
        writes.put(key.keyBytes, Array(value), lease: nil)
    }

    public mutating func put<Value>(_ key: TypedKey<Value>, _ value: Value) throws {
        put(key.keyBytes, try key.codec.encode(value))
    }

    public mutating func delete(_ key: some KeyConvertible) { writes.delete(.key(key.keyBytes)) }

    public mutating func delete<Value>(_ key: TypedKey<Value>) { delete(key.keyBytes) }

    /// Reconciles the subject again after this time, even if nothing changes.
    public mutating func requeue(after delay: Duration) {
        self.delay = min(delay, self.delay ?? delay)
    }

    /// Leaves out the writes that would change nothing, so that a reconciler which watches its own
    /// output comes to rest. The other writes rest on that, and so are guarded by it.
    mutating func plan() -> (reads: ReadSet, mutations: [CommitRequest.Mutation]) {
        var mutations: [CommitRequest.Mutation] = []
        for mutation in writes.mutations {
            let value: Bytes? = if case .put(_, let value, _) = mutation { value } else { nil }
            if watched.contains(where: { $0.contains(mutation.key) }) {
                let present: Entry? = state.get(mutation.key)
                reads.add(.key(mutation.key), with: present.map { [$0] } ?? [], at: revision)
                if present?.value == value, present?.lease == nil { continue }
            }
            mutations.append(mutation)
        }
        return (reads, mutations)
    }
}

extension KeyRange {
    /// The least key above the range; nil if there is none.
    var bound: Bytes? {
        switch end {
        case .single: start + [0]
        case .before(let end): end
        case .unbounded: nil
        }
    }

    func overlaps(_ other: KeyRange) -> Bool {
        contains(other.start) && !other.isEmpty || other.contains(start) && !isEmpty
    }

    fileprivate func covers(_ other: KeyRange) -> Bool {
        guard !isOrderedBefore(other.start, start) else { return false }
        guard let bound else { return true }
        return other.bound.map { !isOrderedBefore(bound, $0) } ?? false
    }
}
