import Basics
import Glibc
package import Host
package import Store

/// The content of one key range on disk: a list, and the changes since then.
/// See docs/internals/formats/pod-state.md.
package struct RangeFile: Sendable {
    private static let header: Bytes = Bytes("MTLK".utf8) + [1, 0, 0, 0]

    package let path: String

    package init(path: String) { self.path = path }

    /// Writes the list, and returns the size of the file. The new file is durable once its folder
    /// is synced.
    package func replace(with keyValues: [KeyValue]) throws -> Int {
        let bytes: Bytes = Self.header + Self.frame(keyValues.map { ($0, true) })
        let new: String = path + ".new"
        do {
            try Files.write(bytes, to: new, syncs: true)
            try Files.rename(new, to: path)
        } catch {
            Files.remove(new)
            throw error
        }
        return bytes.count
    }

    /// Adds changes that a reader sees all or none of, and returns their size.
    package func append(_ events: [Event], syncs: Bool) throws -> Int {
        let bytes: Bytes = Self.frame(events.map { ($0.keyValue, $0.kind == .put) })
        let descriptor: Int32 = unsafe open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard descriptor >= 0 else { throw FileError(operation: "open", path: path, code: errno) }
        defer { close(descriptor) }
        errno = ENOSPC
        guard unsafe write(descriptor, bytes, bytes.count) == bytes.count,
            !syncs || fdatasync(descriptor) == 0
        else { throw FileError(operation: "write", path: path, code: errno) }
        return bytes.count
    }

    /// The keys in order, up to the last whole change. Nil without a whole list.
    package func read() throws(FileError) -> [KeyValue]? {
        let bytes: Bytes = try Files.read(path, bytesMax: .max)
        guard bytes.hasPrefix(Self.header) else { return Self.keys(inJSON: bytes) }
        var reader = ByteReader(bytes, in: Self.header.count..<bytes.count)
        var content: [Bytes: KeyValue]?
        while let entries = try? Self.readFrame(&reader) {
            if content == nil { content = [:] }
            for (keyValue, exists) in entries { content?[keyValue.key] = exists ? keyValue : nil }
        }
        return content?.values.sorted { isOrderedBefore($0.key, $1.key) }
    }

    private static func frame(_ entries: [(KeyValue, Bool)]) -> Bytes {
        var body = ByteWriter()
        for (keyValue, exists) in entries {
            body.write(exists)
            body.writeCounted(keyValue.key)
            body.writeCounted(keyValue.value)
            for number in [keyValue.createRevision, keyValue.modRevision, keyValue.version] {
                body.writeVarint(number)
            }
        }
        var frame = ByteWriter()
        // Inverted, so that the zeros which a power cut can leave are no valid frame.
        frame.writeLittleEndian(~CRC32C.checksum(body.bytes))
        frame.writeCounted(body.bytes)
        return frame.bytes
    }

    private static func readFrame(_ reader: inout ByteReader) throws -> [(KeyValue, Bool)]? {
        let checksum: UInt32 = try reader.readLittleEndian("checksum")
        var body = ByteReader(try reader.readCounted("frame"))
        guard ~checksum == CRC32C.checksum(body.bytes) else { return nil }
        var entries: [(KeyValue, Bool)] = []
        while !body.isAtEnd {
            let exists: Bool = try body.readBool("exists")
            let keyValue = KeyValue(
                key: try body.readCounted("key"), value: try body.readCounted("value"),
                createRevision: try body.readSignedVarint("create"),
                modRevision: try body.readSignedVarint("mod"),
                version: try body.readSignedVarint("version"))
            entries.append((keyValue, exists))
        }
        return entries
    }
}
