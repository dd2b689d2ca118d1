package import Basics
import LMDB

/// Applies commands within one change of the tables. What it says took effect only counts once
/// that change is published.
@safe struct Applier {
    private var changes: LayeredChanges
    /// Where `changes` come from, if they can be relieved.
    var source: BufferedChange?
    let tables: Tables
    var stored: StoredState
    let seal: Seal.Change
    /// What watchers get after the commit.
    var events: BatchEvents
    /// Counts the work; nil if nobody listens.
    var pulse: Pulse?
    /// The base of the last delta, which its put's event has as the previous value.
    var lastBase: (position: RecordPosition, value: Bytes)?
    /// Those of the entry that is applied.
    private(set) var sources: [DeltaSource] = []
    /// Keys that a deletion of many holds at a time.
    var keysPerPage: Int = StateView.usualKeysPerPage
    var auth: AuthSnapshot
    /// Whether somebody waits for what the command answers that is applied.
    private(set) var isAwaited = true
    /// Memory for what transactions of this batch read into their answers.
    var answerBytesLeft = Int.max
    /// The longest value that has replaced another one in this transaction.
    var largestUpdateBytes: Int = 0

    @unsafe init(
        _ changes: LayeredChanges, _ tables: Tables, _ stored: StoredState,
        events: BatchEvents = BatchEvents(), auth: AuthSnapshot = .initial,
        seal: Seal.Change = Seal.Change()
    ) {
        self.seal = seal
        unsafe self.changes = changes
        self.tables = tables
        self.stored = stored
        self.events = events
        self.auth = auth
    }

    var revision: Int64 { stored.state.revision }

    /// The state with everything applied so far.
    var view: StateView {
        var view = unsafe StateView(changes.view, tables, stored, pulse: pulse)
        view.keysPerPage = keysPerPage
        return view
    }

    /// Keeps the memory of a large change bounded. No earlier view may be used afterwards.
    mutating func relieve() throws(KeyspaceError) {
        guard let source, try source.relieve() else { return }
        unsafe changes = source.changes
    }

    mutating func apply(_ entry: AppliedEntry) throws(KeyspaceError) -> CommandResult {
        try relieve()
        stored.state.appliedIndex = entry.index
        stored.state.appliedTerm = entry.term
        (isAwaited, sources) = (entry.isAwaited, entry.sources)
        return try apply(entry.command)
    }

    mutating func apply(_ command: Command) throws(KeyspaceError) -> CommandResult {
        switch command {
        case .transaction(let request): return .transaction(try apply(request))
        case .commit(let request): return .commit(try apply(request))
        case .compact(let revision): return .revision(try compact(to: revision))
        case .leaseGrant(let id, let ttlSeconds):
            return .lease(try grant(id, ttlSeconds: ttlSeconds))
        case .leaseRevoke(let id): return .revision(try revoke(id))
        case .leaseCheckpoint(let leases):
            for lease in leases { try checkpoint(lease) }
            return .none
        case .membership(let blob):
            try putBlob(Keyspace.membershipName, blob)
            return .none
        case .hashCheck: return .hash(stored.hash)
        case .auth(let change): return .auth(try apply(change))
        case .stamped(let stamp, let command):
            guard let refusal = try refusal(of: command, stamp) else { return try apply(command) }
            return command.refused(refusal)
        case .deltas: return try applyDeltas(command)
        case .alarm, .nothing, .hashReport: return .none
        }
    }

    /// Writes the state record and the seal; the last change of every transaction.
    func storeState() throws(KeyspaceError) {
        var stored = stored
        if Mutant.isOn(.appliedIndexApart), stored.state.appliedIndex > 0 {
            stored.state.appliedIndex -= 1
        }
        if Mutant.isOn(.revisionFalls), stored.compactDone == stored.state.revision {
            stored.state.revision -= 1
        }
        let state: Bytes = stored.encode()
        try put(StoredState.key, state, in: tables.meta)
        try storeSeal(state: state)
    }

    /// Nil removes the blob.
    func putBlob(_ name: String, _ blob: Bytes?) throws(KeyspaceError) {
        let key = MetaName.key(name)
        if let old: Bytes = try view.get(key, in: tables.meta) {
            seal.difference &-= Seal.term(ofBlob: old)
        }
        guard let blob else {
            try delete(key, in: tables.meta)
            return
        }
        let value: Bytes = MetaName.seal(blob, under: key)
        try put(key, value, in: tables.meta)
        seal.difference &+= Seal.term(ofBlob: value)
    }

    /// Makes room for a value under a key above all others, which the caller fills.
    func append(
        _ key: UnsafeRawBufferPointer, count: Int, in database: Database
    ) throws(LMDBError) -> UnsafeMutableRawBufferPointer {
        pulse?.step()
        seal.difference &+= unsafe sealTerm(of: key, in: database)
        return unsafe try changes.append(key, count: count, in: database)
    }

    func put(_ key: Bytes, _ value: Bytes, in database: Database) throws(KeyspaceError) {
        unsafe try withRaw(key) { key throws(KeyspaceError) in
            unsafe try withRaw(value) { value throws(KeyspaceError) in
                unsafe try put(key, value, in: database)
            }
        }
    }

    /// In a table that counts for the seal by its keys, the key must be new.
    func put(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, in database: Database
    ) throws(KeyspaceError) {
        seal.difference &+= unsafe sealTerm(of: key, in: database)
        do throws(LMDBError) { unsafe try changes.put(key, value, in: database) } catch {
            throw KeyspaceError(error)
        }
    }

    @discardableResult
    func delete(
        _ key: UnsafeRawBufferPointer, in database: Database
    ) throws(KeyspaceError) -> Bool {
        pulse?.step()
        let term: UInt64 = unsafe sealTerm(of: key, in: database)
        do throws(LMDBError) {
            guard unsafe try changes.delete(key, in: database) else { return false }
        } catch {
            throw KeyspaceError(error)
        }
        seal.difference &-= term
        return true
    }

    @discardableResult
    func delete(_ key: Bytes, in database: Database) throws(KeyspaceError) -> Bool {
        unsafe try withRaw(key) { raw throws(KeyspaceError) in
            unsafe try delete(raw, in: database)
        }
    }
}

/// Names of blobs in the meta table.
package enum MetaName {
    package static func key(_ name: String) -> Bytes { Bytes("blob/".utf8) + Bytes(name.utf8) }

    /// The blob behind its checksum.
    package static func seal(_ blob: Bytes, under key: Bytes) -> Bytes {
        var writer = ByteWriter(reserving: blob.count + 4)
        writer.writeLittleEndian(
            CRC32C.checksum(blob, continuing: CRC32C.checksum(key)))
        writer.write(blob)
        return writer.bytes
    }

    /// nil when the checksum does not match.
    package static func open(_ value: Bytes, under key: Bytes) -> Bytes? {
        guard value.count >= 4 else { return nil }
        let blob = Bytes(value[4...])
        return seal(blob, under: key) == value ? blob : nil
    }
}
