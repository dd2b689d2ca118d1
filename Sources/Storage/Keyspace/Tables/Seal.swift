import Basics
import LMDB

/// The blob that ties a file's entries to its state record; docs/internals/formats/keyspace.md.
///
/// An entry's checksum cannot tell a page of an earlier transaction from the current one. A sum
/// over all entries can. The state record has one for `current` and `leases`; this has the rest.
struct Seal: BitwiseCopyable {
    static let key: Bytes = MetaName.key("seal")
    private static let keyChecksum: UInt32 = CRC32C.checksum(key)

    /// As every blob begins.
    private var checksum: UInt32 = 0
    /// Of the state record that the same transaction wrote.
    let stateChecksum: UInt32
    let sum: UInt64

    /// What a transaction changes of the sum.
    final class Change {
        /// The sum before it, if that is not to be read from the file.
        var base: UInt64?
        var difference: UInt64 = 0
    }

    /// The tables whose entries count. Except in `meta`, a key only ever has one value.
    enum Part: UInt64 {
        case records = 1
        case packed, history, leaseKeys, longKeys, blobs
    }

    init(state: Bytes, sum: UInt64) {
        stateChecksum = Self.checksum(beginning: state)
        self.sum = sum
        checksum = expectedChecksum
    }

    init(decoding raw: UnsafeRawBufferPointer) throws(KeyspaceError) {
        let isComplete: Bool = raw.count == MemoryLayout<Seal>.size
        let found: Seal? = unsafe isComplete ? raw.loadUnaligned(as: Seal.self) : nil
        guard let found, found.checksum == found.expectedChecksum else {
            throw KeyspaceError(.corrupt, "table meta, key blob/seal: the blob fails its checksum")
        }
        self = found
    }

    private var expectedChecksum: UInt32 {
        unsafe withUnsafeBytes(of: self) { raw in
            unsafe CRC32C.checksum(
                UnsafeRawBufferPointer(rebasing: raw[4...]), continuing: Self.keyChecksum)
        }
    }

    /// The checksum that a value of `meta` begins with.
    static func checksum(beginning value: Bytes) -> UInt32 {
        value.prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }

    static func term(of key: UnsafeRawBufferPointer, in part: Part) -> UInt64 {
        RecordHash.mix(part.rawValue << 32 | UInt64(unsafe CRC32C.checksum(key)))
    }

    static func term(ofBlob value: Bytes) -> UInt64 {
        RecordHash.mix(Part.blobs.rawValue << 32 | UInt64(checksum(beginning: value)))
    }
}

extension Applier {
    /// What an entry adds to the sum by its key.
    func sealTerm(of key: UnsafeRawBufferPointer, in database: Database) -> UInt64 {
        let part: Seal.Part
        switch database {
        case tables.records: part = .records
        case tables.history: part = .history
        case tables.leaseKeys: part = .leaseKeys
        case tables.longKeys: part = .longKeys
        case tables.packed: part = .packed
        default: return 0
        }
        return unsafe Seal.term(of: key, in: part)
    }

    /// Once in a transaction. A file without a seal gets none, because its sum is not known.
    func storeSeal(state: Bytes) throws(KeyspaceError) {
        unsafe try withRaw(Seal.key) { key throws(KeyspaceError) in
            var base: UInt64? = seal.base
            if base == nil, let found = unsafe try view.get(key, in: tables.meta) {
                base = unsafe try Seal(decoding: found).sum
            }
            guard let base else { return }
            let next = Seal(state: state, sum: base &+ seal.difference)
            unsafe try withUnsafeBytes(of: next) { value throws(KeyspaceError) in
                unsafe try put(key, value, in: tables.meta)
            }
        }
    }
}
