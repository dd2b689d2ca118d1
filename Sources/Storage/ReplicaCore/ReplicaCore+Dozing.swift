import Basics
import Keyspace
import Raft

/// A cluster's only member sends no heartbeats and awaits none. While nothing is under way, it
/// sleeps through its ticks until a lease needs it, and makes up for them before the next input.
extension ReplicaCore {
    private static let dozeMillisecondsMax: UInt64 = 1_000

    /// Whether no tick would find anything to do, apart from leases and periodic checks.
    var mayDoze: Bool {
        settings.restsWhenIdle && isAlone && !clock.hasUpkeep && space.isAmple
            && keyspace.appliedIndex == clock.appliedAtTick && raft?.isIdleLeader == true
            && leases.isActive && !leases.lessor.hasRenewals && waiting.isEmpty && queued.isEmpty
            && cluster.alarms.isEmpty && !changes.hasLeaderWork && peers.leavers.isEmpty
            && handover.transfers.isEmpty && handover.stopDeadline == nil && !service.isOut
            && version.stored == settings.newestVersion
    }

    /// Decides at the end of a round how many ticks may pass before the next one.
    func planDoze() {
        clock.dozeTicks = 0
        guard mayDoze else { return }
        let interval: UInt64 = max(1, settings.heartbeatMilliseconds)
        var count: UInt64 = Self.dozeMillisecondsMax / interval
        if let alarm: MonotonicTime = leases.lessor.nextAlarm() {
            let left: UInt64 = alarm.milliseconds(since: clock.nextTick)
            count = min(count, (left + interval - 1) / interval)
        }
        clock.dozeTicks = UInt16(count)
    }

    /// Does the ticks that were slept through, but for the last, which is this round's own.
    func endDoze() throws(ReplicaFailure) {
        let interval: UInt64 = max(1, settings.heartbeatMilliseconds)
        let missed: UInt64 = min(
            UInt64(clock.dozeTicks), now.milliseconds(since: clock.nextTick) / interval)
        // Work that one of them starts goes on at its usual pace, so that no request waits for it.
        for _ in 0..<missed where mayDoze {
            raft?.tick(beats: false)
            // A renewal may be among this round's inputs.
            try doChores(endsLeases: false)
        }
    }
}
