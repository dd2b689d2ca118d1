import Basics
public import Keyspace

/// Goes through a snapshot file that may be damaged, from chunk to chunk, and names every place
/// that is not as it was written.
public struct SnapshotSurvey: Sendable {
    public struct Damage: Sendable {
        public var offset: UInt64
        public var reason: String
        public var held: String
    }

    /// Bytes that are looked through at a time for a chunk behind damage.
    private static let windowBytes = 1 << 20
    /// No file has more: that is 4 TiB.
    private static let chunksMax: UInt32 = 1 << 24

    public private(set) var damage: [Damage] = []
    /// nil when the header is damaged.
    public private(set) var header: SnapshotHeader?
    public private(set) var chunks = 0
    public private(set) var records = 0
    /// Entries of the file, records and leases, that are in damaged places; nil if the trailer,
    /// which has their number, is damaged too.
    public var entriesLost: UInt64? {
        entriesWritten.map { $0 - min($0, entriesRead) }
    }
    private var entriesWritten: UInt64?
    private var entriesRead: UInt64 = 0
    private(set) var stored: StoredState?
    /// Where the chunks begin, and what their checksums begin with; nil if nothing says it.
    private var content: (start: UInt64, seed: UInt32)?
    private var lastRevision: Int64 = 0
    /// No record is lost from here on.
    private(set) var lossEnd: RecordPosition = .none
    /// Whether a record or a lease may be lost.
    private(set) var hasLoss: Bool = false
    /// Leases follow the last record.
    private var hasSeenLease: Bool = false
    /// Whether the walk has come to the trailer's tag, with no lost chunk since the last entry.
    private var isEndWhole: Bool = false
    /// Places that wait for the revision behind them.
    private var open: [(offset: UInt64, reason: String)] = []

    public init(_ path: String) throws(KeyspaceError) {
        let file = try InputFile(path)
        try self.init(headerOf: file)
        try walk(file) { _ in }
    }

    /// Looks at the header alone; `walk` does the rest.
    init(headerOf file: InputFile) throws(KeyspaceError) {
        let path = file.path
        let preamble = try file.bytes(at: 0, count: ChunkedFile.preambleBytes)
        guard preamble.hasPrefix(SnapshotFormat.kind.magic) else {
            throw KeyspaceError(.foreignFormat, "\(path) at byte 0: not a snapshot of Martlet")
        }
        guard preamble.count == ChunkedFile.preambleBytes else {
            damage.append(Damage(offset: 0, reason: "the header is cut off", held: "everything"))
            return
        }
        let numbers = preamble[8...].littleEndianWords
        if let refusal = SnapshotFormat.kind.refusal(ofVersion: numbers[0]) {
            throw KeyspaceError(.foreignFormat, "\(path) at byte 8: \(refusal)")
        }
        let end = ChunkedFile.preambleBytes + Int(numbers[1])
        guard UInt64(end) + 4 <= file.size, numbers[1] <= ChunkedFile.headerBytesMax else {
            damage.append(
                Damage(offset: 12, reason: "header length \(numbers[1])", held: "everything"))
            return
        }
        let head = try file.bytes(at: 0, count: end + 4)
        let sum = head[end...].littleEndianWords[0]
        content = (UInt64(end) + 4, ChunkedFile.seed(sum))
        if sum == CRC32C.checksum(head[..<end]) {
            let fields = try? SnapshotFormat.decodeFields(
                Bytes(head[ChunkedFile.preambleBytes..<end]), path)
            header = fields?.0
            stored = fields?.1
        } else {
            damage.append(
                Damage(
                    offset: 0, reason: "the header's checksum does not match",
                    held: "cluster, index, term, revision, members"))
        }
    }

    /// Looks at everything behind the header. Once.
    ///
    /// - Parameter visit: gets every entry of a chunk that is intact, in the order of the file.
    mutating func walk(
        _ file: InputFile, _ visit: (SnapshotReader.Entry) -> Void
    ) throws(KeyspaceError) {
        guard let (start, seed) = content else { return }
        try walk(file, from: start, seed: seed, visit)
        if !isEndWhole || entriesLost ?? 0 > 0 && !hasLoss { noteLoss(before: nil) }
        for place in open {
            damage.append(
                Damage(
                    offset: place.offset, reason: place.reason,
                    held: "what comes after revision \(lastRevision)"))
        }
        damage.sort { $0.offset < $1.offset }
    }

    /// - Parameter next: the first intact record after the loss; nil if there is none so far.
    private mutating func noteLoss(before next: RecordPosition?) {
        hasLoss = true
        if !hasSeenLease { lossEnd = next ?? RecordPosition(revision: .max, sub: 0) }
    }

    private mutating func walk(
        _ file: InputFile, from start: UInt64, seed: UInt32,
        _ visit: (SnapshotReader.Entry) -> Void
    ) throws(KeyspaceError) {
        var offset = start
        var number: UInt32 = 0
        while offset < file.size {
            if file.size - offset <= UInt64(ChunkedFile.trailerBytes), open.isEmpty {
                isEndWhole = try file.bytes(at: offset, count: 1) == [ChunkedFile.endTag]
            }
            if try takeTrailer(file, at: offset, seed) { return }
            if let chunk = try Self.chunk(file, offset, seed) {
                if chunk.number != number {
                    open.append((offset, "chunk \(chunk.number) where \(number) belongs"))
                }
                number = chunk.number &+ 1
                take(chunk.content, at: offset, visit)
                offset = chunk.end
                continue
            }
            open.append((offset, "chunk \(number) is damaged"))
            number &+= 1
            guard let next = try Self.nextFrame(file, after: offset, seed) else {
                damage.append(
                    Damage(
                        offset: file.size, reason: "the file ends without its trailer",
                        held: "length and hash of the file"))
                return
            }
            offset = next
        }
        damage.append(
            Damage(
                offset: offset, reason: "the file ends without its trailer",
                held: "everything from there on"))
    }

    /// Whether the trailer stands here, damaged or not.
    private mutating func takeTrailer(
        _ file: InputFile, at offset: UInt64, _ seed: UInt32
    ) throws(KeyspaceError) -> Bool {
        guard offset + UInt64(ChunkedFile.trailerBytes) == file.size else { return false }
        let trailer = try file.bytes(at: offset, count: ChunkedFile.trailerBytes)
        guard trailer[0] == ChunkedFile.endTag else { return false }
        let end = trailer.count - 4
        if CRC32C.checksum(trailer[..<end], continuing: seed)
            != trailer[end...].littleEndianWords[0]
        {
            damage.append(
                Damage(
                    offset: offset, reason: "the trailer's checksum does not match",
                    held: "length and hash of the file"))
        } else {
            let count = trailer[9..<17].littleEndianWords
            entriesWritten = UInt64(count[0]) | UInt64(count[1]) << 32
        }
        return true
    }

    private static func chunk(
        _ file: InputFile, _ offset: UInt64, _ seed: UInt32
    ) throws(KeyspaceError) -> (number: UInt32, content: Bytes, end: UInt64)? {
        let head = try file.bytes(at: offset, count: ChunkedFile.chunkHeadBytes)
        guard head.count == ChunkedFile.chunkHeadBytes, head[0] == ChunkedFile.dataTag else {
            return nil
        }
        let numbers = head[1...].littleEndianWords
        let body = offset + UInt64(head.count)
        let end = body + UInt64(numbers[2]) + 4
        // Behind damage this is tried wherever a chunk could begin: what it cannot be is not read.
        guard numbers[0] < chunksMax, end <= file.size,
            numbers[1...].allSatisfy({ $0 <= ChunkedFile.chunkBytesMax })
        else { return nil }
        let packed = try file.bytes(at: body, count: Int(numbers[2]))
        let checksum = try file.bytes(at: end - 4, count: 4)
        guard
            CRC32C.checksum(packed, continuing: CRC32C.checksum(head, continuing: seed))
                == checksum[...].littleEndianWords[0],
            let content = ChunkCompression.decompress(packed, count: Int(numbers[1]))
        else { return nil }
        return (numbers[0], content, end)
    }

    /// Where the next whole chunk, or the trailer, begins.
    private static func nextFrame(
        _ file: InputFile, after offset: UInt64, _ seed: UInt32
    ) throws(KeyspaceError) -> UInt64? {
        var start = offset + 1
        while start < file.size {
            let window = try file.bytes(at: start, count: windowBytes)
            for (index, byte) in window.enumerated() {
                let place = start + UInt64(index)
                if byte == ChunkedFile.dataTag, try chunk(file, place, seed) != nil {
                    return place
                }
                if byte == ChunkedFile.endTag,
                    place + UInt64(ChunkedFile.trailerBytes) == file.size
                {
                    return place
                }
            }
            start += UInt64(window.count)
        }
        return nil
    }

    private mutating func take(
        _ content: Bytes, at offset: UInt64, _ visit: (SnapshotReader.Entry) -> Void
    ) {
        chunks += 1
        guard let entries = try? SnapshotReader.decode(content) else {
            damage.append(
                Damage(
                    offset: offset, reason: "its entries do not decode",
                    held: "a chunk's entries"))
            noteLoss(before: nil)
            return
        }
        entriesRead += UInt64(entries.count)
        for entry in entries {
            visit(entry)
            if entry.table == .leases {
                if !open.isEmpty { noteLoss(before: nil) }
                hasSeenLease = true
            }
            guard entry.table == .records,
                let key = unsafe entry.key.withUnsafeBytes({ unsafe RecordKey($0) })
            else { continue }
            for place in open {
                damage.append(
                    Damage(
                        offset: place.offset, reason: place.reason,
                        held: "records between revisions \(lastRevision) and"
                            + " \(key.position.revision)"))
            }
            if !open.isEmpty { noteLoss(before: key.position) }
            open = []
            lastRevision = key.position.revision
            records += 1
            if !RecordAssembly.isIntact(entry.key, entry.value) {
                noteLoss(before: key.position)
                damage.append(
                    Damage(
                        offset: offset, reason: "a record fails its own checksum",
                        held: "revision \(key.position.revision).\(key.position.sub)"))
            }
        }
    }
}
