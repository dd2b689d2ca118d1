import Basics
import Disks
import Glibc
import Host
import LMDB

/// Fills an empty keyspace from a snapshot: records as they are, indexes made anew from them.
struct SnapshotLoader {
    /// Chunks of the record that is being read; nil between records.
    private var open: Int?
    /// What the records and leases make of `StoredState.contentHash`.
    private var contentHash: UInt64 = 0
    private var leases: Set<Int64> = []

    static func load(
        _ reader: SnapshotReader, into directory: String, membership: Bytes,
        options: Keyspace.Options, isSynced: Bool, room: DiskClaim?
    ) throws(KeyspaceError) {
        var options = options
        // One sync at the end is enough for a file that nobody uses before.
        options.buffer.defersCommits = false
        let environment = try lmdb { () throws(LMDBError) in
            try Keyspace.openEnvironment(directory, &options)
        }
        let tables = try create(environment)
        let path: String = directory + "/" + Keyspace.fileName
        let file: Int32 = unsafe Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw Files.failure("open", path) }
        defer { close(file) }
        var writeBehind = WriteBehind()
        var loader = SnapshotLoader()
        reader.onProgress = options.onRestore
        let chunks = SnapshotReadAhead(reader)
        defer { chunks.close() }
        var stored = reader.stored
        let seal = Seal.Change()
        seal.base = 0
        // Packed on the way, or the file would first grow to several times its owner's.
        var scan = PackingScan(options.packing)
        var (loaded, claimed): (Int, Int) = (0, 0)
        while let entries = try chunks.next() {
            loaded += entries.reduce(0) { $0 + $1.key.count + $1.value.count }
            try room?.take(forKeyspace: max(0, loaded - claimed))
            claimed = max(claimed, loaded)
            try change(environment, tables, stored, seal) { applier throws(KeyspaceError) in
                for entry in entries { try loader.add(entry, applier) }
                var batch: PackingScan.Batch
                repeat {
                    batch = try scan.next(applier.view, makesDeltas: true, packs: true)
                    try applier.move(batch)
                    // The pages that deltas free are used again.
                    for header in batch.deltas.map(\.delta.header) {
                        loaded -= Int(header.valueBytes) - Int(header.deltaBytes)
                    }
                } while batch.hasMore
                stored = applier.stored
            }
            guard isSynced else { continue }
            let usage = try lmdb { () throws(LMDBError) in try environment.usage(of: []) }
            writeBehind.advance(file, to: usage.fileBytes)
        }
        // A repair does not know the hash.
        if stored.contentHash == 0 { stored.contentHash = loader.contentHash }
        guard loader.open == nil, loader.contentHash == stored.contentHash else {
            throw KeyspaceError(.badSnapshot, "the records do not have the hash of the state")
        }
        try change(environment, tables, stored, seal) { applier throws(KeyspaceError) in
            try loader.attachLeases(applier, reader.chunks.path)
            if !membership.isEmpty {
                try applier.putBlob(Keyspace.membershipName, membership)
            }
            if !reader.header.auth.isEmpty {
                try applier.putBlob(Keyspace.authName, reader.header.auth)
            }
            // Last of all: without it the directory is no keyspace.
            try applier.storeState()
        }
        guard isSynced else { return }
        try lmdb { () throws(LMDBError) in try environment.sync() }
        try Files.syncDirectory(directory)
    }

    private static func create(_ environment: Environment) throws(KeyspaceError) -> Tables {
        do throws(LMDBError) {
            let transaction = try environment.beginWrite()
            let tables = try Tables(creatingIn: transaction)
            try transaction.commit()
            return tables
        } catch {
            throw KeyspaceError(error)
        }
    }

    private static func change(
        _ environment: Environment, _ tables: Tables, _ stored: StoredState, _ seal: Seal.Change,
        _ body: (inout Applier) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        let transaction = try lmdb { () throws(LMDBError) in try environment.beginWrite() }
        var applier = unsafe Applier(
            LayeredChanges(transaction.changes), tables, stored, seal: seal)
        try body(&applier)
        do throws(LMDBError) { try transaction.commit() } catch { throw KeyspaceError(error) }
    }

    private mutating func add(
        _ entry: SnapshotReader.Entry, _ applier: Applier
    ) throws(KeyspaceError) {
        guard entry.table == .records else {
            try applier.put(entry.key, entry.value, in: applier.tables.leases)
            return try addLease(entry, applier)
        }
        try applier.appendRaw(entry.key, entry.value)
        let recordKey = unsafe try withRaw(entry.key) { raw throws(KeyspaceError) in
            unsafe RecordKey(raw)
        }
        guard let recordKey else {
            throw KeyspaceError(.badSnapshot, "a record key has the wrong length")
        }
        guard !recordKey.isDelta else { throw KeyspaceError(.badSnapshot, "a record is a delta") }
        if recordKey.chunk == 0 {
            guard open == nil else { throw KeyspaceError(.badSnapshot, "a record lacks a chunk") }
            let view = applier.view
            let record = unsafe try withRaw(entry.value) { raw throws(KeyspaceError) in
                unsafe try view.header(raw, recordKey)
            }
            open = RecordHeader.chunks(ofContentBytes: record.contentBytes)
        }
        guard Int(recordKey.chunk) + 1 == open else { return }
        open = nil
        guard let (record, hash) = try applier.view.hashed(at: recordKey.position) else {
            throw KeyspaceError(.badSnapshot, "a record lacks a chunk")
        }
        let isPut = !record.header.isDelete
        let old = try applier.view.current(record.key)
        contentHash &-= old?.recordHash ?? 0
        if isPut { contentHash &+= hash }
        let change = IndexEntry(record.position, record.header, hash: hash)
        // Of a key whose first changes are compacted history begins with the first that is here.
        if record.header.isInHistory || old == nil { try applier.addToHistory(change, record.key) }
        try applier.setCurrent(isPut ? change : nil, record.key)
    }

    private mutating func addLease(
        _ entry: SnapshotReader.Entry, _ applier: Applier
    ) throws(KeyspaceError) {
        let id = unsafe withRaw(entry.key) { raw in unsafe LeaseEntry.id(of: raw) }
        guard let id, let lease = try applier.view.lease(id) else {
            throw KeyspaceError(.badSnapshot, "a lease id has the wrong length")
        }
        contentHash &+= lease.hash(id: id)
        leases.insert(id)
    }

    private func attachLeases(
        _ applier: Applier, _ path: String
    ) throws(KeyspaceError) {
        var rest: KeyRange? = .all
        while let range: KeyRange = rest.take() {
            var page = KeyPage(of: range, in: applier.view)
            unsafe try applier.view.scanCurrent(range) { key, entry in
                unsafe entry.lease == 0 || page.add(key, entry)
            }
            for (held, entry) in page.items {
                let key: Bytes = try applier.view.key(held)
                guard leases.contains(entry.lease) else {
                    throw KeyspaceError(
                        .badSnapshot,
                        "\(path): \(key.readable) is on lease \(entry.lease), which is not there")
                }
                try applier.attach(key, to: entry.lease)
            }
            rest = page.rest
        }
    }
}

extension Applier {
    /// Appends a record chunk as it came.
    fileprivate func appendRaw(_ key: Bytes, _ value: Bytes) throws(KeyspaceError) {
        unsafe try withRaw(key) { key throws(KeyspaceError) in
            do throws(LMDBError) {
                let room = unsafe try append(key, count: value.count, in: tables.records)
                unsafe room.copyBytes(from: value)
            } catch {
                throw KeyspaceError(.badSnapshot, "records out of order: \(error)")
            }
        }
    }
}
