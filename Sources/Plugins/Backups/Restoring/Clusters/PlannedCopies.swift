import Backup
import Basics
import Catalogue
import Destinations
import Host
import HostFiles

/// A `RestorePlan` with the open backups that it was offered. All calls block.
struct PlannedCopies {
    var plan: RestorePlan
    /// For each pod, the subjects of its claims. The lists of release 0.5 do not tell them.
    private let groups: [Set<String>]
    /// By the id of their items.
    private var backups: [String: any OpenBackup] = [:]

    init(_ plan: RestorePlan, groups: [Set<String>] = []) {
        (self.plan, self.groups) = (plan, groups)
    }

    /// Offer the newest first. Returns whether the plan takes data from the backup so far.
    @discardableResult
    mutating func offer(
        _ backup: any OpenBackup, damage: Damage?,
        where isInTime: (ClaimCopy) -> Bool = { _ in true }
    ) -> Bool {
        var item = CatalogueItem(
            id: String(backups.count), location: backup.shown,
            name: BackupName(time: backup.made, series: backup.line, revision: nil),
            contents: backup.contents.linking(groups))
        item.damage = damage
        backups[item.id] = backup
        plan.offer(item, where: isInTime)
        return plan.choices.contains { $0.source.id == item.id }
    }

    func backup(of choice: RestorePlan.Choice) throws -> any OpenBackup {
        guard let backup = backups[choice.source.id] else {
            throw HostError("\(choice.source.location) is not open")
        }
        return backup
    }

    /// Nil unless the copy is in a repository.
    func stored(_ choice: RestorePlan.Choice) -> RepositoryBackup? {
        (backups[choice.source.id] as? OpenRepositoryBackup)?.stored
    }

    /// Gives `take` the archive of each copy in a batch of the plan, as `OpenBackup.read` does.
    func read(
        _ batch: [RestorePlan.Choice],
        _ take: (RestorePlan.Choice, @escaping BackupFile.Source) throws -> Void
    ) throws {
        guard let first = batch.first else { return }
        try backup(of: first).read(Set(batch.map(\.place))) { place, archive in
            if let one = batch.first(where: { $0.place == place }) { try take(one, archive) }
        }
    }
}

extension RestorePlan.Choice {
    /// Where the data is from, with its instant, its size and its verdict.
    var origin: String {
        "\(source.location) of \(copy.instant.rfc3339) (\(copy.text))"
            + (copy.record.outcome.bytes.map { ", " + byteText($0) } ?? "")
    }

    /// The name of a claim within its namespace.
    var claim: String { String(subject.drop { $0 != "/" }.dropFirst()) }
}
