public import Basics
public import Keyspace

/// Takes a snapshot back to an earlier revision of the history that it holds.
public enum Rewind {
    /// A lease that had ended when the snapshot was taken is granted again for this long, so that
    /// its keys still expire.
    private static let endedLeaseSeconds: Int64 = 15

    /// Writes a snapshot of `revision` to `target`.
    ///
    /// - Parameters:
    ///   - scratch: a folder that does not exist yet, for the keyspace that is made on the way.
    ///   - edit: gives each put's new value. Nil leaves it out, which needs a compacted history.
    public static func save(
        _ snapshot: String, at revision: Int64, to target: String, scratch: String,
        edit: (KeyValue) -> Bytes? = { $0.value }
    ) throws(BackupError) -> SnapshotHeader {
        try FolderContent.make(scratch)
        return try keyspace { () throws(KeyspaceError) in
            let history = try SnapshotHistory(snapshot)
            let header: SnapshotHeader = history.header
            guard revision >= max(1, header.compactRevision), revision <= header.revision else {
                throw KeyspaceError(
                    .inputOutput,
                    "\(snapshot) holds revisions \(header.compactRevision) to \(header.revision),"
                        + " not \(revision)")
            }
            let state = try Keyspace.open(directory: scratch)
            defer { state.stop() }
            var copy = HistoryImport(into: state, compactRevision: header.compactRevision)
            for (id, seconds) in try leases(of: snapshot, upTo: revision) {
                try copy.add(lease: id, grantedTTLSeconds: seconds, remainingTTLSeconds: 0)
            }
            if !header.auth.isEmpty {
                guard let auth = try? AuthState(decoding: header.auth) else {
                    throw KeyspaceError(.badSnapshot, "\(snapshot): its users do not decode")
                }
                try copy.set(auth)
            }
            while case .change(var change)? = try history.next(),
                change.keyValue.modRevision <= revision
            {
                if !change.isDelete {
                    guard let value: Bytes = edit(change.keyValue) else { continue }
                    change.keyValue.value = value
                }
                try copy.add(change)
            }
            try copy.finish(revision: revision, index: header.index, term: header.term)
            return try SnapshotFile.save(
                state.snapshot(
                    clusterID: header.clusterID, createdMilliseconds: header.createdMilliseconds),
                to: target)
        }
    }

    /// The time to live of each lease that a key has at the revision.
    private static func leases(
        of snapshot: String, upTo revision: Int64
    ) throws(KeyspaceError) -> [Int64: Int64] {
        var held: [Bytes: Int64] = [:]
        var granted: [Int64: Int64] = [:]
        let history = try SnapshotHistory(snapshot)
        while let item = try history.next() {
            switch item {
            case .change(let change) where change.keyValue.modRevision <= revision:
                let lease: Int64 = change.isDelete ? 0 : change.keyValue.lease
                held[change.keyValue.key] = lease == 0 ? nil : lease
            case .change: break
            case .lease(let id, let seconds, _): granted[id] = seconds
            }
        }
        return Dictionary(held.values.map { ($0, granted[$0] ?? endedLeaseSeconds) }) { a, _ in a }
    }
}
