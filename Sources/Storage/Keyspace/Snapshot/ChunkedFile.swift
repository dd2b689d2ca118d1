public import Basics
public import Disks
import Host

/// A kind of chunked file, and the numbers that all kinds share;
/// docs/internals/formats/snapshot.md.
public struct ChunkedFile: Sendable {
    /// Gives the bytes of a file that lies within another, and nil at its end.
    public typealias Pieces = () throws(KeyspaceError) -> Bytes?

    /// Eight bytes that such a file begins with.
    public var magic: Bytes
    /// Format versions that are read; the last of them is written.
    public var versions: ClosedRange<UInt32>
    /// What people call it.
    public var name: String
    /// From this format version on, the trailer's hash covers only the frames' checksums.
    package var hashesChecksumsFrom: UInt32

    public init(
        magic: String, versions: ClosedRange<UInt32>, name: String,
        hashesChecksumsFrom: UInt32 = .max
    ) {
        self.magic = Bytes(magic.utf8)
        self.versions = versions
        self.name = name
        self.hashesChecksumsFrom = hashesChecksumsFrom
    }

    /// Magic, format version and length of the header fields.
    package static let preambleBytes = 16
    package static let headerBytesMax = 1 << 20
    /// Content of one chunk before compression; a single entry may exceed it.
    public static let chunkBytes = 256 << 10
    package static let chunkBytesMax = 96 << 20
    package static let dataTag: UInt8 = 1
    package static let endTag: UInt8 = 2
    /// Tag, number, length of the content and of its compressed form.
    package static let chunkHeadBytes = 13
    /// Tag, length, entries and hash, and the checksum over them.
    package static let trailerBytes = 29

    /// Called after each frame with the path of the temporary file, which can be read so far.
    public typealias Progress = (String) -> Void

    /// Writes frames to a temporary file beside `path`, syncs it and moves it into place.
    ///
    /// - Parameter room: is asked for each frame. The file is given up when it refuses.
    public static func save(
        _ path: String, room: DiskClaim? = nil, written: Progress = { _ in },
        _ next: () throws(KeyspaceError) -> Bytes?
    ) throws(KeyspaceError) {
        try Files.write(to: path) { file throws(KeyspaceError) in
            while let frame = try next() {
                try room?.take(forKeyspace: frame.count)
                try file.write(frame)
                written(file.path)
            }
            room?.settle()
        }
    }

    /// What is wrong with a file's format version; nil if it is known.
    package func refusal(ofVersion version: UInt32) -> String? {
        guard !versions.contains(version) else { return nil }
        return "\(name) of format \(version); this program knows \(versions.lowerBound) to"
            + " \(versions.upperBound)"
    }

    /// What the checksums behind the header begin with: so a chunk of another file never passes.
    package static func seed(_ headerChecksum: UInt32) -> UInt32 {
        var writer = ByteWriter(reserving: 4)
        writer.writeLittleEndian(headerChecksum)
        return CRC32C.checksum(writer.bytes)
    }
}

/// FNV-1a of 64 bits over the frames before the trailer: it tells a chunk that was left out,
/// repeated or moved. It takes one byte at a time, so format 4 gives it only each frame's CRC32C.
struct SnapshotHash {
    private(set) var value: UInt64 = 0xcbf2_9ce4_8422_2325
    private let takesAll: Bool

    init(_ kind: ChunkedFile, version: UInt32) { takesAll = version < kind.hashesChecksumsFrom }

    /// - Parameter parts: of one frame. The last ends with its checksum.
    mutating func add(frame parts: [Bytes]) {
        var value = self.value
        for part in takesAll ? parts : [Bytes(parts[parts.count - 1].suffix(4))] {
            for byte in part { value = (value ^ UInt64(byte)) &* 0x100_0000_01b3 }
        }
        self.value = value
    }
}

extension ArraySlice where Element == UInt8 {
    /// Little-endian numbers of four bytes each.
    package var littleEndianWords: [UInt32] {
        stride(from: startIndex, through: endIndex - 4, by: 4).map { offset in
            var word: UInt32 = 0
            for index in 0..<4 { word |= UInt32(self[offset + index]) << UInt32(8 * index) }
            return word
        }
    }
}
