import Basics

/// How much of its file system a replica leaves free, and how much its log may take of it. Bytes.
public struct SpaceLimits: Sendable, Hashable {
    /// Below this the space alarm is raised: enough for the log to take what makes room again.
    public var reserve: UInt64
    /// The alarm is cleared only well above the reserve, or it would come and go.
    public var enough: UInt64
    /// The file system itself, however much the keyspace file could take in: log and snapshot
    /// files need it.
    public var bareMin: UInt64
    public var logSegment: UInt64
    /// By how much the log grows at most before a snapshot lets it go.
    public var snapshotLog: UInt64
    /// What the keyspace may hold; 0: what there is room for.
    public var quota: UInt64

    /// - Parameter fileBytesMax: what the keyspace file may grow to. Where the disk has more room
    ///   than that, it is a quota, of which as much is left free as of a disk.
    public init(totalBytes: UInt64, quota: UInt64 = 0, fileBytesMax: UInt64 = .max) {
        self.quota = quota
        if fileBytesMax < totalBytes {
            let room = fileBytesMax - Self.reserve(of: fileBytesMax)
            self.quota = quota == 0 ? room : min(quota, room)
        }
        reserve = Self.reserve(of: totalBytes)
        enough = reserve + reserve / 2
        bareMin = reserve / 2
        logSegment = min(64 << 20, max(1 << 20, totalBytes / 32))
        snapshotLog = max(2 << 20, totalBytes / 16)
    }

    /// The limits of a replica that keeps the room to delete all of its keys.
    ///
    /// - Parameters:
    ///   - deletionBytes: what that deletion takes. Half of the usual reserve counts towards it.
    ///   - members: of the store. They may all share the disk.
    public init(
        totalBytes: UInt64, quota: UInt64, fileBytesMax: UInt64, deletionBytes: UInt64, members: Int
    ) {
        self.init(
            totalBytes: totalBytes, quota: quota,
            fileBytesMax: fileBytesMax - min(deletionBytes, fileBytesMax / 4 * 3))
        let all: UInt64 = min(totalBytes, deletionBytes.saturatingMultiply(UInt64(max(1, members))))
        let further: UInt64 = all.saturatingSubtract(bareMin)
        reserve += further
        enough += further + further / 8
    }

    /// No file but the log and the keyspace takes these: who cannot write to either ends.
    public var lastBytes: UInt64 { bareMin / 4 }

    private static func reserve(of bytes: UInt64) -> UInt64 { min(256 << 20, bytes / 8) }

    /// Whether the alarm is due.
    ///
    /// - Parameter reusable: what the keyspace file has free within itself. Pages that a reader
    ///   still holds count too, though they cannot be used yet: `bareMin` makes up for them.
    public func isShort(_ space: DiskSpace, reusable: UInt64) -> Bool {
        space.freeBytes < bareMin || space.freeBytes + reusable < reserve
    }

    /// Whether a replica that others can stand in for must take no more entries.
    public func isCritical(_ space: DiskSpace, reusable: UInt64) -> Bool {
        space.freeBytes < bareMin || space.freeBytes + reusable < reserve - bareMin
    }

    /// A file that does not fit takes the last bytes from everybody on the disk before that turns
    /// out. Half of the data is what compresses badly. Little data may always be tried: once the
    /// rest is deleted, a snapshot of it is what makes room, for behind it the log can go.
    ///
    /// - Parameter used: bytes that the keyspace holds.
    public func fitsSnapshot(_ space: DiskSpace, of used: UInt64) -> Bool {
        used <= lastBytes
            ? space.freeBytes > 0 : space.freeBytes >= used / 2 + lastBytes
    }

    /// Whether the keyspace has reached its quota.
    public func isOverQuota(_ used: UInt64) -> Bool { quota > 0 && used >= quota }

    /// Well within it, or the alarm would come and go.
    public func isWithinQuota(_ used: UInt64) -> Bool { quota == 0 || used < quota - quota / 10 }

    /// Whether there is as much space as clears the alarm.
    public func isEnough(_ space: DiskSpace, reusable: UInt64) -> Bool {
        space.freeBytes >= bareMin + bareMin / 4 && space.freeBytes + reusable >= enough
    }

    /// The room with which a replica is well clear of the alarm.
    public var roomy: UInt64 { enough + 3 * bareMin }

    /// Whether history may be compacted early: well before the alarm would be due.
    public func isTight(_ space: DiskSpace, reusable: UInt64) -> Bool {
        space.freeBytes.saturatingAdd(reusable) < roomy
    }

    /// What a follower that is behind does with the next entries.
    public enum BacklogVerdict: Sendable, Hashable {
        case take
        /// They may fit, but that shows only when the earlier ones are written.
        case wait
        /// They would leave less than `bareMin`. If they fit, they leave the last bytes, or half
        /// of what is free.
        case short(fits: Bool)
    }

    /// Each entry is written twice: to the log and to the keyspace.
    ///
    /// - Parameters:
    ///   - unwritten: bytes of entries that were taken and are not applied yet.
    ///   - used: bytes that the keyspace holds. A snapshot of them may begin at any time, and
    ///     leaves only the last bytes.
    public func verdict(
        onBacklog bytes: UInt64, unwritten: UInt64, _ space: DiskSpace, used: UInt64
    ) -> BacklogVerdict {
        guard space.totalBytes > 0 else { return .take }
        let cost: UInt64 = bytes.saturatingAdd(unwritten).saturatingMultiply(2)
        let snapshot: UInt64 = unwritten == 0 || cost <= lastBytes ? 0 : used
        if space.freeBytes >= cost.saturatingAdd(snapshot).saturatingAdd(bareMin) { return .take }
        guard unwritten == 0 else { return .wait }
        return .short(
            fits: space.freeBytes >= cost.saturatingAdd(min(lastBytes, space.freeBytes / 2)))
    }
}
