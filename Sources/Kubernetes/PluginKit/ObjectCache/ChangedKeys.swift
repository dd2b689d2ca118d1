import Basics

/// The keys of a kind's latest changes, for `ChangeCursor`s. It holds no values.
struct ChangedKeys: Sendable {
    private static let bytesMax: Int = 256 << 10
    private static let entryBytes: Int = 48

    /// Every change after this version of the kind has an entry.
    private var start: UInt64
    private var entries: [(version: UInt64, key: Bytes)] = []
    private var byteCount: Int = 0

    init(after version: UInt64) { start = version }

    mutating func note(_ key: Bytes, at version: UInt64) {
        entries.append((version, key))
        byteCount += key.count + Self.entryBytes
        guard byteCount > Self.bytesMax else { return }
        let dropped: Int = (entries.count + 1) / 2
        start = entries[dropped - 1].version
        for entry in entries[..<dropped] { byteCount -= entry.key.count + Self.entryBytes }
        entries.removeFirst(dropped)
    }

    /// A key may repeat. Nil if some are forgotten.
    func keys(after version: UInt64) -> [Bytes]? {
        guard version >= start else { return nil }
        let seen: Int = entries.lastIndex { $0.version <= version } ?? -1
        return entries[(seen + 1)...].map { $0.key }
    }
}
