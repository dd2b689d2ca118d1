import Basics
import Host
import Keyspace
import ReplicaCore
import Watchdog

/// Turns clients away while the core itself hangs, as it does in a write to the keyspace on a
/// frozen disk. The core cannot even time their requests out then.
final class CoreWatchdog: Sendable {
    /// The core ends a round about once a second, even when it dozes.
    private static let intervalMilliseconds: UInt64 = 2_500

    private let stops: Mailbox<Void> = Mailbox(limit: 1)
    private let thread: OSThread

    init(_ settings: ReplicaSettings, _ shared: ReplicaShared) {
        thread = OSThread.start("watchdog") { [stops] in Self.run(settings, shared, stops) }
    }

    func stop() {
        stops.sendAlways(())
        thread.join()
    }

    private static func run(
        _ settings: ReplicaSettings, _ shared: ReplicaShared, _ stops: Mailbox<Void>
    ) {
        let limit: UInt64 = settings.stallMillisecondsMax
        var watch = ProgressWatch(
            stalledMilliseconds: limit, intervalMilliseconds: intervalMilliseconds)
        var stopped: [Void] = []
        while true {
            stops.take(into: &stopped, until: .now().advanced(milliseconds: intervalMilliseconds))
            guard stopped.isEmpty else { return }
            watch.observe(shared.rounds, hasWork: !shared.isStopping)
            guard watch.isStalled else { continue }
            let isNews: Bool = !shared.isCoreStalled
            if isNews { begin(shared) }
            if shared.refusesRequests { shared.refuseWaiting(.outOfService) }
            // This comes last, because the log file may be on the disk that hangs.
            if isNews { settings.notice("stalled: the replica has done no work for \(limit) ms") }
        }
    }

    /// The core ends the stall, so that it shows nothing before a quorum has confirmed its copy.
    private static func begin(_ shared: ReplicaShared) {
        let hasPeers: Bool = shared.status.withLock { $0.members.count - $0.learners.count > 1 }
        (shared.isCoreStalled, shared.refusesRequests) = (true, hasPeers)
        if hasPeers { shared.keyspace.withLock { $0 }?.suspendWatches() }
        shared.inbox.sendAlways(
            .stallEnded(wasOutOfService: hasPeers) {
                (shared.refusesRequests, shared.isCoreStalled) = (false, false)
            })
    }
}
