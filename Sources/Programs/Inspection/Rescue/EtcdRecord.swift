import Basics
import Keyspace
import KeyspaceInspection

/// The place of a change in etcd's history, which is its key in the bucket `key`.
struct EtcdPosition: Hashable, Comparable {
    static let byteCount: Int = 17
    /// A new store is at revision 1.
    static let first = EtcdPosition(revision: 2)
    static let end = EtcdPosition(revision: 1 << 62)

    var revision: Int64
    /// The number of the change within its transaction.
    var sub: Int64 = 0

    var next: EtcdPosition { EtcdPosition(revision: revision, sub: sub + 1) }

    var bytes: Bytes {
        var writer = ByteWriter()
        writer.writeBigEndian(UInt64(revision))
        writer.write([UInt8(ascii: "_")])
        writer.writeBigEndian(UInt64(sub))
        return writer.bytes
    }

    static func < (left: EtcdPosition, right: EtcdPosition) -> Bool {
        left.revision == right.revision ? left.sub < right.sub : left.revision < right.revision
    }
}

extension EtcdPosition {
    /// Nil unless a revision, an underscore and a number stand at `start`.
    init?(_ bytes: Bytes, at start: Int = 0) {
        guard start + Self.byteCount <= bytes.count, bytes[start + 8] == UInt8(ascii: "_") else {
            return nil
        }
        revision = Int64(bitPattern: bytes.bigEndian(at: start))
        sub = Int64(bitPattern: bytes.bigEndian(at: start + 9))
        guard revision > 0, revision < Self.end.revision, sub >> 32 == 0 else { return nil }
    }
}

/// One change in etcd's file. Its value stays in the file, unless it comes from the log.
struct EtcdRecord {
    /// Where a record was found, from the most to the least trustworthy.
    enum Origin: Comparable {
        /// Made from an entry of the log, which has a checksum.
        case log
        case tree
        /// On an intact leaf that no branch leads to. The leaf may be a free page.
        case looseLeaf
        /// Its own bytes are in doubt: it has a blank sector, the next record is unreadable, its
        /// leaf's header is lost, or the log has other bytes.
        case fragment
    }

    let position: EtcdPosition
    let isDelete: Bool
    var origin: Origin
    /// Empty in the record that `etcdutl snapshot restore --bump-revision` writes.
    private(set) var key: Bytes = []
    private(set) var createRevision: Int64 = 0
    private(set) var version: Int64 = 0
    private(set) var lease: Int64 = 0
    /// Offsets in the file.
    private(set) var value: Range<Int> = 0..<0
    private(set) var end: Int = 0
    /// The value of a put that comes from the log.
    private(set) var loggedValue: Bytes?

    var valueBytes: Int { loggedValue?.count ?? value.count }

    /// Whether the value reaches beyond the page on which its length is written.
    func spansPages(of pageBytes: Int) -> Bool {
        !value.isEmpty && (value.lowerBound - 1) / pageBytes != (value.upperBound - 1) / pageBytes
    }

    /// Parses a position and the `KeyValue` after it, from the start of `range`. etcd writes the
    /// fields in order, so the record's end is found without its leaf's table.
    ///
    /// - Parameter offset: where `bytes` begin in the file.
    init?(_ bytes: Bytes, in range: Range<Int>, offset: Int, origin: Origin) {
        guard let position = EtcdPosition(bytes, at: range.lowerBound) else { return nil }
        var fields = Fields(
            bytes: bytes, at: range.lowerBound + EtcdPosition.byteCount, end: range.upperBound)
        (self.position, self.origin) = (position, origin)
        isDelete = fields.take(UInt8(ascii: "t"))
        if isDelete || fields.at != range.upperBound {
            key = Bytes(bytes[fields.counted(0x0a)])
            createRevision = fields.number(0x10)
            let modRevision: Int64 = fields.number(0x18)
            version = fields.number(0x20)
            let found: Range<Int> = fields.counted(0x2a)
            value = offset + found.lowerBound..<offset + found.upperBound
            lease = fields.number(0x30)
            let isPut: Bool =
                modRevision == position.revision && version > 0 && createRevision > 0
                && (version == 1 ? createRevision == modRevision : createRevision < modRevision)
            guard fields.isValid, !key.isEmpty, isDelete || isPut else { return nil }
        }
        end = offset + fields.at
    }

    init(deleting key: Bytes, at position: EtcdPosition) {
        (self.position, isDelete, origin) = (position, true, .log)
        self.key = key
    }

    /// - Parameter old: the key's last put, if the key exists.
    init(
        putting key: Bytes, _ value: Bytes, lease: Int64, at position: EtcdPosition,
        over old: EtcdRecord?
    ) {
        (self.position, isDelete, origin) = (position, false, .log)
        (self.key, self.lease, loggedValue) = (key, lease, value)
        createRevision = old?.createRevision ?? position.revision
        version = (old?.version ?? 0).saturatingAdd(1)
    }

    func keyValue(_ value: Bytes) -> KeyValue {
        KeyValue(
            key: key, value: value, createRevision: createRevision, modRevision: position.revision,
            version: version, lease: lease)
    }

    var change: KeyspaceInspector.Change {
        var change = KeyspaceInspector.Change(keyValue([]))
        (change.sub, change.isDelete) = (UInt32(position.sub), isDelete)
        change.valueBytes = valueBytes
        return change
    }

    /// Whether it can come directly after this change of the same key, or be the key's first.
    func follows(_ before: EtcdRecord?) -> Bool {
        guard let before, !before.isDelete else { return !isDelete && version == 1 }
        return isDelete || version - 1 == before.version && createRevision == before.createRevision
    }

    /// Protobuf fields in a known order. One that is absent is zero or empty.
    private struct Fields {
        let bytes: Bytes
        var at: Int
        let end: Int
        var isValid: Bool = true

        mutating func take(_ tag: UInt8) -> Bool {
            guard at < end, bytes[at] == tag else { return false }
            at += 1
            return true
        }

        mutating func number(_ tag: UInt8) -> Int64 {
            guard take(tag) else { return 0 }
            var (value, shift): (Int64, Int64) = (0, 0)
            while at < end, shift < 64 {
                let byte: UInt8 = bytes[at]
                value |= Int64(byte & 0x7f) &<< shift
                (at, shift) = (at + 1, shift + 7)
                // A zero is never written, and no number ends in one.
                if byte == 0 { break }
                if byte < 0x80 { return value }
            }
            isValid = false
            return 0
        }

        mutating func counted(_ tag: UInt8) -> Range<Int> {
            let count = Int(number(tag))
            guard count >= 0, count <= end - at else {
                isValid = false
                return 0..<0
            }
            at += count
            return at - count..<at
        }
    }
}

extension Array where Element == UInt8 {
    /// The caller has checked that the eight bytes are there.
    func bigEndian(at start: Int) -> UInt64 {
        unsafe withUnsafeBytes {
            unsafe $0.loadUnaligned(fromByteOffset: start, as: UInt64.self).bigEndian
        }
    }
}
