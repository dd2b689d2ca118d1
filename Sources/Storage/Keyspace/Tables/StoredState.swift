package import Basics

/// The meta record `state`: where the keyspace stands. Written by every transaction that
/// changes anything; docs/internals/formats/keyspace.md.
package struct StoredState: Sendable, Hashable {
    package static let name = "state"
    static let key: Bytes = Bytes(name.utf8)
    private static let rawName: StaticString = "state"
    static let bytes = 84
    static let formatVersion: UInt32 = 6
    /// Written while there is no delta record.
    private static let packedFormatVersion: UInt32 = 5
    /// Written until a chunk is packed, and in snapshots.
    private static let plainFormatVersion: UInt32 = 4
    /// What was written before stays readable: history had an entry of every change before format
    /// 4, and in format 2 entries of another form.
    private static let formatsKnown: ClosedRange<UInt32> = 2...formatVersion

    package var state = Keyspace.State()
    /// The end of the commit that holds the compact revision; a read at the compact revision
    /// sees the state as of here.
    package var compactEnd: Int64 = 0
    /// Up to where compacted records are removed from the file.
    package var compactDone: Int64 = 0
    /// The next record that the removal looks at.
    package var compactScan = RecordPosition.none
    /// Sum of the hashes of the newest record of every key that exists, and of every lease.
    package var contentHash: UInt64 = 0
    /// Hash of every change that there was, in order.
    var changesHash: UInt64 = 0
    /// Whether chunks may be in `packed`. Replicas differ in this.
    package var hasPacked: Bool = false
    /// The sum of `RecordHeader.fullBytes` over all delta records. Replicas differ in this.
    var replacedBytes: UInt64 = 0

    var hasDeltas: Bool { replacedBytes > 0 }

    /// What replicas compare at equal applied indexes; all of it is the same on all of them.
    var hash: UInt64 {
        var hash = contentHash
        for word in [
            changesHash, UInt64(bitPattern: state.revision),
            UInt64(bitPattern: state.compactRevision), UInt64(bitPattern: compactEnd),
        ] {
            hash = RecordHash.mix(hash ^ word)
        }
        return hash
    }

    /// Notes a change whose record has `hash`, in place of the newest one of its key.
    mutating func note(_ hash: UInt64, over old: UInt64?, isDelete: Bool) {
        changesHash = RecordHash.mix(changesHash ^ hash)
        contentHash &-= old ?? 0
        if !isDelete { contentHash &+= hash }
    }

    /// Notes that users, roles, or whether they count, are now so.
    mutating func noteAuth(_ blob: Bytes) {
        let checksum = UInt64(CRC32C.checksum(blob[...]))
        changesHash = RecordHash.mix(changesHash ^ checksum << 32 ^ UInt64(blob.count))
    }

    package var isCompacting: Bool { compactDone < state.compactRevision }

    package func encode() -> Bytes {
        var writer = ByteWriter(reserving: Self.bytes + 8)
        writer.writeLittleEndian(UInt32(0))
        let older: UInt32 = hasPacked ? Self.packedFormatVersion : Self.plainFormatVersion
        writer.writeLittleEndian(hasDeltas ? Self.formatVersion : older)
        writer.writeLittleEndian(state.appliedIndex)
        writer.writeLittleEndian(state.appliedTerm)
        writer.writeLittleEndian(UInt64(bitPattern: state.revision))
        writer.writeLittleEndian(UInt64(bitPattern: state.compactRevision))
        writer.writeLittleEndian(UInt64(bitPattern: compactEnd))
        writer.writeLittleEndian(UInt64(bitPattern: compactDone))
        writer.writeLittleEndian(UInt64(bitPattern: compactScan.revision))
        writer.writeLittleEndian(compactScan.sub)
        writer.writeLittleEndian(contentHash)
        writer.writeLittleEndian(changesHash)
        if hasDeltas { writer.writeLittleEndian(replacedBytes) }
        writer.patchLittleEndian(CRC32C.checksum(writer.bytes[4...]), at: 0)
        return writer.bytes
    }

    package init() {}

    package init(decoding bytes: Bytes) throws(KeyspaceError) {
        self = try unsafe withRaw(bytes) { raw throws(KeyspaceError) in
            try unsafe StoredState(decoding: raw)
        }
    }

    /// Every read begins with this.
    package init(decoding raw: UnsafeRawBufferPointer) throws(KeyspaceError) {
        guard raw.count >= 8, unsafe Self.checksum(raw) == raw.loadUnaligned(as: UInt32.self) else {
            throw KeyspaceError(.corrupt, "table meta, key state: checksum does not match")
        }
        let version = unsafe raw.loadUnaligned(fromByteOffset: 4, as: UInt32.self)
        guard Self.formatsKnown ~= version else {
            throw KeyspaceError(
                .foreignFormat,
                "keyspace format \(version); this program knows \(Self.formatsKnown.lowerBound)"
                    + " to \(Self.formatVersion)")
        }
        let countsDeltas: Bool = version > Self.packedFormatVersion
        guard raw.count == Self.bytes + (countsDeltas ? 8 : 0) else {
            throw KeyspaceError(.corrupt, "table meta, key state: \(raw.count) bytes")
        }
        func word(_ offset: Int) -> UInt64 {
            unsafe UInt64(littleEndian: raw.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
        }
        state.appliedIndex = word(8)
        state.appliedTerm = word(16)
        state.revision = Int64(bitPattern: word(24))
        state.compactRevision = Int64(bitPattern: word(32))
        compactEnd = Int64(bitPattern: word(40))
        compactDone = Int64(bitPattern: word(48))
        compactScan.revision = Int64(bitPattern: word(56))
        compactScan.sub = unsafe raw.loadUnaligned(fromByteOffset: 64, as: UInt32.self)
        contentHash = word(68)
        changesHash = word(76)
        if countsDeltas { replacedBytes = word(84) }
        hasPacked = version > Self.plainFormatVersion
        guard
            min(state.revision, state.compactRevision, compactEnd, compactDone)
                >= 0, compactScan.revision >= 0
        else { throw KeyspaceError(.corrupt, "table meta, key state: a negative revision") }
    }

    static func withName<Value>(
        _ body: (UnsafeRawBufferPointer) throws(KeyspaceError) -> Value
    ) throws(KeyspaceError) -> Value {
        unsafe try body(
            UnsafeRawBufferPointer(start: rawName.utf8Start, count: rawName.utf8CodeUnitCount))
    }

    private static func checksum(_ raw: UnsafeRawBufferPointer) -> UInt32 {
        unsafe CRC32C.checksum(UnsafeRawBufferPointer(rebasing: raw[4...]))
    }
}
