import Basics
import Keyspace
import KeyspaceInspection
import Raft

/// Builds the values that entries of a log have as deltas.
///
/// A base is the value of an earlier entry, or one in a snapshot or the keyspace beside the log.
/// The log does not say which puts took effect, so the base is the candidate that gives the right
/// checksum.
final class LoggedValues {
    /// So many writers can compete for a key without hiding the one that has won.
    private static let candidatesMax: Int = 256

    private struct Version: Hashable {
        let key: Bytes
        let revision: Int64
    }

    private let keyspace: KeyspaceInspector?
    private var saved: [Version: Bytes] = [:]
    /// For the keys that have deltas: the last base, and the values that were put after it.
    private var candidates: [Bytes: [Bytes]] = [:]

    /// - Parameters:
    ///   - key: nil for all.
    ///   - snapshots: their paths, oldest first.
    init(_ entries: [Entry], key: Bytes?, snapshots: [String], keyspace: KeyspaceInspector? = nil) {
        self.keyspace = keyspace
        var needed: Set<Version> = []
        for entry in entries where Command.omittedBytes(of: entry.payload) > 0 {
            for (_, put) in (try? Command(decoding: entry.payload))?.deltaPuts ?? []
            where key ?? put.key == put.key {
                needed.insert(Version(key: put.key, revision: put.baseRevision))
                candidates[put.key] = []
            }
        }
        for path in snapshots where !needed.isEmpty {
            // A wrong value from a damaged file gives no delta's checksum.
            try? SnapshotSearch(path).changes(in: .all, upTo: 0) { change in
                let found: KeyValue = change.keyValue
                let version = Version(key: found.key, revision: found.modRevision)
                if needed.remove(version) != nil { saved[version] = found.value }
            }
        }
    }

    /// The entry's puts with their values, which are nil if the base is unknown. Call it in order.
    func puts(of entry: Described) -> [(key: Bytes, value: Bytes?)] {
        let deltas: [(delta: ValueDelta, put: GuardedPut)] = entry.command?.deltaPuts ?? []
        var built: [Bytes: Bytes?] = [:]
        for (delta, put) in deltas { built[put.key] = .some(value(delta, put)) }
        return entry.writes.compactMap { range, written in
            guard let written else { return nil }
            let key: Bytes = range.start
            let value: Bytes? =
                written.isEmpty ? built.removeValue(forKey: key) ?? written : written
            if let value { candidates[key]?.append(value) }
            if candidates[key]?.count ?? 0 > Self.candidatesMax { candidates[key]?.remove(at: 1) }
            return (key, value)
        }
    }

    private func value(_ delta: ValueDelta, _ put: GuardedPut) -> Bytes? {
        let known: [Bytes] = candidates[put.key] ?? []
        for index in known.indices {
            guard let value: Bytes = delta.applied(to: known[index]) else { continue }
            candidates[put.key]?.removeFirst(index)
            return value
        }
        let base: Bytes? =
            saved[Version(key: put.key, revision: put.baseRevision)]
            ?? (try? keyspace?.get(put.key, revision: put.baseRevision).get())?.value
        return base.flatMap(delta.applied)
    }
}
