import Basics
package import Host
import Keyspace
import KeyspaceInspection
package import PlainKeys
package import Store

/// A snapshot of Martlet or etcd, or a backup, as the earlier state of `martlet store undo`.
///
/// The file is unpacked into a temporary folder. Unlike `martlet dump`, this refuses a damaged
/// file: an undo would delete the keys that it has lost.
package struct SavedKeys {
    /// A page ends after changes of this size, of which each counts as at least `changeBytesMin`.
    private static let pageBytes: Int = 4 << 20
    private static let changeBytesMin: Int = 1 << 10

    private let source: Source
    /// The revisions that the file's history holds.
    package let revisions: ClosedRange<Int64>
    /// When the file was saved, in milliseconds since 1970. It is 0 if the file does not say.
    package let savedMilliseconds: UInt64

    /// - Parameter name: a path, a pipe, or `-` for standard input.
    package init(_ name: String) throws(HostError) {
        do {
            let place = try Place(name)
            guard [.snapshot, .backup, .etcdDatabase].contains(place.kind), !place.isEncrypted
            else { throw DumpError("\(place.path) is no snapshot file and no unencrypted backup") }
            if place.isOfEtcd {
                _ = try RestoreCheck.verdict(on: place.path, identity: nil, needsHash: true)
            }
            source = try Source(place, goal: 0)
            let state: Keyspace.State = try source.summary().state
            revisions = min(max(1, state.compactRevision), state.revision)...state.revision
            savedMilliseconds = source.snapshot?.createdMilliseconds ?? 0
        } catch {
            throw HostError("\(error)")
        }
        try Self.requireIntact(source)
    }

    /// Returns the keys of a range at one of `revisions`.
    package func pages(of range: KeyRange, at revision: Int64) throws -> any KeyPages {
        var starts: [Bytes] = []
        var bytes: Int = 0
        try source.changes(range) { change in
            bytes += max(Self.changeBytesMin, change.key.count + change.valueBytes)
            guard bytes >= Self.pageBytes else { return }
            starts.append(change.key)
            bytes = 0
        }
        // Very long keys are not listed in their order.
        starts.sort(by: isOrderedBefore)
        let ends: [KeyRange.End] = starts.map { .before($0) } + [range.end]
        let ranges: [KeyRange] = zip([range.start] + starts, ends).map {
            KeyRange(start: $0, end: $1)
        }
        return Pages(source: source, revision: revision, rest: ranges.filter { !$0.isEmpty }[...])
    }

    private static func requireIntact(_ source: Source) throws(HostError) {
        if source.isDamaged { throw HostError("\(source.path) is damaged") }
    }

    private struct Pages: KeyPages {
        let source: Source
        let revision: Int64
        var rest: ArraySlice<KeyRange>

        mutating func next() throws -> [KeyValue]? {
            guard let range: KeyRange = rest.popFirst() else { return nil }
            var page: [KeyValue] = []
            _ = try source.values(range, revision: revision) { page.append($0) }
            try SavedKeys.requireIntact(source)
            return page
        }
    }
}
