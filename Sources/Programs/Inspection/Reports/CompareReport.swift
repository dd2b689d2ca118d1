import Basics
import Documents
import Keyspace
import KeyspaceInspection
import ReplicaCore

/// `compare`: what is added, changed and removed on the way from one source to another.
final class CompareReport {
    typealias Side = (source: Source, values: ValueReader)

    private static let batchBytesMax: Int = 4 << 20
    private static let batchKeysMax: Int = 256
    private let left: Side
    private let right: Side
    private let limit: Int
    private let showsValues: Bool
    private let output: Output
    private var counts: [String: Int] = [:]
    private var comparesLeases: Bool = true

    init(_ left: Side, _ right: Side, limit: Int, showsValues: Bool, to output: Output) {
        (self.left, self.right, self.output) = (left, right, output)
        (self.limit, self.showsValues) = (limit, showsValues)
    }

    /// Returns whether they differ. Leases and users have no history, so only the newest states
    /// are compared in those.
    func write(revision wanted: Int64) throws -> Bool {
        var from: Int64 = try left.source.summary().state.revision
        var to: Int64 = try right.source.summary().state.revision
        let common: Int64 = wanted == 0 && areLivePeers ? min(from, to) : wanted
        if common > 0 { (from, to) = (common, common) }
        // An import drops the leases of old changes once those leases have ended.
        comparesLeases = common == 0 || !left.source.place.isOfEtcd && !right.source.place.isOfEtcd
        output.text("--- \(left.source.path) at revision \(from)")
        output.text("+++ \(right.source.path) at revision \(to)")
        try compareKeys(from, to)
        if common == 0 { compare(try Self.others(left.source), try Self.others(right.source)) }
        let kinds: [String] = ["added", "changed", "removed", "rewritten"]
        var json: JSON = [
            "part": "verdict", "equal": .bool(counts.isEmpty), "revision": .integer(from),
            "otherRevision": .integer(to),
        ]
        for kind in kinds { json[kind] = .integer(Int64(counts[kind] ?? 0)) }
        let text: String = kinds.map { "\(counts[$0] ?? 0) \($0)" }.joined(separator: ", ")
        output.line(counts.isEmpty ? "no difference" : text, json)
        return !counts.isEmpty
    }

    /// Of two running replicas of a cluster one is nearly always a little ahead.
    private var areLivePeers: Bool {
        let clusters: [UInt64] = [left.source.place, right.source.place].filter(\.isLive)
            .compactMap { try? ReplicaDirectory($0.path).readIdentity()?.clusterID }
        return clusters.count == 2 && clusters[0] == clusters[1]
    }

    /// Holds one batch of the left keys at a time, and reads the same range of the right ones.
    private func compareKeys(_ from: Int64, _ to: Int64) throws {
        var batch: ArraySlice<KeyValue> = []
        var (start, bytes): (Bytes, Int) = ([], 0)
        func merge(upTo end: KeyRange.End) throws {
            _ = try right.source.values(KeyRange(start: start, end: end), revision: to) { new in
                while let old = batch.first, isOrderedBefore(old.key, new.key) {
                    compare(batch.removeFirst(), nil)
                }
                compare(batch.first?.key == new.key ? batch.removeFirst() : nil, new)
            }
            for old in batch { compare(old, nil) }
            (batch, bytes) = ([], 0)
        }
        var failure: (any Error)?
        _ = try left.source.values(.all, revision: from) { old in
            guard failure == nil else { return }
            if batch.count == Self.batchKeysMax || bytes > Self.batchBytesMax {
                do { try merge(upTo: .before(old.key)) } catch { failure = error }
                start = old.key
            }
            batch.append(old)
            bytes += old.value.count
        }
        if let failure { throw failure }
        try merge(upTo: .unbounded)
    }

    private func compare(_ old: KeyValue?, _ new: KeyValue?) {
        var old: KeyValue? = old
        if !comparesLeases { old?.lease = new?.lease ?? 0 }
        guard old != new, let key = (old ?? new)?.key else { return }
        var what: String = old == nil ? "added" : "removed"
        var difference: ValueDifference?
        if let old, let new {
            let before: Content = left.values.plain(old.value, at: key, revision: 0)
            let after: Content = right.values.plain(new.value, at: key, revision: 0)
            let isSame: Bool = old.value == new.value || before.object != nil && before == after
            what = isSame ? "rewritten" : "changed"
            let isSecret: Bool =
                left.values.hides(old.value, at: key) || right.values.hides(new.value, at: key)
            if !isSame, showsValues {
                difference = ValueDifference(before: before, after: after, isSecret: isSecret)
            }
        }
        guard count(what) else { return }
        func json(_ found: KeyValue?, _ values: ValueReader) -> JSON {
            guard let found else { return .null }
            guard showsValues else { return ObjectReport.json(found) }
            return values.shown(found.value, at: key, revision: found.modRevision)
                .added(to: ObjectReport.json(found))
        }
        let states: [String] = [old, new].compactMap { $0 }.map {
            "revision \($0.modRevision), version \($0.version)"
                + ($0.lease == 0 ? "" : ", lease \($0.lease)")
        }
        output.line(
            what.column(11) + "\(key.readable)  (\(states.joined(separator: " to ")))",
            [
                "part": "key", "change": .string(what), "key": .string(key.readable),
                "before": json(old, left.values), "after": json(new, right.values),
            ])
        output.details(difference?.lines ?? [])
    }

    /// Leases, users and roles, by their part and name.
    private static func others(_ source: Source) throws -> [[String]: AnyHashable] {
        let auth: AuthState = try source.users()
        var all: [[String]: AnyHashable] = [:]
        if auth.isEnabled { all[["authentication", "on"]] = true }
        for lease in try source.leases() {
            all[["lease", "\(lease.id)"]] = lease.grantedTTLSeconds
        }
        for (name, user) in auth.users { all[["user", name.readable]] = user }
        for (name, permissions) in auth.roles { all[["role", name.readable]] = permissions }
        return all
    }

    private func compare(_ old: [[String]: AnyHashable], _ new: [[String]: AnyHashable]) {
        for name in Set(old.keys).union(new.keys).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            let what: String = old[name] == nil ? "added" : new[name] == nil ? "removed" : "changed"
            guard old[name] != new[name], count(what) else { continue }
            output.line(
                what.column(11) + name.joined(separator: " "),
                ["part": .string(name[0]), "change": .string(what), "name": .string(name[1])])
        }
    }

    /// Returns whether the difference is still within the limit.
    private func count(_ what: String) -> Bool {
        counts[what, default: 0] += 1
        return counts.values.reduce(0, +) <= limit
    }
}
