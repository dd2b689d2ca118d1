import Backup
import Basics
import Disks
import Host
import Keyspace
package import Logging
import Raft
package import Replica
import ReplicaCore
package import Supervisor

/// Takes snapshots by the clock, keeps the newest of them, and archives the log beside them.
///
/// Every server has one; only the leader's writes anything, so that one folder gets one set of
/// files. A new leader goes on where the folder ends: so each replica's log keeps what the archive
/// has not got.
package final class SnapshotSchedule: Sendable {
    package struct Options: Sendable, Hashable {
        package var folder: String
        /// 0: none by the clock.
        package var everySeconds: UInt64 = 0
        package var keep = 10
        package var archives = false
        var archiveSeconds: UInt64 = 5
        /// Whether the folder may hold the files of a cluster from which this one was restored.
        package var mayHavePredecessor: Bool = false

        var isIdle: Bool { everySeconds == 0 && !archives }

        package init(
            folder: String, everySeconds: UInt64 = 0, keep: Int = 10, archives: Bool = false,
            archiveSeconds: UInt64 = 5
        ) {
            self.folder = folder
            self.everySeconds = everySeconds
            self.keep = keep
            self.archives = archives
            self.archiveSeconds = archiveSeconds
        }
    }

    private let options: Options
    private let replica: Replica
    private let logPath: String
    private let log: Logger
    private let link: SupervisorLink?
    private let hold = Locked(LogHold())
    /// What the newest gap in the archive that was told of comes behind.
    private let toldGap = Locked<UInt64?>(nil)
    /// The last try, if it failed.
    private let failure = Locked<(time: MonotonicTime, error: BackupError)?>(nil)
    /// A snapshot that the disk has no room for is as much work as one that it has.
    private static let pauseMilliseconds: UInt64 = 30_000

    package init(
        _ options: Options, _ replica: Replica, logPath: String, log: Logger,
        link: SupervisorLink?
    ) {
        self.options = options
        self.replica = replica
        self.logPath = logPath
        self.log = log
        self.link = link
    }

    /// Works until it is cancelled, and then archives what is left.
    package func run() async {
        guard !options.isIdle else { return }
        var told = ""
        repeat {
            do throws(BackupError) {
                try await offLoop { () throws(BackupError) in try self.round() }
                told = ""
            } catch {
                if told != error.message {
                    log.warning("scheduled snapshots will be retried: \(error.message)")
                    link?.send(.waiting("with its snapshots: \(error.message)"))
                }
                told = error.message
            }
            try? await Task.sleep(
                for: .seconds(options.archives ? options.archiveSeconds : 1))
        } while !Task.isCancelled
        try? await offLoop { () throws(BackupError) in try self.round() }
    }

    /// On a thread of its own: files take time.
    private func offLoop(
        _ body: @escaping @Sendable () throws(BackupError) -> Void
    ) async throws(BackupError) {
        let result: Result<Void, BackupError> = await withCheckedContinuation { continuation in
            startThread("snapshots") {
                do throws(BackupError) {
                    continuation.resume(returning: .success(try body()))
                } catch {
                    continuation.resume(returning: .failure(error))
                }
            }
        }
        try result.get()
    }

    private func round() throws(BackupError) {
        guard let keyspace = replica.keyspace else { return }
        hold.withLock { $0.note(applied: keyspace.appliedIndex, now: .now()) }
        defer { releaseLog() }
        guard replica.status.role == .leader else { return }
        let folder = SnapshotFolder(options.folder)
        try folder.make()
        try folder.removeHalfWritten()
        if options.mayHavePredecessor,
            let aside = try folder.setAsidePredecessor(of: replica.clusterID)
        {
            log.info("moved the snapshots from before the restore to \(aside)")
        }
        let newest = try folder.headers(clusterID: replica.clusterID).last
        var failed: BackupError?
        if isDue(newest, applied: keyspace.appliedIndex) {
            do throws(BackupError) { try take(keyspace, folder) } catch { failed = error }
        }
        // What the log has may fit where a snapshot does not.
        if options.archives { try archive(keyspace, folder) }
        if let failed { throw failed }
    }

    private func archive(_ keyspace: Keyspace, _ folder: SnapshotFolder) throws(BackupError) {
        let snapshots = try folder.headers(clusterID: replica.clusterID)
        guard let oldest = snapshots.first, let newest = snapshots.last else { return }
        let archiver = LogArchiver(
            log: logPath, folder: options.folder, clusterID: replica.clusterID,
            room: try room(for: .archive))
        let outcome = try archiver.catchUp(
            applied: keyspace.appliedIndex,
            snapshots: min(oldest.index, hold.withLock { $0.begin })...newest.index)
        if case .gap(let after, let before) = outcome {
            // At once: when there is room for the snapshot, nothing may tell any more.
            let isNew = toldGap.withLock { told in
                defer { told = after }
                return told != after
            }
            if isNew {
                log.info(
                    "entries \(after + 1) to \(before - 1) left the log before they were archived:"
                        + " a snapshot bridges them")
            }
            try take(keyspace, folder)
        }
    }

    private func room(for work: DiskWork) throws(BackupError) -> DiskClaim {
        let host: String = HostDisks.directory(ofReplica: Files.folder(of: logPath))
        do { return try DiskClaim(work, in: options.folder, host: host) } catch {
            throw BackupError(error.description)
        }
    }

    private func releaseLog() {
        guard options.archives else { return }
        // Of a folder that cannot be read nothing is known: then only the time counts.
        let archived = (try? ArchiveFile.end(in: options.folder)) ?? 0
        replica.archived(through: hold.withLock { $0.releasable(archived: archived) })
    }

    private func isDue(_ newest: SnapshotHeader?, applied: UInt64) -> Bool {
        guard let newest else { return true }
        // One more of the same state would take the place of an older one.
        guard options.everySeconds > 0, applied > newest.index else { return false }
        let (now, last) = (WallTime.nowMilliseconds(), newest.createdMilliseconds)
        // A clock that was set back does not hold snapshots up until it gets there again.
        return now < last || now >= last + options.everySeconds * 1000
    }

    private func take(
        _ keyspace: Keyspace, _ folder: SnapshotFolder
    ) throws(BackupError) {
        if let last = failure.withLock({ $0 }),
            MonotonicTime.now().milliseconds(since: last.time) < Self.pauseMilliseconds
        {
            throw last.error
        }
        do throws(BackupError) {
            // Whoever wants fewer from now on makes room by it.
            try folder.retain(options.keep)
            let header = try folder.save(
                keyspace, clusterID: replica.clusterID, room: try room(for: .backup))
            log.info("snapshot of revision \(header.revision) taken")
            try folder.retain(options.keep)
            failure.withLock { $0 = nil }
        } catch {
            failure.withLock { $0 = (.now(), error) }
            throw error
        }
    }
}
