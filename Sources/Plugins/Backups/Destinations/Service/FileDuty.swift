import BackupPlanner
import Basics
import Catalogue
import Host
import HostFiles
import Logging

/// Serves the folder and then the remote, so that no file is dropped while it is being sent.
final class FileDuty {
    private let service: BackupService
    /// They change only between two rounds.
    private var settings: BackupSettings
    private var folder: BackupWorker
    private var remote: BackupWorker
    private let remoteNames: Locked<[BackupName]> = Locked([])
    private var published: [BackupListing.Entry]?
    /// By step of `BackupFailures`, the failure that was last logged.
    private var told: [String: String] = [:]
    private var served: Int64 = 0

    init(_ service: BackupService) {
        (self.service, settings) = (service, service.settings)
        (folder, remote) = (service.worker(.folder, settings), service.worker(.remote, settings))
    }

    func run() async {
        var every: UInt64
        repeat {
            adopt(service.settings)
            every = folder.planner.policy.everySeconds
            guard service.isOnDuty else { continue }
            let journal = service.journal.withLock { $0 }
            let isRequested = ![served, journal.filesAnswer.request].contains(journal.accepted)
            served = journal.accepted
            if every > 0 || isRequested { await round(isRequested: isRequested) }
        } while await service.rest(
            seconds: every == 0 ? 5 : min(5, max(1, every / 10)), served: served)
    }

    private func adopt(_ new: BackupSettings) {
        guard new != settings else { return }
        // A new remote or recipient gets the newest backup.
        if (new.remoteText, new.recipients) != (settings.remoteText, settings.recipients) {
            remoteNames.withLock { $0 = [] }
            remote = service.worker(.remote, new)
        }
        settings = new
        folder.planner.adopt(service.policy(.folder, new))
        remote.planner.adopt(service.policy(.remote, new))
    }

    private func round(isRequested: Bool) async {
        let directory = service.directory
        var answer = BackupJournal.Answer(request: served)
        if isRequested {
            folder.planner.request()
            remote.planner.request()
        }
        let files = FolderDestination(
            source: service.source, directory: directory, path: settings.folder(in: directory),
            mode: folder.planner.policy.mode, log: service.log, warn: service.warn)
        let copies = settings.remote.map {
            RemoteDestination(
                folder: files, remote: $0, recipients: settings.recipients, names: remoteNames)
        }
        await serve("backups", &folder, at: files, &answer)
        let activity: Locked<String?> = service.source.maker.activity
        if isRequested, copies != nil { activity.withLock { $0 = BackupProgress.uploading } }
        await serve("remote backups", &remote, at: copies, &answer)
        if isRequested { activity.withLock { $0 = nil } }
        do { try await publish() } catch { tell("\(error)", of: "the list of backups") }
        if isRequested, !Task.isCancelled {
            await service.note { [answer] in $0.filesAnswer = answer }
        }
    }

    private func serve(
        _ step: String, _ worker: inout BackupWorker, at destination: (any BackupDestination)?,
        _ answer: inout BackupJournal.Answer
    ) async {
        let (failures, policy) = (BackupFailures(service.directory), worker.planner.policy)
        var failure: String?
        if let destination {
            do {
                try await failures.watch(step, seconds: max(policy.everySeconds, 30)) {
                    try await worker.work(at: destination)
                }
            } catch {
                failure = HostError(wrapping: error).message
            }
            if answer.failures.isEmpty { worker.report(to: &answer, failure: failure) }
        }
        guard !Task.isCancelled else { return }
        let message = failure ?? worker.failure
        try? await BackupWatchdog.run { try failures.note(message, of: step) }
        tell(message, of: step)
        service.noteSuccess(
            worker.catalogue.items.last(where: worker.catalogue.isComplete)?.time, at: policy.kind)
    }

    private func tell(_ failure: String?, of step: String) {
        if let failure, failure != told[step], !Task.isCancelled {
            service.warn("\(step): \(failure)")
        }
        told[step] = failure
    }

    /// The keys of a store without Kubernetes all belong to its user.
    private func publish() async throws {
        guard !service.source.isStoreOnly else { return }
        let local = try await BackupWatchdog.run { [service] in
            try BackupListing.local(service.hostFiles, snapshotFolder: service.snapshots.folder)
        }
        let entries =
            local + BackupListing.entries(ofRemote: remote.catalogue, server: service.name)
        guard entries != published else { return }
        try await BackupListing.publish(entries, of: service.name, in: service.source.store)
        published = entries
    }
}
