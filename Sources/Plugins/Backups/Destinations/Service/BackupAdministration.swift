import BackupFiles
import BackupPlanner
import Basics
package import Catalogue
import Host
package import HostFiles
package import Store
import Supervisor
import VolumeCopies

/// What the commands on a server's host ask of its backups.
package struct BackupAdministration: Sendable {
    package typealias Health = (isHealthy: Bool, lines: [String])

    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }

    package init(_ hostFiles: StoredHost) { self.hostFiles = hostFiles }

    /// Has the running server take a backup for each destination, and waits for the end. Blocks.
    ///
    /// - Parameter show: is told often what the server is doing.
    package func takeNow(show: (String) -> Void) throws -> (
        written: [String], failures: [String], problems: [String], notes: [String]
    ) {
        var deadline = BackupProgress.Deadline(now: .now())
        _ = try BackupMaker(hostFiles)
        func isRunning() -> Bool { RunningSupervisor(lockPath: directory.lockPath) != nil }
        guard isRunning() else {
            throw HostError("the cluster is not running", remedy: .saveWithoutServer)
        }
        // The clock keeps a number from returning after the journal was deleted.
        let number = try BackupJournal.update(directory) {
            $0.requested = max($0.requested.saturatingAdd(1), WallTime.now().seconds)
        }.requested
        do {
            try waitUntil("no server has taken the request", seconds: 60) {
                try BackupJournal.read(directory).accepted >= number
            }
        } catch {
            throw HostError(
                "\(error): it has no quorum, or takes no backups", remedy: .saveWithoutServer)
        }
        while isRunning() {
            let journal = try BackupJournal.read(directory)
            let answers = [journal.filesAnswer, journal.repositoryAnswer]
            if answers.allSatisfy({ $0.request >= number }) {
                return (
                    answers.flatMap(\.written), answers.flatMap(\.failures),
                    answers.flatMap(\.problems), Set(answers.flatMap { $0.notes ?? [] }).sorted()
                )
            }
            let progress: BackupProgress? = BackupProgress.read(directory)
            if let progress { show(progress.activity) }
            if let reason: String = deadline.check(progress, now: .now()) {
                throw HostError(reason, remedy: .awaitBackup)
            }
            try blockOn { try await Task.sleep(for: .milliseconds(200)) }
        }
        throw HostError("the server has stopped before the backup was finished")
    }

    /// Records the verification of a file, if it is one of this host's backups. Blocks.
    package func noteVerified(_ path: String, failure: String?) throws {
        let (settings, real) = (try hostFiles.backups, Files.resolved(path) ?? path)
        func reading(_ id: String, _ failure: String?) -> Reading {
            var reading = Reading(.backup(id), time: WallTime.now().seconds)
            reading.damaged[id] = failure.map { Damage($0) }
            return reading
        }
        if let entry = try BackupListing.local(hostFiles).first(where: {
            $0.kind != "snapshot" && Files.resolved($0.location) == real
        }) {
            let id = BackupIndex.id(of: entry.location, folder: settings.folder(in: directory))
            try BackupJournal.update(directory) { $0.folder.record(reading(id, failure)) }
        } else if real.hasSuffix(BackupRemote.suffix),
            let name = real.pathParts.last.flatMap({ BackupName(String($0)) }),
            let sum = try BackupIndex(directory).sum(uploadedAs: name)
        {
            // A wrong key is no damage.
            let found = try Files.sha256(real) == sum ? nil : "it differs from what was sent"
            try BackupJournal.update(directory) { $0.remote.record(reading(name.text, found)) }
        }
    }

    /// Leaves the verification of a repository for the server, if that is the cluster's. Blocks.
    package func note(_ reading: Reading, of location: String) {
        guard let own = try? hostFiles.backups.repository,
            Restic.isSame(own, location)
        else { return }
        do {
            try BackupJournal.update(directory) {
                $0.pending = $0.pending.suffix(20) + [.init(location: own, reading: reading)]
            }
        } catch {
            TransferEvent.notice(.warning("the result is not recorded: \(error)")).report()
        }
    }

    /// How this host's backup files and their remote copies fare; nil without any backup or
    /// claim to report.
    ///
    /// - Parameter store: tells which claims there are now.
    package func fileHealth(in store: (any Store)?) async throws -> Health? {
        let (settings, journal, catalogue) = try await onThread {
            (
                try hostFiles.backups, try BackupJournal.read(directory),
                try BackupListing.catalogue(of: try BackupListing.local(hostFiles), in: hostFiles)
            )
        }
        let inventory: ClaimInventory? =
            if let store { try? await ClaimInventory.current(in: store) } else { nil }
        let claims: Set<String>? = inventory?.owed
        var health = BackupHealth(settings.policy(.folder), catalogue, claims: claims)
        for (id, damage) in journal.remote.damaged.sorted(by: { $0.key < $1.key }) {
            guard let file = settings.remote?.appending(id + BackupRemote.suffix) else { continue }
            health.problems.append(
                "\(file) failed its verification (\(damage.reason)); delete it, and run `martlet"
                    + " backup now`"
            )
        }
        if settings.repository == nil, let inventory {
            var reasons: [String: String] = inventory.uncopied
            if !settings.hasVolumes || catalogue.items.isEmpty {
                let held = catalogue.items.flatMap(catalogue.copies).filter { $0.verdict == .good }
                let unheld: Set<String> = inventory.owed.subtracting(held.map(\.subject))
                let reason: String = settings.reasonForNoCopy
                for subject in unheld { reasons[subject] = reason }
                if unheld.isEmpty, !inventory.owed.isEmpty { health.notes.append(reason) }
            }
            health.notes += BackupHealth.notes(onUncopied: reasons)
        }
        guard !catalogue.items.isEmpty || !health.notes.isEmpty else { return nil }
        let summary = health.newest.flatMap { newest in
            newest.contents.map { ["of \(newest.made.rfc3339), claims: \($0.summary.text)"] }
        }
        return (health.isHealthy, (summary ?? []) + health.problems + health.notes)
    }

    /// How the backups to the repository fare; nil if the settings name none.
    package func repositoryHealth(_ settings: BackupSettings, in store: any Store) async throws
        -> Health?
    {
        guard let location = settings.repository else { return nil }
        // In the order in which the server gives them up, so that nothing is missed in between.
        let pending = try await onThread { try BackupJournal.read(directory).pending }
        let activity = try await RepositoryTurn.activity(in: store)
        var record = try await RepositoryRecord.read(location, in: store)
        record.take(pending)
        let inventory: ClaimInventory = try await .current(in: store)
        var health = record.health(
            settings.policy(.repository), claims: inventory.owed,
            now: .now())
        health.lines += BackupHealth.notes(onUncopied: inventory.uncopied)
        if let activity { health.lines.append(activity) }
        return health
    }
}

extension BackupSettings {
    /// Why a local claim has no good copy, as far as the settings tell.
    var reasonForNoCopy: String {
        hasVolumes || repository != nil
            ? "there is no good copy yet, and `martlet backup now` takes one or says why not"
            : "scheduled backups hold no volumes until you set a backup-repository"
    }
}
