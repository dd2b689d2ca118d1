import Basics
import Host
import HostFiles

/// Reads JSON files that are polled and rarely change. Every call reads its file, but the same
/// bytes are decoded only once.
package final class DecodedFiles<Value: Decodable & Sendable>: Sendable {
    private let bytesMax: Int
    private let known: Locked<[String: (bytes: Bytes, value: Value)]> = Locked([:])

    /// It forgets all files when their sizes would add up to more than `bytesMax`.
    package init(bytesMax: Int) { self.bytesMax = bytesMax }

    /// What the file holds now. Throws if it cannot be read or decoded. Blocking.
    package func value(at path: String) throws -> Value {
        let bytes: Bytes = try Files.load(path)
        if let last = known.withLock({ $0[path] }), last.bytes == bytes { return last.value }
        let value: Value = try JoinCoding.decode(bytes)
        known.withLock { files in
            let total: Int = files.values.reduce(bytes.count) { $0 + $1.bytes.count }
            if total > bytesMax { files = [:] }
            if bytes.count <= bytesMax { files[path] = (bytes, value) }
        }
        return value
    }
}
