import Basics
import Host

/// Reads the records of one file of etcd's log. Each has its length before it, and a checksum that
/// continues the one of the record before.
struct EtcdLogFile {
    private static let sectorBytes: Int = 512
    private static let recordBytesMax: Int = 1 << 30

    private let path: String
    private let isLast: Bool
    /// Of the whole log, up to the last record that was read.
    private(set) var checksum: UInt32
    private var offset: Int = 0
    private var window: Bytes = []
    private var windowOffset: Int = 0

    /// - Parameter checksum: at which the file before ended; 0 if that one was not read.
    init(_ path: String, isLast: Bool, continuing checksum: UInt32) {
        (self.path, self.isLast, self.checksum) = (path, isLast, checksum)
    }

    /// Nil at the end. A torn write at the end of the last file was never acknowledged, and is left
    /// out. Any other damage is an error.
    mutating func next() throws -> (kind: UInt64, data: Bytes)? {
        let start: Int = offset
        let word: UInt64 = try lengthWord()
        // The rest of the file was never written.
        guard word != 0 else { return nil }
        let length = Int(word & ((1 << 56) - 1))
        let padded: Int = length + (word >> 63 == 1 ? Int((word >> 56) & 7) : 0)
        if length <= Self.recordBytesMax {
            let body: Bytes = try take(padded)
            if body.count == padded, let record = verify(Bytes(body[..<length])) { return record }
            let isTorn: Bool = body.count < padded || Self.hasEmptySector(body, at: start + 8)
            if isLast, isTorn, try lengthWord() == 0 { return nil }
        }
        throw EtcdDatabaseError(path, "the record at byte \(start) is damaged")
    }

    private mutating func verify(_ body: Bytes) -> (kind: UInt64, data: Bytes)? {
        guard let record = try? EtcdFields(body), record.number(1) != 0 else { return nil }
        let stored = UInt32(truncatingIfNeeded: record.number(2))
        // A file begins with a record that has only the checksum.
        let isFirst: Bool = record.number(1) == 4 && checksum == 0
        guard isFirst || stored == CRC32C.checksum(record.bytes(3), continuing: checksum) else {
            return nil
        }
        checksum = stored
        return (record.number(1), record.bytes(3))
    }

    private static func hasEmptySector(_ body: Bytes, at offset: Int) -> Bool {
        stride(from: -(offset % sectorBytes), to: body.count, by: sectorBytes).contains { start in
            body[max(0, start)..<min(body.count, start + sectorBytes)].allSatisfy { $0 == 0 }
        }
    }

    private mutating func lengthWord() throws -> UInt64 {
        EtcdDatabase.bigEndian(try take(8).reversed())
    }

    /// Returns fewer bytes at the end of the file.
    private mutating func take(_ count: Int) throws -> Bytes {
        if offset + count > windowOffset + window.count {
            window = try Files.readPart(path, at: offset, count: max(count, 1 << 20))
            windowOffset = offset
        }
        defer { offset += count }
        return Bytes(window[(offset - windowOffset)...].prefix(count))
    }
}
