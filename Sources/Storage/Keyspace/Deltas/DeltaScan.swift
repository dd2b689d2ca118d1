import Basics
import LMDB

/// Which superseded versions become deltas, among the keys that `PackingRules` names.
public struct DeltaRules: Sendable {
    /// No first delta is made while `records` takes no more than this.
    public var plainBytesMax: Int64 = 4 << 20
    /// Smaller values stay as they are.
    public var valueBytesMin: Int = 16 << 10
    /// Whether a delta is dropped if it exceeds half of its value.
    public var requiresSaving: Bool = true
    /// Of values that are compared in one step.
    public var stepBytes: Int = 8 << 20

    public init() {}
}

/// Goes over `records` once, oldest first, and makes deltas. It changes nothing.
///
/// The base of version V is V plus the lowest set bit of V. Each step of a read thus clears a bit,
/// and no delta is ever made twice. A version serves as a base only once it is superseded itself,
/// so damage to a current value costs no older one.
struct DeltaScan: Sendable {
    struct Replacement: Sendable {
        var delta: RecordAssembly.Whole
        var base: RecordPosition
    }

    /// What a chunk that is passed over counts towards a step.
    private static let skippedBytes: Int = 64

    private let rules: PackingRules
    /// The chunks up to this key are behind the scan.
    private var last: RecordKey = RecordKey(.none)

    init(_ rules: PackingRules) { self.rules = rules }

    /// The next step's deltas. A damaged record is an error.
    mutating func next(_ view: StateView) throws(KeyspaceError) -> PackingScan.Batch {
        var batch = PackingScan.Batch()
        let plainBytes: Int64 = try view.plainBytes()
        guard view.stored.hasDeltas || plainBytes > rules.deltas.plainBytesMax else { return batch }
        var cursor = unsafe try view.cursor(view.tables.records)
        func seek(above key: RecordKey) throws(KeyspaceError) -> Cursor.Entry? {
            unsafe try withRaw(of: key) { raw throws(KeyspaceError) in
                unsafe try cursor.seek(above: raw)
            }
        }
        var found = unsafe try seek(above: last)
        var bytes: Int = 0
        while let entry = unsafe found, !batch.hasMore {
            guard let key = unsafe RecordKey(entry.key) else {
                throw unsafe KeyspaceError(damaged: .records, entry.key, "not a record's key")
            }
            if let seen = unsafe rules.largePut(key, entry.value) {
                if seen.version % 2 == 1 {
                    let base: RecordPosition = unsafe try view.header(entry.value, key).previous
                    bytes += try addDeltas(against: base, view, to: &batch)
                }
                // The pages of its other chunks may have to come from the disk.
                bytes += unsafe entry.value.count
                last = RecordKey(key.position, chunk: .max)
                unsafe found = try seek(above: last)
            } else {
                bytes += Self.skippedBytes
                last = key
                unsafe found = try cursor.next(after: entry.key)
            }
            batch.hasMore = bytes >= rules.deltas.stepBytes
        }
        return batch
    }

    /// Takes the versions that are 1, 2, 4 and so on before a base. Returns the bytes compared.
    private func addDeltas(
        against position: RecordPosition, _ view: StateView, to batch: inout PackingScan.Batch
    ) throws(KeyspaceError) -> Int {
        guard position != .none, let first: RecordHeader = try view.header(at: position),
            !first.isDelta
        else { return 0 }
        let bits: Int = min(first.version.trailingZeroBitCount, RecordDelta.depthMax)
        var later: (position: RecordPosition, header: RecordHeader) = (position, first)
        // A compaction has often removed the earlier versions, so the base is read only for one.
        var base: Record?
        var bytes: Int = 0
        for distance in stride(from: 1, through: (1 << bits) / 2, by: 1) {
            let previous: RecordPosition = later.header.previous
            // Compaction removes a record when it passes the next one. A record that it has missed
            // would outlive its base. An import may have left gaps between versions.
            guard later.position >= view.stored.compactScan,
                let header: RecordHeader = try view.header(at: previous),
                header.version == later.header.version &- 1
            else { break }
            later = (previous, header)
            guard distance.nonzeroBitCount == 1, !header.isDelta,
                Int(header.valueBytes) >= rules.deltas.valueBytesMin,
                let (old, hash) = try view.asStored(at: previous)
            else { continue }
            bytes += old.value.count
            if base == nil { base = try view.asStored(at: position)?.record }
            if let base, let made = replacement(of: old, hash: hash, base) {
                batch.deltas.append(made)
            }
        }
        return max(bytes, base?.value.count ?? RecordHeader.chunkBytesMax)
    }

    /// Nil unless the delta is small enough, and gives the value back.
    private func replacement(of old: Record, hash: UInt64, _ base: Record) -> Replacement? {
        let bytesMax: Int = rules.deltas.requiresSaving ? old.value.count / 2 : .max
        guard let instructions = ByteDelta.make(old.value, from: base.value, bytesMax: bytesMax),
            ByteDelta.builds(old.value, instructions, from: base.value)
        else { return nil }
        var record: Record = old
        record.value = RecordDelta(
            base: base.position, recordHash: hash, instructions: instructions
        )
        .encode()
        record.header.deltaBytes = UInt32(record.value.count)
        return Replacement(delta: RecordAssembly.Whole(record), base: base.position)
    }
}

extension PackingRules {
    /// The unverified header, if a chunk begins a full record whose key and size allow a delta.
    func largePut(_ key: RecordKey, _ chunk: UnsafeRawBufferPointer) -> RecordHeader? {
        guard key.chunk == 0, !key.isDelta, chunk.count >= RecordHeader.bytes else { return nil }
        let header = unsafe chunk.loadUnaligned(as: RecordHeader.self)
        guard Int(header.valueBytes) >= deltas.valueBytesMin else { return nil }
        let content = unsafe chunk.dropFirst(RecordHeader.bytes)
        return prefixes.contains { unsafe content.starts(with: $0) } ? header : nil
    }
}

extension Applier {
    /// Puts a delta in its record's place, unless a compaction has removed that since it was read.
    mutating func replace(_ replacement: DeltaScan.Replacement) throws(KeyspaceError) {
        let delta: RecordAssembly.Whole = replacement.delta
        guard try view.header(at: replacement.base) != nil,
            try eraseChunks(at: delta.position, isDelta: false) > 0
        else { return }
        for (key, chunk) in delta.chunks { try put(key, chunk, in: tables.records) }
        stored.replacedBytes = stored.replacedBytes.saturatingAdd(delta.header.fullBytes)
        // Format 6 includes format 5.
        stored.hasPacked = true
    }
}
