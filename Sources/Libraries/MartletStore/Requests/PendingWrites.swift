import Basics
import Store

/// What a transaction has written so far. A later write of a key replaces an earlier one.
struct PendingWrites: Sendable {
    /// By key; nil is a deletion.
    private var changes: [Bytes: KeyValue?] = [:]
    /// What `changes` has within these ranges came after their deletion.
    private var deletedRanges: [KeyRange] = []

    mutating func put(_ written: KeyValue) { changes.updateValue(written, forKey: written.key) }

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

    /// The store refuses a put within a deleted range, so each range is cut around its puts.
    var operations: [Operation] {
        let sorted = changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        let putKeys: [Bytes] = sorted.filter { $0.value != nil }.map(\.key)
        let parts: [KeyRange] = deletedRanges.flatMap { Self.parts(of: $0, around: putKeys) }
        return parts.map { .deleteRange(DeleteRangeRequest($0)) }
            + sorted.map { key, change in
                guard let change else { return .deleteRange(DeleteRangeRequest(.key(key))) }
                return .put(PutRequest(key: key, value: change.value, lease: change.lease))
            }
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
