import Basics
import Bolt
import Glibc
import Objects

/// The records of a leaf of the bucket `key`.
///
/// bbolt has no checksums, so a zeroed page within a large value leaves the structure intact. It is
/// recognized by zeros that begin and end exactly where pages do.
struct EtcdLeaf {
    private static let sectorBytes: Int = 512
    /// Fewer zeros at the end of a binary value are too common to count as damage.
    private static let zerosMin: Int = 16

    /// One for each element of the page; nil where it is damaged.
    private(set) var records: [EtcdRecord?] = []

    /// - Parameter trustsZeros: takes all zeros for data, as when the file's hash is right.
    init(_ page: BoltPage, origin: EtcdRecord.Origin, pageBytes: Int, trustsZeros: Bool = false) {
        let sectors: [Int] = trustsZeros ? [] : Self.blankSectors(page)
        records = page.elements.map { element in
            guard let element, !element.isBucket else { return nil }
            let range: Range<Int> = element.key.lowerBound..<element.value.upperBound
            guard
                var record = EtcdRecord(page.bytes, in: range, offset: page.offset, origin: origin),
                record.end == page.offset + range.upperBound,
                element.key.count == EtcdPosition.byteCount + (record.isDelete ? 1 : 0)
            else { return nil }
            for start in sectors where range.contains(start) {
                let rest: Range<Int> = start..<range.upperBound
                if Self.isWiped(page.bytes, rest, pageBytes, isKey: record.isDelete) { return nil }
                record.origin = .fragment
            }
            return trustsZeros || !Self.isBrokenObject(record, page, pageBytes) ? record : nil
        }
        // Damage that has made a record unreadable may have begun within the one before it.
        for index in records.indices.dropFirst() where records[index] == nil {
            records[index - 1]?.origin = .fragment
        }
    }

    /// Whether a Kubernetes object has lost its end on a further page. kube-apiserver could not
    /// list any object of its kind if it were restored.
    private static func isBrokenObject(
        _ record: EtcdRecord, _ page: BoltPage, _ pageBytes: Int
    ) -> Bool {
        guard record.spansPages(of: pageBytes), record.key.starts(with: "/registry/".utf8) else {
            return false
        }
        let start: Int = record.value.lowerBound - page.offset
        let value = Bytes(page.bytes[start..<start + record.value.count])
        return value.hasPrefix(ProtobufEnvelope.magic) && (try? ProtobufEnvelope(value)) == nil
    }

    private static func blankSectors(_ page: BoltPage) -> [Int] {
        var (found, start): ([Int], Int) = ([], sectorBytes - page.offset % sectorBytes)
        while start < page.bytes.count {
            let end: Int = min(page.bytes.count, start + sectorBytes)
            if page.bytes[start] == 0, page.bytes.isBlank(start..<end) { found.append(start) }
            start = end
        }
        return found
    }

    /// Whether `rest`, which reaches to the end of a record, begins with zeroed pages.
    ///
    /// - Parameter isKey: whether the record ends with its key, as a deletion does.
    private static func isWiped(
        _ bytes: Bytes, _ rest: Range<Int>, _ pageBytes: Int, isKey: Bool
    ) -> Bool {
        let start: Int = rest.lowerBound
        guard start.isMultiple(of: pageBytes), !bytes.isBlank(start - 2..<start) else {
            return false
        }
        var left: Range<Int> = rest
        while !left.isEmpty, bytes.isBlank(left.prefix(pageBytes)) {
            left = left.dropFirst(pageBytes)
        }
        guard left.isEmpty else { return !bytes.isBlank(left.prefix(2)) }
        let isText: Bool = bytes[start - zerosMin..<start].allSatisfy { (9..<127).contains($0) }
        return rest.count >= zerosMin || isText || isKey
    }

    /// Finds the whole records in overflow pages whose leaf has lost its first page.
    ///
    /// - Parameter offset: where `bytes` begin in the file.
    static func carve(_ bytes: Bytes, offset: Int) -> [EtcdRecord] {
        var (found, start): ([EtcdRecord], Int) = ([], 0)
        while start + EtcdPosition.byteCount < bytes.count {
            guard bytes[start] == 0, bytes[start + 8] == UInt8(ascii: "_"),
                let record = EtcdRecord(
                    bytes, in: start..<bytes.count, offset: offset, origin: .fragment),
                // At the very end, a put's value may have been on the next page.
                record.end < offset + bytes.count || record.isDelete || !record.value.isEmpty
            else {
                start += 1
                continue
            }
            found.append(record)
            start = record.end - offset
        }
        return found
    }
}

extension Array where Element == UInt8 {
    /// Whether all these bytes are zero.
    func isBlank(_ range: Range<Int>) -> Bool {
        unsafe self[range].withUnsafeBytes { raw in
            guard let base = raw.baseAddress, raw.count > 0 else { return true }
            return unsafe raw[0] == 0 && memcmp(base, base + 1, raw.count - 1) == 0
        }
    }
}
