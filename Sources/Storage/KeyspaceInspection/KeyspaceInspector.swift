public import Basics
import Host
public import Keyspace
import LMDB
import ReplicaCore

/// Reads a keyspace file, in use or not, without changing anything: for `martlet dump`.
///
/// A walk lets go of its read transaction every 100 ms, and whenever it shows what it found, so
/// that it never keeps the writer from reusing pages for long; what it sees then is of several
/// revisions, each key of one.
public final class KeyspaceInspector {
    public struct Summary: Sendable {
        public var state: Keyspace.State
        /// Whether compacted records are still to be removed.
        public var isCompacting: Bool
        public var keys: Int
        public var leases: Int
        public var fileBytes: Int64
        public var bytesInUse: Int64
    }

    /// A change of a key, without the value.
    public struct Change: Sendable {
        public var key: Bytes
        public var revision: Int64
        public var sub: UInt32
        public var isDelete: Bool
        public var createRevision: Int64
        public var version: Int64
        public var lease: Int64
        public var valueBytes: Int

        /// The put that left a key as it is. Its number within the revision is not known.
        public init(_ put: KeyValue) {
            (key, revision, sub, isDelete) = (put.key, put.modRevision, 0, false)
            (createRevision, version, lease) = (put.createRevision, put.version, put.lease)
            valueBytes = put.value.count
        }

        init(_ key: Bytes, _ entry: IndexEntry) {
            self.key = key
            revision = entry.revision
            sub = entry.sub
            isDelete = entry.isDelete
            createRevision = entry.createRevision
            version = entry.version
            lease = entry.lease
            valueBytes = Int(entry.valueBytes)
        }

        var position: RecordPosition { RecordPosition(revision: revision, sub: sub) }
    }

    private static let holdMilliseconds: UInt64 = 100
    /// As much as is kept in memory until it is shown.
    private static let changesPerRead = 8192
    /// Changes between looks at the clock.
    private static let changesPerLook = 64
    private static let keysPerRead: Int = 256

    private let source: ReplicaState
    /// How many changes the walks have read so far.
    package private(set) var changesWalked: Int = 0

    /// - Parameter replica: the directory whose keyspace it is, if there is one. What that replica
    ///   has applied since its last commit is then read from its log.
    public init(directory: String, replica: String? = nil) throws(KeyspaceError) {
        guard Files.exists(directory + "/" + Keyspace.fileName) else {
            throw KeyspaceError(.inputOutput, "\(directory) holds no \(Keyspace.fileName)")
        }
        source = try ReplicaState(directory: directory, replica: replica.map(ReplicaDirectory.init))
    }

    /// Promises that only these revisions will be read. If the file has them, that saves replaying
    /// the replica's log, and the newest state is then the file's.
    public func restrict(to revisions: ClosedRange<Int64>) { source.neededRevisions = revisions }

    /// The entries that the replica has applied, but that neither its file nor its log gives.
    public func missingEntries() throws(KeyspaceError) -> ClosedRange<UInt64>? {
        // A running replica may commit, and release its log, during the first look.
        for _ in 0..<2 { try read { _ in } }
        return source.missing
    }

    public func summary() throws(KeyspaceError) -> Summary {
        let tables: Tables = source.tables
        let usage = try lmdb { () throws(LMDBError) in try source.environment.usage(of: tables.all)
        }
        return try read { view throws(KeyspaceError) in
            func entries(_ table: Database) throws(KeyspaceError) -> Int {
                try lmdb { () throws(LMDBError) in unsafe try view.transaction.entries(of: table) }
            }
            return Summary(
                state: view.state, isCompacting: view.stored.isCompacting,
                keys: try entries(tables.current), leases: try entries(tables.leases),
                fileBytes: usage.fileBytes, bytesInUse: usage.bytesInUse)
        }
    }

    /// The keys of a range that exist, in order, from the one behind `last` on.
    public func keys(
        _ range: KeyRange, after last: Change? = nil, _ visit: (Change) -> Void
    ) throws(KeyspaceError) {
        try walk(range, after: last, visit) { view, last, take throws(KeyspaceError) in
            let rest = last.map { KeyRange(start: $0.key, end: range.end) } ?? range
            unsafe try view.scanCurrent(rest) { found, entry in
                let key = unsafe found.bytes
                return key == last?.key || take(Change(key, entry))
            }
        }
    }

    /// The retained changes of a range of keys behind `last`, by key and revision; long keys with
    /// the same beginning come in the order of their names' hashes.
    public func changes(
        _ range: KeyRange, after last: Change? = nil, _ visit: (Change) -> Void
    ) throws(KeyspaceError) {
        try walk(range, after: last, visit) { view, last, take throws(KeyspaceError) in
            try Self.changes(view, range, after: last, take)
        }
    }

    private static func changes(
        _ view: StateView, _ range: KeyRange, after last: Change?, _ take: (Change) -> Bool
    ) throws(KeyspaceError) {
        if case .single = range.end {
            _ = try changes(view, of: range.start, after: last, take)
            return
        }
        var history = unsafe try view.cursor(view.tables.history)
        let bound = try ScanBound(range)
        // Other long keys share their lower bound with the last one, and may stand before it.
        let low =
            if let last { try unsafe KeyName.with(last.key) { raw in unsafe Bytes(raw) } } else {
                try unsafe KeyName.withLowerBound(range.start) { raw in unsafe Bytes(raw) }
            }
        var next = unsafe try view.seek(low, &history)
        while let found = unsafe next {
            guard let name = unsafe HistoryKey.name(of: found.key).map({ unsafe Bytes($0) }) else {
                throw unsafe KeyspaceError(damaged: .history, found.key, "not a key of history")
            }
            if unsafe withRaw(name, { raw in unsafe bound.isPassed(by: raw) }) { return }
            let key = unsafe try withRaw(name) { raw throws(KeyspaceError) in
                unsafe try view.key(ofName: raw)
            }
            guard try changes(view, of: key, after: last, take) else { return }
            unsafe next = try view.firstChange(behind: name, &history)
        }
    }

    /// The changes of one key, behind the last if that was one of them; false once no more are
    /// taken.
    private static func changes(
        _ view: StateView, of key: Bytes, after last: Change?, _ take: (Change) -> Bool
    ) throws(KeyspaceError) -> Bool {
        var position = RecordPosition.none
        if let last, last.key == key { position = last.position }
        while let changes = try view.changes(of: key, behind: position) {
            for change in changes { guard take(Change(key, change)) else { return false } }
            position = changes.last?.position ?? position
        }
        return true
    }

    /// The retained changes from the one behind `last` on, by revision.
    public func records(
        after last: Change? = nil, _ visit: (Change) -> Void
    ) throws(KeyspaceError) {
        try walk(.all, after: last, visit) { view, last, take throws(KeyspaceError) in
            try Self.records(view, from: last?.position.next ?? .none, take)
        }
    }

    private static func records(
        _ view: StateView, from start: RecordPosition, _ take: (Change) -> Bool
    ) throws(KeyspaceError) {
        var records = unsafe try RecordCursor(view, from: RecordKey(start))
        while let found = unsafe try records.next() {
            guard let key = unsafe RecordKey(found.key), key.chunk == 0 else { continue }
            let record = unsafe try found.withPlain { chunk throws(KeyspaceError) in
                unsafe try view.decode(chunk, key, withValue: false)
            }
            let change = IndexEntry(record.position, record.header, hash: 0)
            guard take(Change(record.key, change)) else { return }
        }
    }

    /// The part of `changes` that tells two revisions apart. For each key that has changed between
    /// them, that is the put which held at `from`, if any, and its last change up to `to`.
    ///
    /// It reads nothing of other keys or revisions. Returns nil if more than `changesMax` changes
    /// lie between the revisions, or if a compaction has reached beyond `from`.
    public func changes(
        from: Int64, to: Int64, changesMax: Int
    ) throws(KeyspaceError) -> [Change]? {
        guard from < to else { return [] }
        var latest: [Bytes: Change] = [:]
        var count: Int = 0
        try walk(.all, after: nil, { latest[$0.key] = $0 }) {
            view, last, take throws(KeyspaceError) in
            let start = last?.position.next ?? RecordPosition(revision: from + 1, sub: 0)
            try Self.records(view, from: start) { change in
                guard change.revision <= to else { return false }
                count += 1
                return count <= changesMax && take(change)
            }
        }
        guard count <= changesMax else { return nil }
        var named: [(name: Bytes, last: Change)] = []
        for (key, last) in latest {
            named.append((try unsafe KeyName.with(key) { raw in unsafe Bytes(raw) }, last))
        }
        named.sort { isOrderedBefore($0.name, $1.name) }
        var found: [Change] = []
        for start in stride(from: 0, through: named.count, by: Self.keysPerRead) {
            let isRetained: Bool = try read { view throws(KeyspaceError) in
                guard from >= max(view.state.compactRevision, view.stored.compactEnd) else {
                    return false
                }
                for (_, last) in named[start...].prefix(Self.keysPerRead) {
                    if let first: IndexEntry = try view.state(of: last.key, at: from) {
                        found.append(Change(last.key, first))
                    }
                    found.append(last)
                }
                return true
            }
            guard isRetained else { return nil }
        }
        return found
    }

    /// A change with its value; nil if a compaction has removed it since it was listed.
    public func whole(_ change: Change) throws(KeyspaceError) -> SnapshotHistory.Change? {
        let record: Record? = try read { view throws(KeyspaceError) in
            try view.record(at: change.position, withValue: true)
        }
        return record.map {
            SnapshotHistory.Change(
                keyValue: $0.keyValue, sub: change.sub, isDelete: change.isDelete)
        }
    }

    /// The leases of one state, by id, with their keys.
    public func leases() throws(KeyspaceError) -> [LeaseStatus] {
        try read { view throws(KeyspaceError) in
            var leases: [LeaseStatus] = try view.leases()
            for index in leases.indices {
                leases[index].keys = try view.keys(ofLease: leases[index].id)
            }
            return leases
        }
    }

    /// A key as it stood at a revision, 0 for now.
    public func get(
        _ key: Bytes, revision: Int64
    ) throws(KeyspaceError) -> Result<KeyValue?, StoreError> {
        let request = RangeRequest(.key(key), revision: revision)
        return try read { view throws(KeyspaceError) in
            try view.range(request).map(\.keyValues.first)
        }
    }

    /// Every key of a range as it stood at a revision, with its value, in order. Answers the
    /// revision, which 0 leaves to the file.
    public func values(
        _ range: KeyRange, revision: Int64, _ visit: (KeyValue) -> Void
    ) throws(KeyspaceError) -> Result<Int64, StoreError> {
        let newest = try read { view throws(KeyspaceError) in view.state.revision }
        let revision = revision == 0 ? newest : revision
        var from = range.start
        while true {
            let request = RangeRequest(
                KeyRange(start: from, end: range.end), limit: 256, revision: revision)
            let answer = try read {
                view throws(KeyspaceError) -> Result<RangeResponse, StoreError> in
                if let refusal = view.refusal(ofRevision: revision) { return .failure(refusal) }
                // Without a count, each page would walk all the rest to find it.
                let end: Int64 = try view.revision(readBy: request)
                let page = try view.select(request, .none, at: end, count: 0)
                return .success(try view.response(page, pending: 0))
            }
            switch answer {
            case .failure(let error): return .failure(error)
            case .success(let found):
                for keyValue in found.keyValues { visit(keyValue) }
                guard found.keyValues.count == 256, let last = found.keyValues.last else {
                    return .success(revision)
                }
                from = last.key + [0]
            }
        }
    }

    /// The state as it is now, to be pulled frame by frame; every record is checked on the way.
    /// Holds the read transaction until it goes out of use: for replicas that do not run.
    public func snapshot(
        clusterID: UInt64, createdMilliseconds: UInt64 = 0
    ) throws(KeyspaceError) -> SnapshotStream {
        try SnapshotStream(
            try source.hold(), clusterID: clusterID, createdMilliseconds: createdMilliseconds)
    }

    private func read<Value>(
        _ body: (StateView) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        try source.read(body)
    }

    /// Reads in many transactions, and shows what one has found only when it has ended: a terminal
    /// or a pipe may hold that up for as long as somebody likes to read.
    ///
    /// - Parameter find: hands over what comes behind a change, or from the beginning, until that
    ///   answers false.
    private func walk(
        _ range: KeyRange, after last: Change?, _ visit: (Change) -> Void,
        _ find: (StateView, Change?, (Change) -> Bool) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        var last = last
        while true {
            let start = MonotonicTime.now()
            var found: [Change] = []
            var isOver = false
            try read { view throws(KeyspaceError) in
                try find(view, last) { change in
                    found.append(change)
                    isOver =
                        found.count == Self.changesPerRead
                        || found.count % Self.changesPerLook == 0
                            && MonotonicTime.now().milliseconds(since: start)
                                >= Self.holdMilliseconds
                    return !isOver
                }
            }
            changesWalked += found.count
            // Names of long keys lead to neighbours as well.
            for change in found where range.contains(change.key) { visit(change) }
            if !isOver { return }
            last = found.last
        }
    }
}
