public import Basics
import LMDB

/// Which chunks of `records` move to `packed`: docs/internals/formats/keyspace.md.
public struct PackingRules: Sendable {
    /// Nothing is packed while `records` takes no more than this.
    public var plainBytesMax: Int64 = 128 << 20
    /// Packing a value costs more CPU than writing it. So where there is room to spare, nothing is
    /// packed up to this size either.
    public var roomyBytesMax: Int64 = 2 << 30
    /// So many of the newest revisions stay plain, for watchers and guards.
    public var recentRevisions: Int64 = 2000
    /// Of plain chunks in one step.
    public var stepBytes: Int = 1 << 20
    /// Packing waits while clients put more than this from step to step. It would not keep up, and
    /// a compaction may remove much of a burst before its turn comes. Deltas do not wait.
    public var burstBytes: Int = 256 << 10
    /// Only changes of these keys are packed: the dictionary knows no other values.
    public var prefixes: [Bytes] = [Bytes("/registry/".utf8), Bytes("/martlet/".utf8)]
    public var deltas: DeltaRules = DeltaRules()

    public init() {}

    /// Keeps the plain records small enough to stay in the page cache.
    public mutating func fit(memoryBytes: Int) {
        roomyBytesMax = min(roomyBytesMax, Int64(memoryBytes / 4))
    }

    /// What `records` may take before its oldest chunks are packed.
    func plainBytesMax(spareBytes: Int64) -> Int64 {
        max(plainBytesMax, min(roomyBytesMax, spareBytes))
    }

    /// Packs all but the newest revision of any store, a few chunks at a time: for simulators.
    public static var eager: PackingRules {
        var rules = PackingRules()
        (rules.plainBytesMax, rules.roomyBytesMax, rules.recentRevisions) = (0, 0, 0)
        (rules.stepBytes, rules.prefixes) = (5000, [[]])
        (rules.deltas.plainBytesMax, rules.deltas.valueBytesMin) = (0, 1)
        (rules.deltas.requiresSaving, rules.deltas.stepBytes) = (false, 5000)
        return rules
    }
}

/// Goes over `records` once, oldest first, and packs what the rules name. It changes nothing.
struct PackingScan: Sendable {
    struct Batch: Sendable {
        /// In the order of their keys.
        var chunks: [(key: Bytes, packed: Bytes)] = []
        var deltas: [DeltaScan.Replacement] = []
        /// The step ended at its limit, and the next one may find more.
        var hasMore: Bool = false

        /// The same in the same order, for several transactions. LMDB keeps the pages that one has
        /// freed in one list, and every later commit rewrites what is left of that list.
        var parts: [Batch] {
            var (parts, bytes): ([Batch], Int) = ([Batch()], 0)
            for replacement in deltas {
                if bytes >= PackingScan.partBytes { (parts, bytes) = (parts + [Batch()], 0) }
                parts[parts.count - 1].deltas.append(replacement)
                bytes += Int(replacement.delta.header.valueBytes)
            }
            parts[parts.count - 1].chunks = chunks
            return parts
        }
    }

    /// What a chunk that is passed over counts towards a step.
    private static let skippedBytes: Int = 64
    /// Of the values that the deltas of one transaction replace.
    private static let partBytes: Int = 512 << 10

    private let rules: PackingRules
    /// The key of the last chunk that was looked at.
    private var last: Bytes?
    /// Whether the rules name that chunk's record.
    private var isWanted: Bool = true
    private var sampler: PackingSampler = PackingSampler()
    private var deltaScan: DeltaScan
    /// Deltas have been made up to this revision.
    private(set) var deltasDoneAt: Int64 = 0

    init(_ rules: PackingRules) { (self.rules, deltaScan) = (rules, DeltaScan(rules)) }

    mutating func nextDeltas(_ view: StateView) throws(KeyspaceError) -> Batch {
        let batch: Batch = try deltaScan.next(view)
        if !batch.hasMore { deltasDoneAt = view.state.revision }
        return batch
    }

    /// The next step's chunks. A damaged one is an error, and is not packed.
    ///
    /// - Parameters:
    ///   - packs: False leaves the chunks to a later step.
    ///   - spareBytes: as for `Keyspace.packStep`.
    mutating func next(
        _ view: StateView, makesDeltas: Bool, packs: Bool, spareBytes: Int64 = 0
    ) throws(KeyspaceError) -> Batch {
        var batch: Batch = makesDeltas ? try nextDeltas(view) : Batch()
        if !packs { batch.hasMore = true }
        // That scan does not see what is packed, so it stays ahead.
        if batch.hasMore { return batch }
        guard try view.plainBytes() > rules.plainBytesMax(spareBytes: spareBytes) else {
            return batch
        }
        var cursor = unsafe try view.cursor(view.tables.records)
        guard let newest = unsafe try cursor.last().flatMap({ unsafe RecordKey($0.key) }) else {
            return batch
        }
        // The newest record always stays: `records` refuses an append by comparing with it.
        let end: Int64 = max(0, newest.position.revision) - max(0, rules.recentRevisions)
        let start: Bytes = try view.scanStart(last)
        var found = unsafe try withRaw(start) { raw throws(KeyspaceError) in
            unsafe try cursor.seek(above: raw)
        }
        var bytes: Int = 0
        var passed: RecordKey?
        while let entry = unsafe found, !batch.hasMore {
            guard let key = unsafe RecordKey(entry.key) else {
                throw unsafe KeyspaceError(damaged: .records, entry.key, "not a record's key")
            }
            guard key.position.revision < end else { break }
            bytes += unsafe try take(entry, key, view, into: &batch)
            batch.hasMore = bytes >= rules.stepBytes
            passed = key
            unsafe found = try cursor.next(after: entry.key)
        }
        if let passed { last = passed.encode() }
        return batch
    }

    /// Returns what the chunk counts towards the step.
    private mutating func take(
        _ entry: Cursor.Entry, _ key: RecordKey, _ view: StateView, into batch: inout Batch
    ) throws(KeyspaceError) -> Int {
        if key.chunk == 0 {
            let content = unsafe entry.value.dropFirst(RecordHeader.bytes)
            isWanted = rules.prefixes.contains { unsafe content.starts(with: $0) }
        }
        guard isWanted, sampler.tries(beginsRecord: key.chunk == 0) else {
            return Self.skippedBytes
        }
        guard unsafe StateView.isIntact(entry.value, key) else { throw StateView.damaged(key) }
        let plainBytes: Int = unsafe entry.value.count
        let packed: Bytes? = unsafe PackedChunk.pack(entry.value, under: entry.key) {
            sampler.accepts(packedBytes: $0, of: plainBytes)
        }
        if let packed { batch.chunks.append((unsafe Bytes(entry.key), packed)) }
        return max(Self.skippedBytes, plainBytes)
    }
}

extension StateView {
    /// What the pages of `records` take.
    func plainBytes() throws(KeyspaceError) -> Int64 {
        try lmdb { () throws(LMDBError) in unsafe try transaction.bytes(of: tables.records) }
    }

    /// The key after which a scan goes on. A new one begins behind what is packed.
    fileprivate func scanStart(_ last: Bytes?) throws(KeyspaceError) -> Bytes {
        if let last { return last }
        return try lastPackedKey() ?? [0]
    }

    fileprivate func lastPackedKey() throws(KeyspaceError) -> Bytes? {
        guard let packed: Database = packedTable else { return nil }
        var cursor = unsafe try cursor(packed)
        return unsafe try cursor.last().map { unsafe Bytes($0.key) }
    }
}

extension Applier {
    /// Stores deltas, and moves chunks to `packed` unless they have gone since they were read.
    mutating func move(_ batch: PackingScan.Batch) throws(KeyspaceError) {
        guard let table: Database = tables.packed else { return }
        for replacement in batch.deltas { try replace(replacement) }
        let last: Bytes = try view.lastPackedKey() ?? []
        // Appending fills the pages. A defragmented copy may have later chunks already.
        for (key, packed) in batch.chunks where isOrderedBefore(last, key) {
            guard try delete(key, in: tables.records) else { continue }
            unsafe try withRaw(key) { raw throws(KeyspaceError) in
                try lmdb { () throws(LMDBError) in
                    unsafe try append(raw, count: packed.count, in: table)
                        .copyBytes(from: packed)
                }
            }
            stored.hasPacked = true
        }
    }
}
