import Backup
import Basics
import EtcdAPI
import Glibc
import Host
import Keyspace
import KeyspaceInspection

/// The content of a place: a keyspace, and what stands beside it.
///
/// Where the keyspace turns out to be damaged, what is intact of it is read instead, from there on.
final class Source {
    typealias Change = KeyspaceInspector.Change

    let place: Place
    /// Of a snapshot file or a backup.
    let snapshot: SnapshotHeader?
    /// Of a damaged database of etcd. Keys and their history are read from it.
    private(set) var rescue: EtcdRescue?
    private var repaired: UnnamedFile?
    /// The revision up to which a folder's archives are replayed; 0 for all.
    private let goal: Int64
    /// Damage was met, and only what is intact is shown.
    private(set) var isDamaged = false
    /// Set before the first read if no other revisions will be read.
    var neededRevisions: ClosedRange<Int64>?
    private var opened: KeyspaceInspector?
    private var isSalvaged: Bool = false

    init(_ place: Place, goal: Int64) throws {
        (self.place, self.goal) = (place, goal)
        if place.kind == .archive {
            throw DumpError(
                "\(place.path) is no replica and no snapshot: only log and verify know it")
        }
        if place.kind == .folder, Self.files(in: place.path, suffix: ".snapshot").isEmpty,
            let last = place.backups.last
        {
            throw DumpError("\(place.path) is a folder of backups; name one, such as \(last)")
        }
        snapshot = [.snapshot, .backup].contains(place.kind) ? try place.search().header : nil
        guard place.isOfEtcd else { return }
        try EtcdFile.requireStopped(place.file)
        if let found = try place.rescueIfDamaged() {
            use(found)
        } else {
            place.noteEtcdWrites(after: try EtcdFile(place.file).applied().index)
        }
    }

    private func use(_ found: EtcdRescue) {
        (rescue, isDamaged) = (found, true)
        EtcdRescueReport(rescue: found, place: place).complain()
    }

    /// etcd's database or, if that is damaged, all that is rescued of it.
    func etcd() throws -> EtcdFile? {
        guard place.isOfEtcd else { return nil }
        if let rescue, repaired == nil {
            repaired = try UnnamedFile { try rescue.writeSnapshot(to: $0, keepsAlarms: true) }
        }
        return try EtcdFile(repaired?.path ?? place.file)
    }

    /// Nil unless etcd's database is damaged. Some damage shows only when it is unpacked.
    private func rescued(at revision: Int64 = 0) throws -> EtcdRescue? {
        if place.isOfEtcd, rescue == nil {
            do { _ = try keyspace() } catch let error as EtcdDatabaseError {
                let found = try EtcdRescue(place, fault: nil)
                if found.damage.isEmpty { throw error }
                use(found)
            }
        }
        guard let history = rescue?.history, revision > 0 else { return rescue }
        let oldest: Int64 = history.evidence.compactRevision
        if revision < oldest { throw refusal(of: revision, .compacted(at: oldest)) }
        if revision > history.revision { throw refusal(of: revision, .futureRevision) }
        return rescue
    }

    /// Whether damage to etcd's database may hide another state of a key at this revision.
    func mayBeStale(_ key: Bytes, revision: Int64) -> Bool {
        guard let history = rescue?.history else { return false }
        // At the newest known revision, the reader means the end of the history.
        let limit: Int64 = revision == history.revision ? 0 : revision
        return history.newest(in: .key(key), at: limit).contains {
            history.mayBeStale($0, at: limit)
        }
    }

    var path: String { place.path }

    // MARK: The keyspace

    func summary() throws -> KeyspaceInspector.Summary {
        _ = try rescued()
        var summary = try read { keyspace in try keyspace.summary() }
        if let applied = try etcd()?.applied() {
            (summary.state.appliedIndex, summary.state.appliedTerm) = applied
        }
        return summary
    }

    func header() throws -> SnapshotHeader {
        try snapshot ?? read { try $0.snapshot(clusterID: 0).header }
    }

    func users() throws -> AuthState {
        if let etcd = try etcd() { return try EtcdDatabase.users(etcd.path) ?? AuthState() }
        let blob: Bytes = try header().auth
        return blob.isEmpty ? AuthState() : try AuthState(decoding: blob)
    }

    func leases() throws -> [LeaseStatus] { try read { try $0.leases() } }

    func keys(_ range: KeyRange, revision: Int64, _ visit: (Change) -> Void) throws {
        if let rescue = try rescued(at: revision) {
            for record in rescue.state(range, at: revision) { visit(record.change) }
            return
        }
        guard revision == 0 else {
            _ = try values(range, revision: revision) { visit(Change($0)) }
            return
        }
        var last: Change?
        try read { keyspace in
            try keyspace.keys(range, after: last) { change in
                last = change
                visit(change)
            }
        }
    }

    func changes(_ range: KeyRange, _ visit: (Change) -> Void) throws {
        if let rescue = try rescued() {
            for record in rescue.history.changes(in: range).joined() { visit(record.change) }
            return
        }
        var last: Change?
        try read { keyspace in
            try keyspace.changes(range, after: last) { change in
                last = change
                visit(change)
            }
        }
    }

    /// At least the changes by which the keys differ between two revisions, in the same order.
    /// Where they are too many to sort in memory, all changes are streamed instead.
    func changes(from: Int64, to: Int64, _ visit: (Change) -> Void) throws {
        guard try rescued() == nil,
            let few = try read({ try $0.changes(from: from, to: to, changesMax: 200_000) })
        else { return try changes(.all, visit) }
        few.forEach(visit)
    }

    /// All retained changes, by revision.
    func records(_ visit: (Change) -> Void) throws {
        if let rescue = try rescued() {
            for record in rescue.history.records { visit(record.change) }
            return
        }
        var last: Change?
        try read { keyspace in
            try keyspace.records(after: last) { change in
                last = change
                visit(change)
            }
        }
    }

    func get(_ key: Bytes, revision: Int64) throws -> KeyValue? {
        try few(.key(key), revision: revision)[key]
    }

    /// The keys of a small range. A file is searched, not unpacked.
    func few(_ range: KeyRange, revision: Int64) throws -> [Bytes: KeyValue] {
        var found: [Bytes: KeyValue] = [:]
        let isSearched: Bool = try search(range, upTo: revision) {
            found[$0.keyValue.key] = $0.isDelete ? nil : $0.keyValue
        }
        if isSearched { return found }
        found = [:]
        _ = try values(range, revision: revision) { found[$0.key] = $0 }
        return found
    }

    /// The last `limit` retained changes of a key. A file is searched, not unpacked.
    func history(of key: Bytes, limit: Int) throws -> [SnapshotHistory.Change] {
        if let rescue {
            return try rescue.history.changes(in: .key(key)).joined().suffix(limit).map {
                SnapshotHistory.Change(
                    keyValue: try rescue.keyValue($0), sub: $0.change.sub, isDelete: $0.isDelete)
            }
        }
        var found: ArraySlice<SnapshotHistory.Change> = []
        let isSearched: Bool = try search(.key(key), upTo: 0) { change in
            if found.count == limit { found.removeFirst() }
            found.append(change)
        }
        if isSearched { return Array(found) }
        return try read { keyspace in
            var changes: [Change] = []
            try keyspace.changes(.key(key)) { changes.append($0) }
            return try changes.suffix(limit).compactMap { try keyspace.whole($0) }
        }
    }

    /// False if the keyspace has to be asked instead; what was visited does not count then.
    private func search(
        _ range: KeyRange, upTo revision: Int64, _ visit: (SnapshotHistory.Change) -> Void
    ) throws -> Bool {
        guard opened == nil, rescue == nil, snapshot != nil || place.isOfEtcd else { return false }
        do {
            if let etcd = try etcd() {
                try EtcdDatabase.changes(etcd.path, in: range, upTo: revision, visit)
            } else {
                try place.search().changes(in: range, upTo: revision, visit)
            }
            return true
        } catch let error as KeyspaceError where error.isDamage {
            try salvage(error)
            return false
        } catch let error as StoreError {
            throw refusal(of: revision, error)
        }
    }

    private func refusal(of revision: Int64, _ error: StoreError) -> DumpError {
        DumpError("\(path) cannot be read at revision \(revision): \(error.message)")
    }

    /// Answers the revision, which 0 leaves to the keyspace.
    func values(
        _ range: KeyRange, revision: Int64, _ visit: (KeyValue) -> Void
    ) throws -> Int64 {
        if let rescue = try rescued(at: revision) {
            for record in rescue.state(range, at: revision) { visit(try rescue.keyValue(record)) }
            return revision == 0 ? rescue.history.revision : revision
        }
        var rest = range
        return try read { keyspace in
            try keyspace.values(rest, revision: revision) { keyValue in
                rest.start = keyValue.key + [0]
                visit(keyValue)
            }
        }.mapError { refusal(of: revision, $0) }.get()
    }

    private func read<Value>(_ body: (KeyspaceInspector) throws -> Value) throws -> Value {
        do {
            return try body(try keyspace())
        } catch let error as KeyspaceError
            where !isSalvaged && place.canBeSalvaged && error.isDamage
        {
            try salvage(error)
            return try body(try keyspace())
        }
    }

    /// Opened once: LMDB takes one opening per process.
    private func keyspace() throws -> KeyspaceInspector {
        if let opened { return opened }
        let keyspace: KeyspaceInspector =
            if let etcd = try etcd() {
                try etcd.unpack()
            } else if snapshot != nil {
                try place.withSnapshot { file in
                    try TemporaryFolder.use { folder in try Self.unpack(file, in: folder) }
                }
            } else if place.kind == .folder {
                try replayFolder()
            } else {
                try inspectReplica()
            }
        opened = keyspace
        return keyspace
    }

    private func inspectReplica() throws -> KeyspaceInspector {
        let inspector: KeyspaceInspector = try place.inspector()
        neededRevisions.map(inspector.restrict)
        var missing: ClosedRange<UInt64>? = try inspector.missingEntries()
        if place.owner == nil {
            missing = place.entries(after: try inspector.summary().state.appliedIndex)
        }
        if let missing { complain(ofMissing: missing) }
        return inspector
    }

    private func complain(ofMissing entries: ClosedRange<UInt64>) {
        isDamaged = true
        Output.complain(
            "\(path) is shown without the entries \(entries.lowerBound) to \(entries.upperBound),"
                + " which its replica had applied and only its log held")
    }

    /// The state that a restore from the folder would have.
    private func replayFolder() throws -> KeyspaceInspector {
        var restore = Restore(source: path, archives: [path], goal: .everything)
        let headers: [SnapshotHeader] = Self.files(in: path, suffix: ".snapshot").compactMap {
            try? SnapshotFile.header($0)
        }
        // The history in a later snapshot serves as well, and needs no archive.
        if goal > 0 {
            let holder = headers.first { $0.compactRevision <= goal && goal <= $0.revision }
            restore.goal = .revision(holder?.revision ?? goal)
        }
        return try TemporaryFolder.use { scratch in
            let prepared: Restore.Prepared = try restore.prepare(scratch: scratch)
            for note in prepared.notes { Output.complain(note) }
            isDamaged = prepared.hasSkippedFiles
            return try KeyspaceInspector(directory: scratch + "/keyspace")
        }
    }

    private func salvage(_ error: KeyspaceError) throws {
        opened = nil
        (isDamaged, isSalvaged) = (true, true)
        let salvage = try TemporaryFolder.use { folder in
            let file = folder + "/intact.snapshot"
            let salvage = try place.salvage(to: file)
            opened = try Self.unpack(file, in: folder)
            return salvage
        }
        // A change is known to be lost only if an intact part refers to it.
        let lost =
            salvage.lost.isEmpty
            ? "where keys may be missing or out of date"
            : "without \(salvage.lost.count) changes that are known to be lost"
        Output.complain("\(error); shown is what is intact of \(path), \(lost)")
        if let missing = place.entries(after: salvage.header.index) { complain(ofMissing: missing) }
    }

    /// The folder may go as soon as the keyspace is open.
    private static func unpack(
        _ snapshot: String, in folder: String
    ) throws -> KeyspaceInspector {
        try SnapshotFile.restore(snapshot, into: folder + "/keyspace", isSynced: false)
        return try KeyspaceInspector(directory: folder + "/keyspace")
    }

    // MARK: Files

    /// Files of a folder with this ending, by name.
    static func files(in folder: String, suffix: String) -> [String] {
        let names: [String] = ((try? Files.entries(folder)) ?? []).filter { $0.hasSuffix(suffix) }
        return names.sorted().map { folder + "/" + $0 }
    }

    static func bytes(ofFile path: String) -> Int64 {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? Int64(status.st_size) : 0
    }

    static func exists(_ path: String) -> Bool {
        unsafe access(path, F_OK) == 0
    }
}

extension KeyspaceError {
    /// What is intact can perhaps be read all the same.
    var isDamage: Bool { code == .corrupt || code == .badSnapshot }
}
