package import Basics
import Store

/// Decides whether a shortage of space costs history before its retention ends. Pure.
///
/// All replicas share one history, and nothing brings it back. So it gives way only when no quorum
/// has room, after images and scratch data have, and only as far as that relieves the shortage.
package struct EarlyCompaction: Sendable {
    /// How long a node on the replica's disk gets to remove images and to evict pods.
    package static let evictionMilliseconds: UInt64 = 90_000
    private static let restMilliseconds: UInt64 = 10_000

    private var previous: StoreStatus?
    private var evictingSince: MonotonicTime?
    private var restsUntil: MonotonicTime = MonotonicTime(nanoseconds: 0)

    package init() {}

    /// Takes each reading, and returns whether to measure the history and ask for a `target`.
    package mutating func observe(_ room: StoreRoom, now: MonotonicTime) -> Bool {
        let isEvicting: Bool =
            !room.hasQuorumWithRoom && room.diskShortage != nil && room.isPastEviction
        evictingSince = isEvicting ? evictingSince ?? now : nil
        // A compaction frees its pages gradually, and until then the shortage looks as before.
        let isSettled: Bool =
            previous?.compactRevision == room.status.compactRevision
            && previous?.fileBytesInUse ?? .max <= room.status.fileBytesInUse
        previous = room.status
        return isSettled && restsUntil <= now && !shortages(room, now: now).isEmpty
    }

    /// The revision to compact to, if any. The measurement of `cost` began at `start`.
    package mutating func target(
        _ room: StoreRoom, _ cost: HistoryCost, start: MonotonicTime, now: MonotonicTime
    ) -> Int64? {
        var room: StoreRoom = room
        // The newest snapshot may be from before the last compaction.
        room.snapshotBytes = min(room.snapshotBytes, cost.totalBytes)
        let revision: Int64? = shortages(room, now: now).compactMap(cost.revision(relieving:)).max()
        // A shortage that history cannot end may last for weeks, and a measurement reads it all.
        let idle: UInt64 = revision == nil ? now.milliseconds(since: start) * 30 : 0
        restsUntil = now.advanced(milliseconds: max(Self.restMilliseconds, idle))
        return revision
    }

    private func shortages(_ room: StoreRoom, now: MonotonicTime) -> [StoreRoom.Shortage] {
        guard !room.hasQuorumWithRoom else { return [] }
        let hasNodeHadItsTurn: Bool =
            room.evictionBytes == nil
            || now.milliseconds(since: evictingSince ?? now) >= Self.evictionMilliseconds
        return [room.quotaShortage, hasNodeHadItsTurn ? room.diskShortage : nil].compactMap { $0 }
    }
}
