package import Basics
import LMDB

extension StateView {
    /// Whether a compare of an etcd transaction holds.
    func holds(_ compare: Compare) throws(KeyspaceError) -> Bool {
        var holds = true
        var isEmpty = true
        unsafe try scanUnordered(compare.range) { _, entry throws(KeyspaceError) in
            isEmpty = false
            holds = try compare.holds(entry, self)
            return holds
        }
        if isEmpty { return compare.holdsForMissing }
        return holds
    }

    /// Whether a guard of a plugin commit holds.
    func holds(_ condition: CommitRequest.Guard) throws(KeyspaceError) -> Bool {
        switch condition {
        case .modRevision(let key, let revision):
            return try (current(key)?.revision ?? 0) == revision
        case .createRevision(let key, let revision):
            return try (current(key)?.createRevision ?? 0) == revision
        case .unchanged(let range, let revision):
            return try isUnchanged(range, since: revision)
        }
    }

    /// Looks at the changes after `revision`, which are few: plugins decide on fresh reads.
    /// What is compacted may have held a change, and so counts as one.
    private func isUnchanged(
        _ range: KeyRange, since revision: Int64
    ) throws(KeyspaceError) -> Bool {
        if revision < state.compactRevision { return false }
        let since = try roundedUp(revision)
        if since >= state.revision { return true }
        if case .single = range.end {
            return try newestChange(of: range.start).map { $0.revision <= since } ?? true
        }
        var walk = try RecordWalk(self, from: RecordPosition(revision: since + 1, sub: 0))
        while let step = unsafe try walk.next() {
            if range.contains(unsafe step.record.key) { return false }
        }
        return true
    }
}

extension Compare {
    /// A missing key has version, revisions and lease 0, and satisfies no comparison of values.
    package var holdsForMissing: Bool {
        switch target {
        case .version(let wanted), .createRevision(let wanted), .modRevision(let wanted),
            .lease(let wanted):
            relation.holds(0, wanted)
        case .value: false
        }
    }

    fileprivate func holds(
        _ entry: IndexEntry, _ view: StateView
    ) throws(KeyspaceError) -> Bool {
        try holds(
            version: entry.version, createRevision: entry.createRevision,
            modRevision: entry.revision, lease: entry.lease
        ) { () throws(KeyspaceError) in try view.value(of: entry) }
    }

    /// For a key that exists. Its value is read only for a comparison of values.
    package func holds<Failure: Error>(
        version: Int64, createRevision: Int64, modRevision: Int64, lease: Int64,
        value read: () throws(Failure) -> Bytes
    ) throws(Failure) -> Bool {
        switch target {
        case .version(let wanted): return relation.holds(version, wanted)
        case .createRevision(let wanted): return relation.holds(createRevision, wanted)
        case .modRevision(let wanted): return relation.holds(modRevision, wanted)
        case .lease(let wanted): return relation.holds(lease, wanted)
        case .value(let wanted):
            let value = try read()
            switch relation {
            case .equal: return value == wanted
            case .notEqual: return value != wanted
            case .less: return isOrderedBefore(value, wanted)
            case .greater: return isOrderedBefore(wanted, value)
            }
        }
    }
}

extension Compare.Relation {
    fileprivate func holds(_ value: Int64, _ wanted: Int64) -> Bool {
        switch self {
        case .equal: value == wanted
        case .notEqual: value != wanted
        case .less: value < wanted
        case .greater: value > wanted
        }
    }
}
