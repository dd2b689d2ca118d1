import Basics
import Disks
import Keyspace
import Raft

/// The space alarm: raised through the log by the member that runs out of space, and cleared by it
/// once there is space again. When the members with space are no quorum, all refuse what needs
/// room. Reads, deletes, compaction and the end of leases go on.
extension ReplicaCore {
    private static let ampleBytes: UInt64 = 2 << 30

    func watchSpace() {
        // Whoever fills the last of a disk is quick.
        guard ticks % 4 == 0 || space.isLow || space.measuresGrowth, memberID != 0, isStateKnown,
            let disk = environment.diskSpace()
        else { return }
        let deletionBytes: UInt64 = keyspace.deletionReserve()
        let limits = SpaceLimits(
            totalBytes: disk.totalBytes, quota: settings.quotaBytes,
            fileBytesMax: UInt64(keyspace.fileBytesMax), deletionBytes: deletionBytes,
            members: cluster.members.count)
        let isRaised = cluster.alarms.contains(
            ClusterAlarm(memberID: memberID, kind: .noSpace))
        space.isLow = disk.freeBytes < limits.enough
        space.isAmple = disk.freeBytes > limits.enough + Self.ampleBytes
        space.bufferBytesMax = (disk.freeBytes - min(disk.freeBytes, limits.enough)) / 16
        let quotaShare: UInt64 = limits.quota > 0 ? limits.quota / 4 : .max
        space.spareBytes = Int64(clamping: min(disk.freeBytes / 32, quotaShare))
        if !isRaised { postponeSteppingAside() }
        let usage = keyspace.fileUsage()
        watchDeletionRoom(disk, usage, reserve: deletionBytes)
        guard isRaised || space.isLow || space.isAside || limits.quota > 0 else { return }
        let used = UInt64(max(0, usage.bytesInUse))
        let reusable = UInt64(max(0, usage.bytes - usage.bytesInUse))
        let isDiskShort = limits.isShort(disk, reusable: reusable)
        let isMapShort = isMapShort(usage.bytes, isRaised: isRaised)
        let isShort = isDiskShort || limits.isOverQuota(used) || isMapShort
        // Not for the quota: what gets the replica below it are the deletions in the log.
        considerSteppingAside(
            isCritical: limits.isCritical(disk, reusable: reusable) || isMapShort,
            hasRoom: limits.isEnough(disk, reusable: reusable) && !isMapShort,
            canCatchUp: disk.freeBytes > limits.lastBytes && !isMapShort)
        if isDiskShort { shrinkLog(limits, disk, used: used) }
        // What is left after catching up decides whether the alarm ends.
        let isEnough =
            limits.isEnough(disk, reusable: reusable) && limits.isWithinQuota(used)
            && space.behindUntil <= now
        if isShort != isRaised, isShort || isEnough {
            let why =
                isDiskShort
                ? "\(disk.freeBytes >> 20) MiB left on the file system of \(settings.directory)"
                    + (limits.reserve > 2 * limits.bareMin + 1
                        ? ", where deleting all keys may take"
                            + " \(deletionBytes >> 20) MiB for each member"
                        : "")
                : whyFull(limits, used: used)
            changeAlarm(isShort, why)
        } else if isRaised, !limits.isEnough(disk, reusable: reusable) {
            shrinkLog(limits, disk, used: used)
        }
    }

    /// Whether the keyspace file is about to come to the end of its addresses. While somebody reads
    /// an old state it grows with each change, however little it holds.
    private func isMapShort(_ fileBytes: Int64, isRaised: Bool) -> Bool {
        let bytesMax = keyspace.fileBytesMax
        // What is accepted already comes behind the alarm, and must fit as well.
        let accepted = min(2 * settings.uncommittedBytesMax, Int(bytesMax) / 8)
        let bareMin = max(
            Int64(SpaceLimits(totalBytes: UInt64(bytesMax)).bareMin), Int64(accepted))
        let enough = isRaised ? bareMin + bareMin / 4 : bareMin
        let left = Int64(bytesMax) - fileBytes
        // The free list is read only where it matters.
        return left < enough && left + keyspace.reusableBytes() < enough
    }

    private func whyFull(_ limits: SpaceLimits, used: UInt64) -> String {
        guard limits.isOverQuota(used) else {
            return "somebody reads an old state, and the keyspace file has grown to nearly all of"
                + " the \(keyspace.fileBytesMax) bytes that there are addresses for"
        }
        let limit =
            limits.quota == settings.quotaBytes ? "its quota is" : "there are addresses for"
        return "the keyspace holds \(used) bytes, \(limit) \(limits.quota)"
    }

    private func changeAlarm(_ isRaised: Bool, _ why: String) {
        let isAsked = space.isAsked
        guard raft?.leader != 0, !space.isAside, !isAsked.withLock({ $0 }) else { return }
        isAsked.withLock { $0 = true }
        settings.notice(
            isRaised
                ? "\(why): raising the alarm NOSPACE"
                : "there is space again: clearing the alarm NOSPACE")
        let change = AlarmChange(isRaised: isRaised, memberID: memberID, kind: .noSpace)
        queued.writes.append(
            PendingWrite(
                payload: Command.alarm(change).encode(),
                deadline: now.advanced(milliseconds: settings.requestMilliseconds)
            ) { _ in isAsked.withLock { $0 = false } })
        submitWrites()
    }

    /// Gives back what the log holds in reserve, and lets the rest go. If that takes a snapshot,
    /// there has to be room for one. At most every few seconds.
    private func shrinkLog(_ limits: SpaceLimits, _ disk: DiskSpace, used: UInt64) {
        guard ticks >= space.shrinkAtTick, !snapshots.isSaving else { return }
        space.shrinkAtTick = ticks + 100
        // Also for a short log: the segments that the last snapshot released have become spares.
        environment.log(.shrink)
        guard snapshots.logBytes > 1 << 20 else { return }
        if !needsOwnSnapshots || limits.fitsSnapshot(disk, of: used) { letLogGo() }
    }

    /// Whether `refusal` can refuse anything.
    var isScreening: Bool { !cluster.alarms.isEmpty || space.measuresGrowth }

    /// Why a command must be refused while an alarm is on, or room is short.
    func refusal(of payload: Bytes) -> StoreError? {
        guard isScreening, let command = try? Command(decoding: payload) else { return nil }
        if cluster.isCorrupt, command.isOfClients { return .corrupt }
        if refusesGrowth, command.needsRoom, !settings.isEssential(command) { return .noSpace }
        // A command that has to wait is screened again.
        let isHeld: Bool = raft?.role == .leader && isCongested
        if isHeld || admitsGrowth(of: command) { return nil }
        return command.keepsValues ? .noSpace : .deletionTooLarge
    }
}
