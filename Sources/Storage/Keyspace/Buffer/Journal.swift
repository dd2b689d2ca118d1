import Basics
import Host

/// A second copy of the entries that a replica without peers has applied and not yet committed to
/// its keyspace's file, for when its log is damaged or lost.
///
/// It is never synced, so it outlasts a kill, but a power cut can leave any part of it. Every entry
/// in it is committed, and a reader takes those that are intact and follow on its state.
/// docs/internals/formats/keyspace.md has the bytes.
package final class Journal {
    package static let suffix: String = ".journal"
    /// Checksum, length of the command, index and term.
    private static let headerBytes: Int = 24
    private static let batchBytesMax: Int = 2 << 20

    private struct Segment {
        var path: String
        /// The segment is needless once the keyspace's file has this entry.
        var last: UInt64
    }

    private let directory: String
    private var segments: [Segment] = []
    /// Of the last segment, until a commit begins.
    private var file: OutputFile?
    /// After a failed write, nothing is written until a commit begins, which closes the gap.
    private var hasFailed: Bool = false

    /// Keeps the segments of an earlier process until the file has the entry `applied`.
    init(directory: String, applied: UInt64) throws(KeyspaceError) {
        self.directory = directory
        for (first, path) in Self.segments(in: directory) {
            if first > applied {
                try Files.unlinkIfPresent(path)
            } else {
                segments.append(Segment(path: path, last: applied))
            }
        }
    }

    /// A failure, as on a full disk, costs only this copy.
    func append(_ batch: [AppliedEntry], payloads: [Bytes]) {
        guard !hasFailed, let first = batch.first, let last = batch.last else { return }
        do throws(KeyspaceError) {
            if file == nil {
                let path: String = "\(directory)/\(first.index)\(Self.suffix)"
                file = try OutputFile(creating: path)
                segments.append(Segment(path: path, last: last.index))
            }
            segments[segments.count - 1].last = last.index
            try file?.write(Self.encode(batch, payloads))
        } catch {
            hasFailed = true
        }
    }

    /// Later entries go to a new segment, so that the commit which begins makes this one needless.
    func endSegment() { (file, hasFailed) = (nil, false) }

    /// Returns the files that the caller can remove.
    func release(through index: UInt64) -> [String] {
        let needless: [Segment] = segments.dropLast(file == nil ? 0 : 1).prefix { $0.last <= index }
        segments.removeFirst(needless.count)
        return needless.map(\.path)
    }

    private static func encode(_ batch: [AppliedEntry], _ payloads: [Bytes]) -> Bytes {
        var writer = ByteWriter(reserving: payloads.reduce(0) { $0 + headerBytes + $1.count })
        for (entry, payload) in zip(batch, payloads) {
            let start: Int = writer.count
            writer.writeLittleEndian(UInt32(0))
            writer.writeLittleEndian(UInt32(payload.count))
            writer.writeLittleEndian(entry.index)
            writer.writeLittleEndian(entry.term)
            writer.write(payload)
            let checksum: UInt32 = CRC32C.checksum(writer.bytes[(start + 4)...])
            writer.patchLittleEndian(checksum, at: start)
        }
        return writer.bytes
    }

    // MARK: Reading

    /// The first entry that a file of this name has; nil if it is no segment.
    static func firstIndex(ofFile name: String) -> UInt64? {
        name.hasSuffix(suffix) ? UInt64(name.dropLast(suffix.count)) : nil
    }

    private static func segments(in directory: String) -> [(first: UInt64, path: String)] {
        ((try? Files.entries(directory)) ?? []).compactMap { name in
            firstIndex(ofFile: name).map { (first: $0, path: "\(directory)/\(name)") }
        }.sorted { $0.first < $1.first }
    }

    /// Hands over the entries that follow on the given one without a gap, in batches.
    package static func replay(
        directory: String, after index: UInt64, term: UInt64,
        _ apply: ([AppliedEntry]) throws(KeyspaceError) -> Void
    ) throws(KeyspaceError) {
        var (index, term) = (index, term)
        var batch: [AppliedEntry] = []
        var bytes: Int = 0
        for (first, path) in segments(in: directory) where first <= index + 1 {
            guard let file = try? InputFile(path) else { continue }
            while let (entry, count) = next(in: file) {
                guard entry.index > index else { continue }
                guard entry.index == index + 1, entry.term >= term else { break }
                (index, term) = (entry.index, entry.term)
                batch.append(entry)
                // Small ones are work as well.
                bytes += count + entry.command.omittedBytes + 256
                guard bytes >= batchBytesMax else { continue }
                try apply(batch)
                (batch, bytes) = ([], 0)
            }
        }
        if !batch.isEmpty { try apply(batch) }
    }

    /// Nil at the end of what is intact.
    private static func next(in file: InputFile) -> (entry: AppliedEntry, bytes: Int)? {
        guard let header: Bytes = try? file.read(headerBytes, "header") else { return nil }
        var reader = ByteReader(header)
        guard let checksum: UInt32 = try? reader.readLittleEndian("checksum"),
            let count: UInt32 = try? reader.readLittleEndian("length"),
            let index: UInt64 = try? reader.readLittleEndian("index"),
            let term: UInt64 = try? reader.readLittleEndian("term"),
            let payload: Bytes = try? file.read(Int(count), "command"),
            checksum == CRC32C.checksum(payload, continuing: CRC32C.checksum(header[4...])),
            let command = try? Command(decoding: payload)
        else { return nil }
        let entry = AppliedEntry(index: index, term: term, command: command, isAwaited: false)
        return (entry, payload.count)
    }
}
