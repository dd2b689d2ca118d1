import Basics
import CMartlet

/// Reads the entries of a POSIX tar archive, as `TarWriter` and `tar --format=posix` write it.
///
/// Every path that it returns stays below the archive's folder. An archive that is cut off or
/// invalid is an error.
public final class TarReader {
    private let source: BackupFile.Source
    private var buffer: ArraySlice<UInt8> = []
    /// Of the current entry's content.
    private var unread: Int64 = 0
    private var padding: Int = 0

    public init(_ source: @escaping BackupFile.Source) { self.source = source }

    /// Skips the rest of the last entry. Nil means that the source has ended too.
    public func next() throws -> ArchiveEntry? {
        while try nextPiece() != nil {}
        _ = try read(padding)
        padding = 0
        var header: Bytes = try read(TarFormat.blockBytes)
        if header == Bytes(zeros: TarFormat.blockBytes) {
            while try source() != nil {}
            return nil
        }
        var records: [Bytes: Bytes] = [:]
        if header[TarFormat.flag] == TarFormat.extendedFlag {
            try check(header)
            let count: Int64 = try number(header[TarFormat.size], radix: 8)
            guard count <= TarFormat.recordBytesMax else { throw invalid("a header is too long") }
            records = try parse(try read(Int(count)))
            _ = try read(TarFormat.padding(after: count))
            header = try read(TarFormat.blockBytes)
        }
        try check(header)
        return try entry(header, records)
    }

    /// After a gap in the source: moves on to the next entry. False if the source ends before one.
    func resynchronize() throws -> Bool {
        var (window, rest): (Bytes, Bytes?) = ([], Bytes(buffer))
        (unread, padding, buffer) = (0, 0, [])
        while let piece = try rest.take() ?? source() {
            window = window.suffix(TarFormat.blockBytes - 1) + piece
            for start in 0..<max(0, window.count - TarFormat.blockBytes + 1)
            where window[start + TarFormat.flag] == TarFormat.extendedFlag
                && window[(start + TarFormat.magic.lowerBound)...].starts(with: TarFormat.magicText)
            {
                buffer = window[start...]
                return true
            }
        }
        return false
    }

    private func entry(_ header: Bytes, _ records: [Bytes: Bytes]) throws -> ArchiveEntry {
        func record(_ key: String) -> Bytes? { records[Bytes(key.utf8)] }
        func text(_ field: Range<Int>) -> Bytes { Bytes(header[field].prefix { $0 != 0 }) }
        func value(_ field: Range<Int>, _ key: String? = nil) throws -> Int64 {
            try key.flatMap(record).map { try number($0[...]) } ?? number(header[field], radix: 8)
        }
        guard let kind = ArchiveEntry.Kind(rawValue: header[TarFormat.flag]) else {
            throw invalid("an entry has the type \([header[TarFormat.flag]].readable)")
        }
        let short: Bytes = text(TarFormat.prefix) + [0x2f] + text(TarFormat.name)
        var entry = ArchiveEntry(
            path: try path(record("GNU.sparse.name") ?? record("path") ?? short), kind: kind,
            mode: UInt32(try value(TarFormat.mode) & 0o7777),
            user: UInt32(truncatingIfNeeded: try value(TarFormat.user, "uid")),
            group: UInt32(truncatingIfNeeded: try value(TarFormat.group, "gid")),
            target: record("linkpath") ?? text(TarFormat.target))
        if kind == .hardLink { entry.target = try path(entry.target) }
        guard kind == .directory || !entry.path.isEmpty else { throw invalid("a name is empty") }
        if kind == .characterDevice || kind == .blockDevice {
            entry.device = martlet_device(
                UInt32(clamping: try value(TarFormat.major)),
                UInt32(clamping: try value(TarFormat.minor)))
        }
        (entry.modifiedSeconds, entry.modifiedNanoseconds) =
            try record("mtime").map(time) ?? (try value(TarFormat.modified), 0)
        for (key, value) in records where key.starts(with: TarFormat.attributePrefix) {
            let name = Bytes(key.dropFirst(TarFormat.attributePrefix.count))
                .replacing(Bytes("%3D".utf8), with: [0x3d])
                .replacing(Bytes("%25".utf8), with: [0x25])
            entry.attributes.append(ArchiveEntry.Attribute(name: name, value: value))
        }
        guard kind == .file else { return entry }
        unread = try value(TarFormat.size, "size")
        padding = TarFormat.padding(after: unread)
        (entry.size, entry.extents) = (unread, [0..<unread])
        if let size: Bytes = record("GNU.sparse.realsize") {
            entry.size = try number(size[...])
            entry.extents = try sparseMap(size: entry.size)
        }
        entry.content = { [self] in try nextPiece() }
        return entry
    }

    /// Decimal lines before the content: a count, then the offset and length of each extent.
    private func sparseMap(size: Int64) throws -> [Range<Int64>] {
        var text: ArraySlice<UInt8> = []
        func line() throws -> Int64 {
            while true {
                if let end: Int = text.firstIndex(of: 0x0a) {
                    defer { text = text[(end + 1)...] }
                    return try number(text[..<end])
                }
                guard unread >= TarFormat.blockBytes, text.count < 32 else {
                    throw invalid("a sparse file has no map")
                }
                unread -= Int64(TarFormat.blockBytes)
                text = (Bytes(text) + (try read(TarFormat.blockBytes)))[...]
            }
        }
        var extents: [Range<Int64>] = []
        for _ in 0..<(try line()) {
            let (offset, count): (Int64, Int64) = (try line(), try line())
            guard offset >= extents.last?.upperBound ?? 0, count <= size - offset else {
                throw invalid("an extent lies outside its file")
            }
            extents.append(offset..<offset + count)
        }
        guard extents.reduce(0, { $0 + Int64($1.count) }) == unread else {
            throw invalid("a sparse file does not match its map")
        }
        return extents
    }

    /// Records are `LENGTH KEY=VALUE` and a newline.
    private func parse(_ bytes: Bytes) throws -> [Bytes: Bytes] {
        var records: [Bytes: Bytes] = [:]
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
            let digits: ArraySlice<UInt8> = rest.prefix { $0 != 0x20 }
            let length = Int(try number(digits))
            let body: ArraySlice<UInt8> = rest.prefix(length).dropFirst(digits.count + 1)
            guard length <= rest.count, body.last == 0x0a, let sign = body.firstIndex(of: 0x3d)
            else { throw invalid("an extended header is damaged") }
            records[Bytes(body[..<sign])] = Bytes(body[(sign + 1)...].dropLast())
            rest = rest.dropFirst(length)
        }
        return records
    }

    private func path(_ text: Bytes) throws -> Bytes {
        let names: [ArraySlice<UInt8>] = text.split(separator: 0x2f).filter { $0 != [0x2e] }
        guard !text.contains(0), !names.contains([0x2e, 0x2e]) else {
            throw invalid("the path \(Bytes(text.prefix(200)).readable) leaves its folder")
        }
        return Bytes(names.joined(separator: [0x2f]))
    }

    private func time(_ text: Bytes) throws -> (Int64, Int64) {
        let isNegative: Bool = text.first == 0x2d
        let digits: ArraySlice<UInt8> = text.dropFirst(isNegative ? 1 : 0)
        let whole: ArraySlice<UInt8> = digits.prefix { $0 != 0x2e }
        let rest: Bytes = Bytes(digits.dropFirst(whole.count + 1)) + Bytes("000000000".utf8)
        let fraction: Int64 = try number(rest.prefix(9))
        let seconds: Int64 = Int64(String(decoding: whole, as: UTF8.self)) ?? .max
        guard seconds >= 0 else { throw invalid("a time is invalid") }
        guard isNegative else { return (seconds, fraction) }
        return fraction == 0 ? (-seconds, 0) : (-seconds - 1, 1_000_000_000 - fraction)
    }

    private func number(_ field: ArraySlice<UInt8>, radix: Int = 10) throws -> Int64 {
        let digits: ArraySlice<UInt8> = field.prefix { $0 != 0 && $0 != 0x20 }
        guard let value = Int64(String(decoding: digits, as: UTF8.self), radix: radix), value >= 0
        else { throw invalid("\(Bytes(field.prefix(30)).readable) is not a number") }
        return value
    }

    private func check(_ header: Bytes) throws {
        guard try number(header[TarFormat.checksum], radix: 8) == TarFormat.sum(header),
            header[TarFormat.magic].elementsEqual(TarFormat.magicText)
        else { throw invalid("a header is damaged") }
    }

    private func nextPiece() throws -> Bytes? {
        guard unread > 0 else { return nil }
        let piece = Bytes(try take(Int(min(unread, Int64(Pieces.bytesMax)))))
        unread -= Int64(piece.count)
        return piece
    }

    private func read(_ count: Int) throws -> Bytes {
        var bytes: Bytes = []
        while bytes.count < count { bytes += try take(count - bytes.count) }
        return bytes
    }

    /// At least one byte.
    private func take(_ countMax: Int) throws -> ArraySlice<UInt8> {
        while buffer.isEmpty {
            guard let piece: Bytes = try source() else { throw invalid("it is cut off") }
            buffer = piece[...]
        }
        defer { buffer = buffer.dropFirst(countMax) }
        return buffer.prefix(countMax)
    }

    private func invalid(_ reason: String) -> BackupError {
        BackupError("the archive of a volume is invalid: \(reason)")
    }
}
