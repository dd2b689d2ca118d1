import Keyspace

/// A replica defragments its file when most of it is free. Members take turns, by their ids, so
/// that only one disk at a time is busy with it. Two at once would be slower, and no less safe.
extension ReplicaCore {
    /// Called on each tick.
    func watchFreePages() {
        let interval: UInt64 =
            settings.defragmentCheckMilliseconds / max(1, settings.heartbeatMilliseconds)
        guard settings.defragmentBytesMin > 0, !freePages.isRunning, ticks % max(1, interval) == 0
        else { return }
        guard freePages.checks < 0 || isMostlyFree else { return freePages.checks = 0 }
        freePages.checks += 1
        guard freePages.isDue, isTurnToDefragment else { return }
        freePages.beginRun()
        environment.defragment(keyspace)
    }

    private var isMostlyFree: Bool {
        guard isStateKnown, snapshots.installing == nil else { return false }
        let usage = keyspace.fileUsage()
        let free: Int64 = usage.bytes - usage.bytesInUse
        return free > usage.bytesInUse && free >= settings.defragmentBytesMin
    }

    private var isTurnToDefragment: Bool {
        !announcements.heard.contains { peer, said in
            let isAhead: Bool = peer < memberID && said.contains(.wantsToDefragment)
            return (isAhead || said.contains(.isDefragmenting)) && environment.isUp(peer)
        }
    }
}
