public import Basics

/// Reads a chunked file from beginning to end, and checks everything on the way: every error
/// names the file and the byte.
public final class ChunkedReader {
    /// The header's fields.
    public let fields: Bytes
    public let path: String
    private let file: InputFile
    private let kind: ChunkedFile
    private let seed: UInt32
    /// Of the header: with its fields, what tells one file from another.
    public let headerChecksum: UInt32
    private var hash: SnapshotHash
    private var chunks: UInt32 = 0
    private var isSkimming: Bool = false
    /// Entries of the chunks so far; whoever decodes them counts them.
    public var entries: UInt64 = 0
    /// Of everything before the trailer, once `next` has answered nil.
    public var hashValue: UInt64 { hash.value }
    /// Bytes read so far.
    public var offset: UInt64 { file.offset }
    public var fileBytes: UInt64 { file.size }

    /// Reads and checks the header. With `pieces`, `path` is only the name in errors.
    public init(
        _ path: String, _ kind: ChunkedFile, pieces: ChunkedFile.Pieces? = nil
    ) throws(KeyspaceError) {
        let file = try InputFile(path, pieces: pieces)
        guard try !file.isAtEnd() else {
            throw KeyspaceError(.badSnapshot, "\(path) at byte 0: the file is empty")
        }
        let preamble = try file.read(ChunkedFile.preambleBytes, "preamble")
        guard preamble.hasPrefix(kind.magic) else {
            throw KeyspaceError(.foreignFormat, "\(path) at byte 0: not \(kind.name) of Martlet")
        }
        let numbers = preamble[8...].littleEndianWords
        if let refusal = kind.refusal(ofVersion: numbers[0]) {
            let isDamaged = try !Self.isIntact(file, fieldBytes: numbers[1])
            throw KeyspaceError(
                isDamaged ? .foreignFormat : .unknownFormat, "\(path) at byte 8: \(refusal)")
        }
        guard numbers[1] <= ChunkedFile.headerBytesMax else {
            throw KeyspaceError(.badSnapshot, "\(path) at byte 12: header length \(numbers[1])")
        }
        fields = try file.read(Int(numbers[1]), "header")
        let checksum = try file.read(4, "header checksum")
        let sum = checksum[...].littleEndianWords[0]
        guard sum == CRC32C.checksum(preamble + fields) else {
            throw KeyspaceError(
                .badSnapshot, "\(path) at byte 0: the header's checksum does not match")
        }
        hash = SnapshotHash(kind, version: numbers[0])
        hash.add(frame: [preamble, fields, checksum])
        self.path = path
        self.file = file
        self.kind = kind
        seed = ChunkedFile.seed(sum)
        headerChecksum = sum
    }

    /// Whether the header's checksum holds, which stands where it does in every format: then its
    /// version is what somebody wrote, and no damage.
    private static func isIntact(
        _ file: InputFile, fieldBytes: UInt32
    ) throws(KeyspaceError) -> Bool {
        guard fieldBytes <= ChunkedFile.headerBytesMax else { return false }
        let end = ChunkedFile.preambleBytes + Int(fieldBytes)
        let header = try file.bytes(at: 0, count: end + 4)
        return header.count == end + 4
            && header[end...].littleEndianWords[0] == CRC32C.checksum(Bytes(header[..<end]))
    }

    /// The next chunk's content; nil at the end, which has been found to be in order.
    public func next() throws(KeyspaceError) -> Bytes? {
        let start = file.offset
        let tag = try file.read(1, "chunk \(chunks)")
        switch tag[0] {
        case ChunkedFile.dataTag: return try readChunk(tag, start)
        case ChunkedFile.endTag:
            try readTrailer(tag)
            return nil
        default: throw damaged(start, "neither a chunk nor the end")
        }
    }

    /// Checks the checksums and the order of all chunks and the file's length, without
    /// decompressing or hashing. In place of `next`.
    func skim() throws(KeyspaceError) {
        isSkimming = true
        while try next() != nil {}
    }

    private func readChunk(_ tag: Bytes, _ start: UInt64) throws(KeyspaceError) -> Bytes {
        let lengths = try file.read(ChunkedFile.chunkHeadBytes - 1, "chunk's head")
        let numbers = lengths[...].littleEndianWords
        guard numbers[1...].allSatisfy({ $0 <= ChunkedFile.chunkBytesMax }) else {
            throw damaged(start, "chunk lengths \(numbers[1]) and \(numbers[2])")
        }
        let packed = try file.read(Int(numbers[2]), "whole chunk")
        let checksum = try file.read(4, "chunk checksum")
        var sum = CRC32C.checksum(tag, continuing: seed)
        sum = CRC32C.checksum(lengths, continuing: sum)
        sum = CRC32C.checksum(packed, continuing: sum)
        guard checksum[...].littleEndianWords[0] == sum else {
            throw damaged(start, "the checksum of chunk \(chunks) does not match")
        }
        guard numbers[0] == chunks else {
            throw damaged(start, "chunk \(numbers[0]) where chunk \(chunks) belongs")
        }
        if isSkimming {
            chunks += 1
            return []
        }
        hash.add(frame: [tag, lengths, packed, checksum])
        guard let content = ChunkCompression.decompress(packed, count: Int(numbers[1])) else {
            throw damaged(start, "chunk \(chunks) does not decompress")
        }
        chunks += 1
        return content
    }

    private func readTrailer(_ tag: Bytes) throws(KeyspaceError) {
        let start = file.offset - 1
        let rest = try file.read(ChunkedFile.trailerBytes - 1, "trailer")
        let checksum = CRC32C.checksum(
            (tag + rest)[..<(ChunkedFile.trailerBytes - 4)], continuing: seed)
        guard rest[24...].littleEndianWords[0] == checksum else {
            throw damaged(start, "the trailer's checksum does not match")
        }
        var reader = ByteReader(rest)
        do throws(DecodingFailure) {
            let length: UInt64 = try reader.readLittleEndian("length")
            let count: UInt64 = try reader.readLittleEndian("entries")
            let wanted: UInt64 = try reader.readLittleEndian("hash")
            guard length == file.offset, isSkimming || count == entries && wanted == hash.value
            else {
                throw reader.failure("trailer", "chunks are missing or out of place")
            }
        } catch {
            throw damaged(start, "\(error)")
        }
        guard try file.isAtEnd() else { throw damaged(file.offset, "bytes after the end") }
    }

    public func damaged(_ offset: UInt64, _ reason: String) -> KeyspaceError {
        KeyspaceError(.badSnapshot, "\(path) at byte \(offset): \(reason)")
    }
}
