import Basics
import Documents
import Host

/// The parts that a conversion needs of the log in the folder `member/wal` of a stopped etcd. Each
/// record has its length before it, and a checksum that continues the one of the record before.
struct EtcdLog {
    /// `raftpb.Entry`.
    struct Entry: ProtobufDecodable {
        var isOfMembers: Bool = false
        var index: UInt64 = 0
        var data: Bytes = []

        static var messageName: String { "Entry" }

        init(from reader: inout ProtobufReader) throws(DecodingFailure) {
            while let field = try reader.next() {
                switch field {
                case 1: isOfMembers = try reader.unsigned() != 0
                case 3: index = try reader.unsigned()
                case 4: data = try reader.bytes()
                default: try reader.skip()
                }
            }
        }
    }

    private(set) var memberID: UInt64 = 0
    private(set) var clusterID: UInt64 = 0
    /// The entries from `firstIndex` to `lastIndex` are all there.
    private(set) var firstIndex: UInt64 = 1
    private(set) var lastIndex: UInt64 = 0
    private(set) var snapshotIndexes: Set<UInt64> = []
    /// Every change of members, and every entry after `applied`, in order.
    private(set) var entries: [Entry] = []

    private let applied: UInt64
    private var checksum: UInt32 = 0

    /// - Parameter applied: the last entry that etcd's database is known to hold.
    init(folder: String, applied: UInt64) throws {
        self.applied = applied
        for name in try Files.entriesIfPresent(folder).sorted() where name.hasSuffix(".wal") {
            let path: String = "\(folder)/\(name)"
            let bytes: Bytes = try Files.read(path, bytesMax: 1 << 30)
            do throws(DecodingFailure) { try read(bytes) } catch {
                throw EtcdDatabaseError(path, "\(error)")
            }
        }
        guard memberID != 0, clusterID != 0 else {
            throw EtcdDatabaseError(folder, "there is no log of etcd")
        }
    }

    private mutating func read(_ bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        while reader.remaining > 0 {
            let word: UInt64 = try reader.readLittleEndian("record length")
            // The rest of the file was never written.
            guard word != 0 else { return }
            let length = Int(word & ((1 << 56) - 1))
            let record = try EtcdFields(try reader.read("record", count: length))
            try reader.skip("padding", count: word >> 63 == 1 ? Int((word >> 56) & 7) : 0)
            let stored = UInt32(truncatingIfNeeded: record.number(2))
            // A file begins with the checksum at which the one before it ended.
            let isLink: Bool = record.number(1) == 4
            let expected: UInt32 =
                isLink ? checksum : CRC32C.checksum(record.bytes(3), continuing: checksum)
            guard stored == expected || (isLink && checksum == 0) else {
                throw reader.failure("record", "its checksum does not match")
            }
            checksum = stored
            try take(record.bytes(3), kind: record.number(1))
        }
    }

    private mutating func take(_ data: Bytes, kind: UInt64) throws(DecodingFailure) {
        switch kind {
        case 1:
            let metadata = try EtcdFields(data)
            (memberID, clusterID) = (metadata.number(1), metadata.number(2))
        case 2:
            // An entry takes the place of those from its index on.
            let entry = try Entry(protobuf: data)
            while let last = entries.last, last.index >= entry.index { entries.removeLast() }
            if entry.index > lastIndex &+ 1 || entry.index < firstIndex { firstIndex = entry.index }
            lastIndex = entry.index
            if entry.isOfMembers || entry.index > applied { entries.append(entry) }
        case 5: snapshotIndexes.insert(try EtcdFields(data).number(1))
        default: break
        }
    }
}

/// The fields of a small message of etcd's files, by number.
struct EtcdFields {
    private var numbers: [UInt64: [UInt64]] = [:]
    private var parts: [UInt64: Bytes] = [:]

    init(_ bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        while reader.remaining > 0 {
            let tag: UInt64 = try reader.readVarint("field")
            switch tag & 7 {
            case 0: numbers[tag >> 3, default: []].append(try reader.readVarint("number"))
            case 2: parts[tag >> 3] = try reader.readCounted("bytes")
            default: throw reader.failure("field", "wire type \(tag & 7) is not expected")
            }
        }
    }

    /// The numbers of the fields that hold bytes or a message.
    var partNumbers: [UInt64] { parts.keys.sorted() }

    func number(_ field: UInt64) -> UInt64 { numbers[field]?.last ?? 0 }
    func list(_ field: UInt64) -> [UInt64] { numbers[field] ?? [] }
    func bytes(_ field: UInt64) -> Bytes { parts[field] ?? [] }
    func message(_ field: UInt64) throws(DecodingFailure) -> EtcdFields {
        try EtcdFields(bytes(field))
    }
}
