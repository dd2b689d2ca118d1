import Basics
import Store

/// What a transaction has written so far. A later write of a key replaces an earlier one.
struct PendingWrites: Sendable {
    /// By key; nil is a deletion.
    private var changes: [Bytes: KeyValue?] = [:]
    /// What `changes` has within these ranges came after their deletion.
    private var deletedRanges: [KeyRange] = []

    mutating func put(_ key: Bytes, _ value: Bytes, lease: Lease?) {
        changes[key] = KeyValue(
            key: key, value: value, createRevision: 0, modRevision: 0, version: 0,
            lease: lease?.id ?? 0)
    }

    mutating func delete(_ range: KeyRange) {
        if range.end == .single {
            changes.updateValue(nil, forKey: range.start)
        } else if !range.isEmpty {
            changes = changes.filter { !range.contains($0.key) }
            deletedRanges.append(range)
        }
    }

    /// Whether the store's own value of this key no longer counts.
    func hides(_ key: Bytes) -> Bool {
        changes.index(forKey: key) != nil || deletedRanges.contains { $0.contains(key) }
    }

    /// In no order.
    func puts(in range: KeyRange) -> [KeyValue] {
        if range.end == .single { return changes[range.start].flatMap { $0 }.map { [$0] } ?? [] }
        return changes.values.compactMap { $0 }.filter { range.contains($0.key) }
    }

    /// The writes of single keys, in the order of the keys.
    var mutations: [CommitRequest.Mutation] {
        changes.sorted { isOrderedBefore($0.key, $1.key) }.map { key, change in
            change.map { .put(key: key, value: $0.value, lease: $0.lease) } ?? .delete(key: key)
        }
    }

    /// The store refuses a put within a deleted range, so each range is cut around its puts.
    var operations: [Operation] {
        let single: [CommitRequest.Mutation] = mutations
        let putKeys: [Bytes] = single.compactMap {
            if case .put(let key, _, _) = $0 { key } else { nil }
        }
        let parts: [KeyRange] = deletedRanges.flatMap { Self.parts(of: $0, around: putKeys) }
        return parts.map { .deleteRange(DeleteRangeRequest($0)) } + single.map(Operation.init)
    }

    private static func parts(of range: KeyRange, around sortedKeys: [Bytes]) -> [KeyRange] {
        var (parts, rest): ([KeyRange], KeyRange) = ([], range)
        for key in sortedKeys where range.contains(key) {
            parts.append(KeyRange(start: rest.start, end: .before(key)))
            rest.start = key + [0]
        }
        return (parts + [rest]).filter { !$0.isEmpty }
    }
}

extension Operation {
    init(_ mutation: CommitRequest.Mutation) {
        switch mutation {
        case .put(let key, let value, let lease):
            self = .put(PutRequest(key: key, value: value, lease: lease))
        case .delete(let key): self = .deleteRange(DeleteRangeRequest(.key(key)))
        }
    }
}
