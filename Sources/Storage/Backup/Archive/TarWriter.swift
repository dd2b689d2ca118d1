public import Basics
import CMartlet

/// Makes a POSIX tar archive of entries, piece by piece.
public final class TarWriter {
    private let entries: ArchiveEntry.Source
    private var content: BackupFile.Source?
    private var padding: Int = 0
    private var isAtEnd: Bool = false

    public init(_ entries: @escaping ArchiveEntry.Source) { self.entries = entries }

    /// The next piece, of at most 512 KiB unless a header is longer; nil at the end.
    public func next() throws -> Bytes? {
        var piece: Bytes = []
        while !isAtEnd, piece.count < Pieces.bytesMax {
            if let data: Bytes = try content?() {
                piece += data
                continue
            }
            piece += Bytes(zeros: padding)
            (content, padding) = (nil, 0)
            if let entry: ArchiveEntry = try entries() {
                try begin(entry, in: &piece)
            } else {
                piece += Bytes(zeros: 2 * TarFormat.blockBytes)
                isAtEnd = true
            }
        }
        return piece.isEmpty ? nil : piece
    }

    private func begin(_ entry: ArchiveEntry, in piece: inout Bytes) throws {
        let path: Bytes = [0x2e, 0x2f] + entry.path
        let target: Bytes = (entry.kind == .hardLink ? [0x2e, 0x2f] : []) + entry.target
        var records: Bytes = []
        func add(_ key: some Collection<UInt8>, _ value: some Collection<UInt8>) {
            // The length counts its own digits.
            let rest: Int = key.count + value.count + 3
            let length: Int = rest + String(rest + String(rest).utf8.count).utf8.count
            records += Bytes("\(length) ".utf8) + Bytes(key) + [0x3d] + Bytes(value) + [0x0a]
        }
        var stored: Int64 = entry.extents.reduce(0) { $0 + Int64($1.count) }
        var map: Bytes = []
        if stored < entry.size {
            let extents: [Range<Int64>] = entry.extents.filter { !$0.isEmpty }
            let all: [Range<Int64>] = extents + [entry.size..<entry.size]
            map = Bytes("\(all.count)\n".utf8)
            for extent in all { map += "\(extent.lowerBound)\n\(extent.count)\n".utf8 }
            map += Bytes(zeros: TarFormat.padding(after: Int64(map.count)))
            stored += Int64(map.count)
            add("GNU.sparse.major".utf8, "1".utf8)
            add("GNU.sparse.minor".utf8, "0".utf8)
            add("GNU.sparse.name".utf8, path)
            add("GNU.sparse.realsize".utf8, String(entry.size).utf8)
        } else if path.count > TarFormat.name.count {
            add("path".utf8, path)
        }
        if target.count > TarFormat.target.count { add("linkpath".utf8, target) }
        add("mtime".utf8, Self.time(of: entry).utf8)
        var header: Bytes = Self.header(path, flag: entry.kind.rawValue)
        header.replaceSubrange(TarFormat.target.prefix(target.count), with: target.prefix(100))
        for (key, field, value) in [
            ("size", TarFormat.size, stored), ("uid", TarFormat.user, Int64(entry.user)),
            ("gid", TarFormat.group, Int64(entry.group)),
        ] where !Self.set(field, to: value, in: &header) {
            add(key.utf8, String(value).utf8)
        }
        Self.set(TarFormat.mode, to: Int64(entry.mode), in: &header)
        Self.set(TarFormat.modified, to: entry.modifiedSeconds, in: &header)
        Self.set(TarFormat.major, to: Int64(martlet_device_major(entry.device)), in: &header)
        Self.set(TarFormat.minor, to: Int64(martlet_device_minor(entry.device)), in: &header)
        // In one order, so that equal trees give equal archives.
        for attribute in entry.attributes.sorted(by: { $0.name.lexicographicallyPrecedes($1.name) })
        {
            let name: Bytes = attribute.name.replacing([0x25], with: Bytes("%25".utf8))
                .replacing([0x3d], with: Bytes("%3D".utf8))
            add(TarFormat.attributePrefix + name, attribute.value)
        }
        guard records.count <= TarFormat.recordBytesMax else {
            throw BackupError("the path and attributes of a file take over 64 MiB")
        }
        var extended: Bytes = Self.header(Bytes("./PaxHeader".utf8), flag: TarFormat.extendedFlag)
        Self.set(TarFormat.size, to: Int64(records.count), in: &extended)
        Self.set(TarFormat.checksum, to: TarFormat.sum(extended), in: &extended)
        Self.set(TarFormat.checksum, to: TarFormat.sum(header), in: &header)
        piece += extended + records + Bytes(zeros: TarFormat.padding(after: Int64(records.count)))
        piece += header + map
        (content, padding) = (entry.content, TarFormat.padding(after: stored))
    }

    private static func time(of entry: ArchiveEntry) -> String {
        let (seconds, fraction) = (entry.modifiedSeconds, entry.modifiedNanoseconds)
        guard fraction > 0 else { return String(seconds) }
        guard seconds < 0 else {
            return "\(seconds).\(String(1_000_000_000 + fraction).dropFirst())"
        }
        return "-\(-(seconds + 1)).\(String(2_000_000_000 - fraction).dropFirst())"
    }

    private static func header(_ name: Bytes, flag: UInt8) -> Bytes {
        var header = Bytes(zeros: TarFormat.blockBytes)
        header.replaceSubrange(TarFormat.name.prefix(name.count), with: name.prefix(100))
        header.replaceSubrange(TarFormat.magic, with: TarFormat.magicText)
        header[TarFormat.flag] = flag
        for field in [TarFormat.mode, TarFormat.user, TarFormat.group, TarFormat.modified] {
            set(field, to: 0, in: &header)
        }
        return header
    }

    /// Writes octal digits and a NUL. If the value does not fit, it writes 0 and returns false.
    @discardableResult
    private static func set(_ field: Range<Int>, to value: Int64, in header: inout Bytes) -> Bool {
        let fits: Bool = value >= 0 && value >> (3 * (field.count - 1)) == 0
        var (rest, index): (Int64, Int) = (fits ? value : 0, field.upperBound - 1)
        while index > field.lowerBound {
            index -= 1
            header[index] = 0x30 + UInt8(rest & 7)
            rest >>= 3
        }
        return fits
    }
}
