import BackupPlanner
import Basics
import Catalogue
import Host
import HostFiles
import Logging
import Store

/// Takes the turn at the cluster's repository whenever this server's planner has work there.
final class RepositoryDuty {
    private let service: BackupService
    private var settings: BackupSettings?
    private var worker: BackupWorker
    private let manifests: Locked<[String: RepositoryManifest]> = Locked([:])
    private var served: Int64 = 0
    /// The uptime until which a repository that could not even be listed is left alone.
    private var pauseEnd: UInt64 = 0

    private var store: any Store { service.source.store }
    private var workFolder: String { service.directory.path + "/repository-work" }

    init(_ service: BackupService) {
        (self.service, worker) = (service, service.worker(.repository, service.settings))
    }

    func run() async {
        var told: String?
        repeat {
            do {
                if service.isOnDuty { try await step() }
                told = nil
            } catch {
                let message = HostError(wrapping: error).message
                if message != exchange(&told, with: message) {
                    service.log.info("repository: \(message)")
                }
            }
        } while await service.rest(seconds: settings?.repository == nil ? 5 : 2, served: served)
    }

    /// Throws only if the store fails.
    private func step() async throws {
        if !service.source.isStoreOnly { try await adopt(service.settings) }
        let journal = service.journal.withLock { $0 }
        let isRequested = ![served, journal.repositoryAnswer.request].contains(journal.accepted)
        var answer = BackupJournal.Answer(request: journal.accepted)
        if let restic = settings?.restic(workFolder: workFolder) {
            let seen = try await published(restic)
            service.noteSuccess(
                seen.record.entries.last(where: \.isComplete)?.rank.time.seconds ?? 0,
                at: .repository)
            if !isRequested, journal.pending.isEmpty {
                served = journal.accepted
                guard pauseEnd <= BackupWorker.uptime else { return }
                if seen.record.isCatalogued, try await worker.due(at: seen).isEmpty { return }
            }
            guard let turn = try await RepositoryTurn(of: service.name, in: store) else { return }
            if isRequested { worker.planner.request() }
            let failure = try await take(turn, restic, pending: journal.pending)
            worker.report(to: &answer, failure: failure)
        } else {
            service.noteSuccess(nil, at: .repository)
        }
        served = journal.accepted
        if isRequested, !Task.isCancelled {
            await service.note { [answer] in $0.repositoryAnswer = answer }
        }
    }

    private func adopt(_ new: BackupSettings) async throws {
        guard new != settings else { return }
        if new.repository == nil { try await RepositoryRecord.remove(from: store) }
        if new.repository != settings?.repository { worker = service.worker(.repository, new) }
        if settings != nil { worker.planner.adopt(service.policy(.repository, new)) }
        (settings, pauseEnd) = (new, 0)
    }

    private func published(_ restic: Restic) async throws -> PublishedRepository {
        PublishedRepository(
            source: service.source, server: service.name,
            record: try await RepositoryRecord.read(restic.location, in: store))
    }

    /// Returns why the repository could not be looked at.
    private func take(_ turn: RepositoryTurn, _ restic: Restic, pending: [BackupJournal.Pending])
        async throws -> String?
    {
        let activity = Locked("starting")
        let service = service
        async let _: Void = Self.keep(turn, for: restic, showing: activity, in: service)
        var before = try await published(restic)
        if !pending.isEmpty {
            before.record.take(pending)
            try await turn.publish(before.record)
            await service.note { $0.pending.removeAll(where: pending.contains) }
        }
        let writer = RepositoryWriter(restic: restic, directory: service.directory) { text in
            activity.withLock { $0 = text }
        }
        let destination = RepositoryDestination(
            source: service.source, writer: writer, turn: turn, mode: worker.planner.policy.mode,
            scratch: workFolder + "/scratch", log: service.log, published: Locked(before),
            manifests: manifests)
        let failure = await work(at: destination)
        if !Task.isCancelled, service.settings.repository == restic.location {
            try await turn.publish(
                concluding(destination.record, after: before.record, failure: failure))
        }
        await turn.end()
        return failure
    }

    /// Interrupts restic when the turn is lost, the repository is changed or the task is cancelled.
    private static func keep(
        _ turn: RepositoryTurn, for restic: Restic, showing activity: Locked<String>,
        in service: BackupService
    ) async {
        await turn.keep {
            service.settings.repository == restic.location ? activity.withLock { $0 } : nil
        }
        restic.cancel()
    }

    private func work(at destination: RepositoryDestination) async -> String? {
        var failure: String?
        do {
            try await BackupWatchdog.run(destination.programs) {
                Files.remove(destination.scratch)
                try Files.makeDirectories(destination.scratch)
                try destination.writer.prepare(lastWriter: destination.record.newest?.server)
            }
            try await worker.work(at: destination)
        } catch {
            failure = HostError(wrapping: error).message
            worker.planner.note(.save, failure: failure, uptime: BackupWorker.uptime)
            pauseEnd = worker.planner.failures[.save]?.retry ?? 0
        }
        try? await BackupWatchdog.run { Files.remove(destination.scratch) }
        return failure
    }

    private func concluding(
        _ record: RepositoryRecord, after before: RepositoryRecord, failure: String?
    ) -> RepositoryRecord {
        var record = record
        // No copy is known to be good until the repository can be listed again.
        for row in record.entries.indices where failure != nil {
            record.entries[row].lastGoodCopies = []
        }
        record.failures[service.name] = failure ?? record.failures[service.name]
        if let failure = record.failures[service.name], failure != before.failures[service.name] {
            service.log.warning("backups: \(failure)")
        }
        // A reader, or the lock of a lost server, is in the way only for a while.
        let isExcused = worker.wasOnlyLockedOut && record.wasChecked(withinDays: 2, now: .now())
        record.upkeepFailure =
            isExcused ? nil : worker.failure(of: [.repair, .drop, .verify, .prune])
        if let failure = record.upkeepFailure, failure != before.upkeepFailure {
            service.log.warning("old backups stay: \(failure)")
        }
        return record
    }
}
