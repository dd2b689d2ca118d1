import Basics
import Glibc
import Keyspace

/// Finds the chunks of a damaged backup whose checksums hold; docs/internals/formats/snapshot.md.
struct IntactChunks {
    /// Stands for chunks that are lost.
    static let gap: Bytes = [0]
    private static let headBytes: Int = 13

    private let file: Descriptor
    private let path: String
    private let size: Int64
    private let header: Bytes
    private var offset: Int64
    private var expected: UInt32 = 0

    /// - Parameter reader: has read nothing but the header.
    init(after reader: ChunkedReader) throws {
        file = try Descriptor(Bytes(reader.path.utf8), in: nil, flags: O_RDONLY)
        (path, size, offset) = (reader.path, Int64(reader.fileBytes), Int64(reader.offset))
        var bytes = Bytes(zeros: Int(reader.offset))
        try file.read(bytes.count, at: 0, into: &bytes)
        header = bytes
    }

    /// The next chunk's content, or `gap`; nil at the end of the file.
    mutating func next() -> Bytes? {
        while offset < size {
            let window = read(4_096 + Self.headBytes, at: offset)
            for start in 0..<4_096 where window[start] == 1 {
                let place = offset + Int64(start)
                guard
                    let found = try? chunk(
                        at: place, head: Bytes(window[start...].prefix(Self.headBytes)))
                else { continue }
                guard found.number == expected else {
                    (offset, expected) = (place, found.number)
                    return Self.gap
                }
                (offset, expected) = (found.end, expected &+ 1)
                return found.content
            }
            offset += 4_096
        }
        return nil
    }

    /// What the disk cannot read is left as zeros, which no checksum accepts.
    private func read(_ count: Int, at place: Int64) -> Bytes {
        var bytes = Bytes(zeros: count)
        try? file.read(count, at: place, into: &bytes)
        return bytes
    }

    private func chunk(at place: Int64, head: Bytes) throws -> (
        number: UInt32, content: Bytes, end: Int64
    )? {
        var fields = ByteReader(Bytes(head[1...]))
        let words: [UInt32] = try (0..<3).map { _ in try fields.readLittleEndian("head") }
        let end = place + Int64(Self.headBytes) + Int64(words[2]) + 4
        guard words[0] >= expected, words[0] <= place / 16, max(words[1], words[2]) < 1 << 27,
            end <= size
        else { return nil }
        let frame = read(Int(end - place), at: place)
        guard sealed(Bytes(frame.dropLast(4))) == frame else { return nil }
        // As the first chunk of a file of its own, the usual reader unpacks it.
        var alone: Bytes? = header + sealed([1, 0, 0, 0, 0] + frame.dropFirst(5).dropLast(4))
        let reader = try ChunkedReader(path, BackupFile.kind) { alone.take() }
        return try reader.next().map { (words[0], $0, end) }
    }

    private func sealed(_ frame: Bytes) -> Bytes {
        var sum = ByteWriter()
        sum.writeLittleEndian(
            CRC32C.checksum(frame, continuing: CRC32C.checksum(Bytes(header.suffix(4)))))
        return frame + sum.bytes
    }
}
