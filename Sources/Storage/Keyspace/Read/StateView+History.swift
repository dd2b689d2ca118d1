package import Basics
package import LMDB

extension StateView {
    /// Visits the keys that existed at `revision`, in order, until `visit` answers false.
    func scanHistory(
        _ range: KeyRange, at revision: Int64,
        _ visit: (Bytes, IndexEntry) throws(KeyspaceError) -> Bool
    ) throws(KeyspaceError) {
        if case .single = range.end {
            guard let entry = try state(of: range.start, at: revision) else { return }
            _ = try visit(range.start, entry)
            return
        }
        unsafe try scan(
            range, { key, entry throws(KeyspaceError) in unsafe try visit(key.bytes, entry) },
            begin: { rest throws(KeyspaceError) in try HistoryWalk(self, rest, at: revision) })
    }

    /// The newest change of a key that is not after `revision`, as history alone has it.
    func latest(
        _ key: Bytes, upTo revision: Int64, _ history: inout TableCursor
    ) throws(KeyspaceError) -> IndexEntry? {
        try unsafe HistoryKey.with(key, .end(of: revision)) { raw throws(KeyspaceError) in
            unsafe try changes(about: raw, &history).before
        }
    }

    /// What a key was at `revision`, which has to be retained; nil if it did not exist.
    package func state(of key: Bytes, at revision: Int64) throws(KeyspaceError) -> IndexEntry? {
        var history = unsafe try cursor(tables.history)
        let now = try indexed(key)
        return try unsafe HistoryKey.with(key, .end(of: revision)) { raw throws(KeyspaceError) in
            let (before, after) = unsafe try changes(about: raw, &history)
            if before == nil, after == nil, now == nil, let name = unsafe HistoryKey.name(of: raw) {
                unsafe try checkUnknown(name)
            }
            return unsafe try state(before, after, now: now, at: revision, place: raw)
        }
    }

    /// What a key is, or its deletion; nil if nothing is retained of it.
    func newestChange(of key: Bytes) throws(KeyspaceError) -> IndexEntry? {
        if let now = try state(of: key, at: Int64.max) { return now }
        var history = unsafe try cursor(tables.history)
        return unsafe try latest(key, upTo: Int64.max, &history)
    }

    /// What a key was at a revision, by the entries of history on both sides of it and by what the
    /// key is `now`. Throws where those contradict one another: damage hides one of them.
    package func state(
        _ before: IndexEntry?, _ after: IndexEntry?, now: IndexEntry?, at revision: Int64,
        place: UnsafeRawBufferPointer
    ) throws(KeyspaceError) -> IndexEntry? {
        let put = before.flatMap { $0.isDelete ? nil : $0 }
        let isWhole: Bool
        if let now, now.revision <= revision {
            // History has a put of every key that exists.
            if after == nil, let put, put.isOfSameKey(as: now) { return now }
            isWhole = false
        } else if let next = after ?? now {
            if let put { return unsafe try state(from: put, to: next, at: revision, place) }
            isWhole = try isFirst(next)
        } else {
            isWhole = put == nil
        }
        guard isWhole else { throw unsafe Self.incomplete(place) }
        return nil
    }

    /// What a key was at a revision between an entry of history and a later change, which leads
    /// back to it.
    private func state(
        from first: IndexEntry, to next: IndexEntry, at revision: Int64,
        _ place: UnsafeRawBufferPointer
    ) throws(KeyspaceError) -> IndexEntry? {
        if first.isOfSameKey(as: next), next.version == first.version &+ 1 { return first }
        var position = next.position
        for _ in 0..<RecordHeader.versionsPerEntry {
            guard let header = try header(at: position), first.position <= header.previous else {
                break
            }
            position = header.previous
            if position == first.position { return first }
            if position.revision <= revision { return try put(at: position).entry }
        }
        throw unsafe Self.incomplete(place)
    }

    /// Whether a change was made to a key that did not exist.
    private func isFirst(_ change: IndexEntry) throws(KeyspaceError) -> Bool {
        guard change.isDelete else { return change.version == 1 }
        return try header(at: change.position)?.previous == RecordPosition.none
    }

    private static func incomplete(_ place: UnsafeRawBufferPointer) -> KeyspaceError {
        unsafe KeyspaceError(damaged: .history, place, "a change of the key is missing")
    }

    /// A put that a later record names as the one before it, and the one before that. Its value is
    /// not read, and so has no hash yet.
    private func put(
        at position: RecordPosition
    ) throws(KeyspaceError) -> (entry: IndexEntry, previous: RecordPosition) {
        guard let header = try header(at: position), !header.isDelete else {
            throw Self.damaged(RecordKey(position), "the record is missing")
        }
        return (IndexEntry(position, header, hash: IndexEntry.unknownHash), header.previous)
    }

    /// The changes of a key behind a position, in order, up to the next one that history has an
    /// entry of, or up to the newest; nil when there is none.
    package func changes(
        of key: Bytes, behind position: RecordPosition
    ) throws(KeyspaceError) -> [IndexEntry]? {
        var history = unsafe try cursor(tables.history)
        let marked = try unsafe HistoryKey.with(key, position.next) { raw throws(KeyspaceError) in
            unsafe try changes(about: raw, &history).after
        }
        let newest = try marked == nil ? current(key) : marked
        guard let last = newest, position < last.position else { return nil }
        guard var before = try header(at: last.position)?.previous else {
            // The newest entry of a key stays when its record is compacted.
            guard last.revision < state.compactRevision else {
                throw Self.damaged(RecordKey(last.position), "the record is missing")
            }
            return try changes(of: key, behind: last.position)
        }
        var found = [last]
        var first = last
        while position < before, first.revision > state.compactRevision {
            (first, before) = try put(at: before)
            found.append(first)
        }
        return found.reversed()
    }

    /// The changes of a key on both sides of a key of history. What stands there is verified
    /// whoever's it is: a search that a damaged key has misled ends beside it.
    package func changes(
        about bound: UnsafeRawBufferPointer, _ history: inout TableCursor
    ) throws(KeyspaceError) -> (before: IndexEntry?, after: IndexEntry?) {
        let name = unsafe UnsafeRawBufferPointer(rebasing: bound.dropLast(HistoryKey.suffixBytes))
        let (below, above) = unsafe try history.neighbours(of: bound, changesWithin: name)
        let before = unsafe try entry(below, ofKeyIn: bound)
        let after = unsafe try entry(above, ofKeyIn: bound)
        return (before, after)
    }

    /// An entry of history, verified; nil if it is another key's than `bound` is.
    func entry(
        _ found: Cursor.Entry?, ofKeyIn bound: UnsafeRawBufferPointer
    ) throws(KeyspaceError) -> IndexEntry? {
        guard let found = unsafe found else { return nil }
        let entry = unsafe try IndexEntry.decode(found.value, under: found.key, in: .history)
        return unsafe Self.isSameKey(found.key, bound) ? entry : nil
    }

    /// The first change in history from a lower bound of names on; the cursor stands there then.
    package func firstChange(
        from low: Bytes, _ history: inout TableCursor
    ) throws(KeyspaceError) -> Cursor.Entry? {
        guard !low.isEmpty else { return unsafe try history.first() }
        return try unsafe withRaw(low) { raw throws(KeyspaceError) in
            let (below, _) = unsafe try history.neighbours(of: raw)
            if let below = unsafe below {
                _ = unsafe try IndexEntry.decode(below.value, under: below.key, in: .history)
            }
            return unsafe try history.seek(atLeast: raw)
        }
    }

    /// The first change behind those of a name.
    package func firstChange(
        behind name: Bytes, _ history: inout TableCursor
    ) throws(KeyspaceError) -> Cursor.Entry? {
        try unsafe withRaw(HistoryKey.end(ofName: name)) { raw throws(KeyspaceError) in
            let (below, _) = unsafe try history.neighbours(of: raw)
            guard unsafe try entry(below, ofKeyIn: raw) != nil else {
                throw unsafe KeyspaceError(damaged: .history, raw, "the key's changes are missing")
            }
            return unsafe try history.seek(atLeast: raw)
        }
    }

    private static func isSameKey(
        _ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer
    ) -> Bool {
        let prefix = left.count - HistoryKey.suffixBytes
        guard left.count == right.count, prefix >= 0 else { return false }
        return unsafe left[..<prefix].elementsEqual(right[..<prefix])
    }
}

extension IndexEntry {
    /// Of what stands in no index; no record has it.
    static let unknownHash: UInt64 = 0

    /// Whether a later put, or this one, was made to the key without a deletion in between.
    func isOfSameKey(as later: IndexEntry) -> Bool {
        createRevision == later.createRevision && position <= later.position
    }
}
