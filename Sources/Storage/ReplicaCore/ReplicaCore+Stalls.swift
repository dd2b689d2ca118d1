import Raft
import Watchdog

/// A replica whose disk hangs still answers heartbeats. It notices the stall from its own syncs,
/// and its leader from the durable index.
extension ReplicaCore {
    /// A cluster's only voter goes on serving reads, because its clients have nowhere else to go.
    var isOutForStall: Bool { stalls.own.isStalled && raft?.isOnlyVoter == false }

    /// Called on each tick.
    func watchStalls() {
        watchOwnLog()
        for member in stalls.observe(owing: raft?.followersOwingEntries ?? []) {
            settings.notice(
                "\(name(of: member)) is stalled: it answers, but has stored no entry for"
                    + " \(settings.stallMillisecondsMax) ms")
        }
    }

    private func watchOwnLog() {
        let wasStalled: Bool = stalls.own.isStalled
        // A peer's snapshot waits for its mark in the log.
        let hasWork: Bool = raft?.hasUnsyncedWrites == true || snapshots.installing != nil
        stalls.own.observe(stalls.syncs, hasWork: hasWork)
        guard stalls.own.isStalled != wasStalled else { return }
        // The notice comes last, because the log file may be on the disk that hangs.
        if isOutForStall { leaveService(isStalled: true) }
        publishStatus()
        settings.notice(
            wasStalled
                ? "the disk completes writes again"
                : "stalled: the disk of \(settings.directory) has completed no write for"
                    + " \(settings.stallMillisecondsMax) ms")
    }
}
