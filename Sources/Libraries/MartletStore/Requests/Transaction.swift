import Store

/// The reads and writes of one attempt of `KeyValueStore.transaction(attempts:_:)`. All reads see
/// one revision, and this transaction's own writes, whose entries have revision 0.
public struct Transaction: Sendable {
    private let store: StoreHandle
    private var revision: Int64?
    private(set) var reads: ReadSet = ReadSet()
    private(set) var writes: PendingWrites = PendingWrites()

    init(_ store: StoreHandle) {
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
    ///
    /// With a limit, keys beyond the last one that is returned may change freely. So a consumer
    /// that takes the first key of a queue is not disturbed by producers at its end.
    public mutating func range(
        _ keys: Keys, limit: Int? = nil, reversed: Bool = false
    ) async throws(EmbeddedStoreError) -> [Entry] {
        var found: [Entry] = writes.puts(in: keys.range).map(Entry.init)
        var stored: [Entry] = []
        var rest: Keys? = keys
        // The transaction's own deletions can leave a page short of the limit.
        repeat {
            guard let next: Keys = rest else { break }
            let page: Page = try await store.range(
                next, limit: limit, at: revision, reversed: reversed)
            (revision, rest) = (page.revision, page.rest)
            stored += page.entries.filter { !writes.hides($0.keyBytes) }
        } while stored.count < limit ?? .max
        found += stored
        found.sort { $0.keyBytes.lexicographicallyPrecedes($1.keyBytes) != reversed }
        var covered: KeyRange = keys.range
        if let limit, found.count >= limit, covered.end != .single {
            found.removeLast(found.count - limit)
            let last: [UInt8] = found[limit - 1].keyBytes
            if reversed { covered.start = last } else { covered.end = .before(last + [0]) }
        }
        let seen: [Entry] = stored.filter { covered.contains($0.keyBytes) }
        reads.add(covered, with: seen, at: revision ?? 0)
        return found
    }

    public mutating func put(
        _ key: some KeyConvertible, _ value: some Sequence<UInt8>, lease: Lease? = nil
    ) {
        writes.put(key.keyBytes, Array(value), lease: lease)
    }

    public mutating func put(
        _ key: some KeyConvertible, encoding value: some Encodable, lease: Lease? = nil
    ) throws {
        put(key, try encoded(value), lease: lease)
    }

    public mutating func delete(_ key: some KeyConvertible) { delete(Keys.key(key)) }

    /// Deletes whichever of these keys exist at the commit. It does not read them, so their
    /// changes are no conflict.
    public mutating func delete(_ keys: Keys) { writes.delete(keys.range) }
}

/// Each attempt of a transaction met another write. Nothing was written.
public struct TransactionConflict: Error, CustomStringConvertible {
    public let attempts: Int
    public var description: String { "the keys changed during each of \(attempts) attempts" }
}

extension KeyValueStore {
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
                let longest: UInt64 = 200 << min(attempt, 9)
                try await clock.sleep(for: .microseconds(random.next() % longest))
            }
            var work = Transaction(handle)
            let value: Value
            do {
                value = try await body(&work)
            } catch let error as EmbeddedStoreError where error.code == .compacted {
                continue
            }
            let request = TransactionRequest(
                compares: work.reads.compares, success: work.writes.operations)
            if request.success.isEmpty { return value }
            if try await handle.write(request).succeeded { return value }
        }
        throw TransactionConflict(attempts: attempts)
    }
}
