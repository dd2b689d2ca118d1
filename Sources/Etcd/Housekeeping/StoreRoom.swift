import Basics
package import Disks
package import Store

/// One reading of the room that a replica has, on its disk and within its quota. Pure.
package struct StoreRoom: Sendable {
    package struct Shortage: Sendable {
        /// What it takes to end the alarm if that is raised, and otherwise `wantedBytes`.
        let missingBytes: UInt64
        /// What it takes to be well clear of an alarm.
        let wantedBytes: UInt64
        /// The room that shrinks with the history.
        let keyspaceBytes: UInt64
        let snapshotBytes: UInt64
    }

    package var status: StoreStatus
    package var disk: DiskSpace?
    /// The size of the newest snapshot file.
    package var snapshotBytes: UInt64 = 0
    /// What the keyspace file may grow to.
    package var fileBytesMax: UInt64 = .max
    /// What it takes to delete all keys.
    package var deletionBytes: UInt64 = 0
    /// The free space below which a node on the same disk evicts pods; nil if none does.
    package var evictionBytes: UInt64?

    package init(_ status: StoreStatus, disk: DiskSpace?) {
        (self.status, self.disk) = (status, disk)
    }

    private var usedBytes: UInt64 { UInt64(clamping: status.fileBytesInUse) }

    private var limits: SpaceLimits {
        SpaceLimits(
            totalBytes: disk?.totalBytes ?? 0, quota: UInt64(clamping: status.quotaBytes),
            fileBytesMax: fileBytesMax, deletionBytes: deletionBytes, members: status.members.count)
    }

    var isShort: Bool { diskShortage != nil || quotaShortage != nil }

    /// Set well before the replica would raise the space alarm for its disk.
    var diskShortage: Shortage? {
        guard var disk else { return nil }
        // A snapshot has every version in full, so history alone can make it outgrow the keyspace.
        let snapshot: UInt64 = snapshotBytes > usedBytes ? snapshotBytes : 0
        disk.freeBytes -= min(disk.freeBytes, snapshot)
        let reusable = UInt64(clamping: status.fileBytes - status.fileBytesInUse)
        guard limits.isTight(disk, reusable: reusable) else { return nil }
        func lack(_ level: UInt64) -> UInt64 {
            // Just below a level, a few bytes would pass for a real share of what is missing.
            max(level - min(level, disk.freeBytes.saturatingAdd(reusable)), limits.bareMin)
        }
        let wanted: UInt64 = lack(limits.roomy)
        return Shortage(
            missingBytes: hasAlarm(status.memberID) ? lack(limits.enough) : wanted,
            wantedBytes: wanted, keyspaceBytes: usedBytes, snapshotBytes: snapshot)
    }

    /// Set from three quarters of the quota on.
    var quotaShortage: Shortage? {
        let quota: UInt64 = limits.quota
        guard quota > 0, usedBytes > quota / 4 * 3 else { return nil }
        func excess(_ level: UInt64) -> UInt64 { max(usedBytes - min(usedBytes, level), quota / 8) }
        let wanted: UInt64 = excess(quota / 4 * 3)
        return Shortage(
            missingBytes: hasAlarm(status.memberID) ? excess(quota - quota / 10) : wanted,
            wantedBytes: wanted, keyspaceBytes: usedBytes, snapshotBytes: 0)
    }

    /// Whether the voters with room are a quorum. Only its alarm tells that another has none, so
    /// one that is merely down for a while costs no history.
    var hasQuorumWithRoom: Bool {
        let voters: [UInt64] = status.members.filter { !$0.isLearner }.map(\.id)
        let roomy: Int = voters.count { $0 == status.memberID ? !isShort : !hasAlarm($0) }
        return roomy > voters.count / 2
    }

    /// Whether a node on this disk has reason to evict pods, or the store cannot wait for that.
    var isPastEviction: Bool {
        hasAlarm(status.memberID) || disk?.freeBytes ?? .max < evictionBytes ?? 0
    }

    private func hasAlarm(_ member: UInt64) -> Bool {
        status.raised.contains { $0.kind == .noSpace && $0.memberID == member }
    }
}
