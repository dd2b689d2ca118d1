import BackupPlanner
package import Basics
import Catalogue
import Host
package import HostFiles
package import Logging
import Raft
package import Replica
import ReplicaCore
package import Store
package import Supervisor

/// Runs a `BackupPlanner` for each of a server's destinations.
///
/// Every joined server writes its own files, because each may be the one that survives. The
/// replicas of `martlet up` share a folder, so there only the leader does.
package final class BackupService: Sendable {
    let hostFiles: StoredHost
    var directory: DataDirectory { hostFiles.directory }
    let source: BackupSource
    let log: Logger
    let name: String
    /// As of the last look, while this server is on duty.
    let journal: Locked<BackupJournal> = Locked(BackupJournal())
    /// By destination, the second at which its newest complete backup was made.
    private let successes: Locked<[BackupPolicy.Kind: Int64]> = Locked([:])
    private let showsProgress: Locked<Bool> = Locked(false)
    private let latest: @Sendable () -> BackupSettings
    private let link: SupervisorLink?
    private let isJoined: Bool
    let snapshots: SnapshotSchedule.Options

    var settings: BackupSettings { latest() }

    var isOnDuty: Bool {
        isJoined ? source.replica.status.leaderID != 0 : source.replica.status.role == .leader
    }

    /// Nil if this server can never take backups.
    ///
    /// - Parameter latest: the cluster's settings; nil keeps those of the data directory.
    package init?(
        _ hostFiles: StoredHost, replicaName: String,
        snapshots: SnapshotSchedule.Options, replica: Replica, store: any Store, log: Logger,
        link: SupervisorLink?, latest: @escaping @Sendable () -> BackupSettings?
    ) throws {
        let (layout, settings) = (try hostFiles.layout, try hostFiles.backups)
        guard layout.holdsAllReplicas, !layout.isStoreOnly || settings.isGiven else { return nil }
        (self.hostFiles, self.snapshots, self.log, self.link) = (hostFiles, snapshots, log, link)
        self.latest = { latest() ?? settings }
        isJoined = hostFiles.isJoined
        name = isJoined ? replicaName : "local"
        source = BackupSource(
            maker: try BackupMaker(hostFiles), replica: replica, store: store,
            isStoreOnly: layout.isStoreOnly)
    }

    /// Works until it is cancelled. The files and the repository do not hold each other up.
    @Sendable package func run() async {
        async let _: Void = FileDuty(self).run()
        async let _: Void = RepositoryDuty(self).run()
        var told: String?
        repeat {
            guard isOnDuty else { continue }
            do {
                let seen = try await onThread { [directory] in
                    try BackupJournal.acceptRequest(directory)
                }
                journal.withLock { $0 = seen }
                await showProgress(isServing: seen.isServing)
                told = nil
            } catch {
                let message = "backups: \(error)"
                if message != exchange(&told, with: message) { log.warning("\(message)") }
            }
        } while await Pulse.polls.poll(everyMilliseconds: 1_000, until: { hasNews })
    }

    private var hasNews: Bool {
        isOnDuty
            && (showsProgress.withLock { $0 } || journal.withLock { $0 }.isOutdated(in: directory))
    }

    /// A failure is ignored, because it costs only the display.
    private func showProgress(isServing: Bool) async {
        showsProgress.withLock { $0 = isServing }
        var steps: [String] = source.maker.activity.withLock { $0.map { [$0] } ?? [] }
        if isServing, let other = try? await RepositoryTurn.activity(in: source.store) {
            steps.append(other)
        }
        let progress = BackupProgress(
            activity: steps.isEmpty ? "waiting for the server" : steps.joined(separator: "; "),
            beat: MonotonicTime.now().nanoseconds)
        try? await onThread { [directory] in
            if isServing {
                try progress.write(directory)
            } else {
                Files.remove(BackupProgress.path(directory))
            }
        }
    }

    func policy(_ kind: BackupPolicy.Kind, _ settings: BackupSettings) -> BackupPolicy {
        var policy = settings.policy(kind)
        policy.keep = settings.keep ?? snapshots.keep
        guard kind != .repository else { return policy }
        if source.isStoreOnly { policy.mode = .omitted }
        if settings.everySeconds == nil, snapshots.everySeconds > 0 {
            policy.everySeconds = snapshots.everySeconds
        }
        if !isJoined, !settings.isGiven { policy.everySeconds = 0 }
        return policy
    }

    func worker(_ kind: BackupPolicy.Kind, _ settings: BackupSettings) -> BackupWorker {
        BackupWorker(
            source: source, hostFiles: hostFiles, planner: BackupPlanner(policy(kind, settings)))
    }

    /// Waits for at most so long, and not beyond a new request. False once the task is cancelled.
    func rest(seconds: UInt64, served: Int64) async -> Bool {
        let end: MonotonicTime = Pulse.beat(ofMilliseconds: seconds * 1_000)
        // The journal is read at whole seconds, so a request is seen here half a second later.
        return await Pulse.polls.poll(everyMilliseconds: 500) {
            end <= .now() || journal.withLock { $0.accepted != served }
        }
    }

    /// Changes the journal. A failure is only logged.
    func note(_ change: @escaping @Sendable (inout BackupJournal) -> Void) async {
        journal.withLock { change(&$0) }
        do {
            _ = try await onThread { [directory] in try BackupJournal.update(directory, change) }
        } catch {
            log.warning("backups: \(error)")
        }
    }

    @Sendable func warn(_ message: String) {
        log.warning(message)
        link?.send(.waiting("with \(message)"))
    }

    /// Nil if the cluster has no such destination.
    func noteSuccess(_ seconds: Int64?, at kind: BackupPolicy.Kind) {
        successes.withLock { $0[kind] = seconds }
    }

    package func writeMetrics(to text: inout MetricsText) {
        let settings = settings
        let every = policy(.folder, settings).everySeconds
        guard every > 0 else { return }
        text.gauge("martlet_backup_interval_seconds", "Time between backups.", every)
        let times = successes.withLock { $0 }
        var targets = [("local", times[.folder])]
        if settings.remote != nil { targets.append(("remote", times[.remote])) }
        if let time = times[.repository] { targets.append(("repository", time)) }
        for (target, time) in targets {
            text.sample(
                "martlet_backup_last_success_timestamp_seconds", .gauge,
                "When the newest complete scheduled backup was made; 0 without one.",
                labels: "target=\"\(target)\"", value: "\(time ?? 0)")
        }
    }
}
