public import Basics

/// Makes the frames of a chunked file one after the other; docs/internals/formats/snapshot.md.
///
/// Snapshots and archives of the log are such files: a header, numbered chunks that are compressed,
/// a trailer with a hash over all. The concatenation of the frames is the file.
public struct ChunkedWriter {
    private let kind: ChunkedFile
    private let version: UInt32
    private var hash: SnapshotHash
    private var bytes: UInt64 = 0
    private var entries: UInt64 = 0
    private var chunks: UInt32 = 0
    private var seed: UInt32 = 0

    /// - Parameter version: of the format; by default the newest.
    public init(_ kind: ChunkedFile, version: UInt32? = nil) {
        self.kind = kind
        self.version = version ?? kind.versions.upperBound
        hash = SnapshotHash(kind, version: self.version)
    }

    /// The first frame.
    public mutating func header(_ fields: Bytes) -> Bytes {
        var writer = ByteWriter()
        writer.write(kind.magic)
        writer.writeLittleEndian(version)
        writer.writeLittleEndian(UInt32(fields.count))
        writer.write(fields)
        let checksum = CRC32C.checksum(writer.bytes)
        writer.writeLittleEndian(checksum)
        seed = ChunkedFile.seed(checksum)
        return count(writer.bytes)
    }

    /// A chunk of so many entries.
    public mutating func chunk(_ content: Bytes, entries: Int) throws(KeyspaceError) -> Bytes {
        let packed = try ChunkCompression.compress(content)
        return chunk(packed: packed, contentBytes: content.count, entries: entries)
    }

    mutating func chunk(packed: Bytes, contentBytes: Int, entries: Int) -> Bytes {
        var writer = ByteWriter(reserving: packed.count + ChunkedFile.chunkHeadBytes + 4)
        writer.write(ChunkedFile.dataTag)
        writer.writeLittleEndian(chunks)
        writer.writeLittleEndian(UInt32(contentBytes))
        writer.writeLittleEndian(UInt32(packed.count))
        writer.write(packed)
        writer.writeLittleEndian(CRC32C.checksum(writer.bytes, continuing: seed))
        chunks += 1
        self.entries += UInt64(entries)
        return count(writer.bytes)
    }

    /// The last frame.
    public mutating func trailer() -> Bytes {
        var writer = ByteWriter(reserving: ChunkedFile.trailerBytes)
        writer.write(ChunkedFile.endTag)
        writer.writeLittleEndian(bytes + UInt64(ChunkedFile.trailerBytes))
        writer.writeLittleEndian(entries)
        writer.writeLittleEndian(hash.value)
        writer.writeLittleEndian(CRC32C.checksum(writer.bytes, continuing: seed))
        return writer.bytes
    }

    private mutating func count(_ frame: Bytes) -> Bytes {
        hash.add(frame: [frame])
        bytes += UInt64(frame.count)
        return frame
    }
}
