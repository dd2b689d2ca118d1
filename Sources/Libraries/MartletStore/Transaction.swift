import Store

/// The reads and writes of one attempt of `EmbeddedStore.transaction(attempts:_:)`. All reads see
/// one revision, and this transaction's own writes, whose entries have revision 0.
public struct Transaction: Sendable {
    private let store: EmbeddedStore
    private var revision: Int64?
    /// What must be unchanged at the commit.
    private(set) var conditions: [Condition] = []
    /// By key; nil is a deletion.
    private var changes: [[UInt8]: KeyValue?] = [:]

    init(_ store: EmbeddedStore) {
        self.store = store
    }

    public mutating func get(_ key: some KeyConvertible) async throws(EmbeddedStoreError) -> Entry?
    {
        try await range(.key(key)).first
    }

    public mutating func get<Value: Decodable>(
        _ key: some KeyConvertible, as type: Value.Type
    ) async throws -> Value? {
        try await get(key)?.decode(type)
    }

    /// In the order of the keys. The commit fails if any of them was added, changed or deleted.
    public mutating func range(_ keys: Keys) async throws(EmbeddedStoreError) -> [Entry] {
        let page: Page = try await store.range(keys, at: revision)
        revision = page.revision
        // A comparison of a range sees only the keys that exist, so deletions need one each.
        let isOlder = Compare(keys.range, .less, .modRevision(page.revision + 1))
        conditions.append(Condition(compare: isOlder))
        conditions += page.entries.map { Condition.revision(of: $0.keyBytes, is: $0.revision) }
        let stored: [Entry] = page.entries.filter { changes.index(forKey: $0.keyBytes) == nil }
        let own: [Entry] = changes.filter { keys.range.contains($0.key) }
            .compactMap { $0.value.map(Entry.init) }
        return (stored + own).sorted { $0.keyBytes.lexicographicallyPrecedes($1.keyBytes) }
    }

    public mutating func put(
        _ key: some KeyConvertible, _ value: some Sequence<UInt8>, lease: Lease? = nil
    ) {
        let written = KeyValue(
            key: key.keyBytes, value: Array(value), createRevision: 0, modRevision: 0, version: 0,
            lease: lease?.id ?? 0)
        changes.updateValue(written, forKey: written.key)
    }

    public mutating func put(
        _ key: some KeyConvertible, encoding value: some Encodable, lease: Lease? = nil
    ) throws {
        put(key, try encoded(value), lease: lease)
    }

    public mutating func delete(_ key: some KeyConvertible) {
        changes.updateValue(nil, forKey: key.keyBytes)
    }

    var writes: [Write] {
        changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { key, change -> Write in
            guard let change else { return .delete(.key(key)) }
            return .put(key, change.value, lease: change.lease == 0 ? nil : Lease(id: change.lease))
        }
    }
}

/// Each attempt of a transaction met another write. Nothing was written.
public struct TransactionConflict: Error, CustomStringConvertible {
    public let attempts: Int
    public var description: String { "the keys changed during each of \(attempts) attempts" }
}

extension EmbeddedStore {
    /// Runs `body`, and makes its writes at one revision if nothing that it read has changed.
    /// Otherwise it runs again, so it must have no other effects. If it throws, nothing is written.
    ///
    /// Throws `TransactionConflict` after so many attempts.
    @discardableResult
    public func transaction<Value>(
        attempts: Int = 100, isolation: isolated (any Actor)? = #isolation,
        _ body: (inout Transaction) async throws -> Value
    ) async throws -> Value {
        guard attempts > 0 else {
            throw EmbeddedStoreError(.invalidArgument, "attempts must be positive")
        }
        for attempt in 0..<attempts {
            if attempt > 0 {
                let longest: Int = 200 << min(attempt, 9)
                try await Task.sleep(for: .microseconds(Int.random(in: 0...longest)))
            }
            var work = Transaction(self)
            let value: Value
            do {
                value = try await body(&work)
            } catch let error as EmbeddedStoreError where error.code == .compacted {
                continue
            }
            let writes: [Write] = work.writes
            if writes.isEmpty { return value }
            if try await transaction(if: work.conditions, then: writes) != nil { return value }
        }
        throw TransactionConflict(attempts: attempts)
    }
}
