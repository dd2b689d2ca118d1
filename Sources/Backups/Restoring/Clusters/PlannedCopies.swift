import Backup
import Basics
import Catalogue
import Destinations

/// Finds the copy that each claim gets. Every restore goes through it: that of a claim, a
/// namespace, a copy and a whole cluster. All calls block.
struct CopySearch {
    struct Found {
        let subject: String
        let copy: ClaimCopy
        let place: VolumePlace
        let backup: any OpenBackup
    }

    /// By subject, the places at which backups may have its data. Without any, the claim's name
    /// decides, whichever volume it had.
    private let wanted: [String: [VolumePlace]]
    private let acceptsEmpty: Bool
    /// For each pod, the subjects of its claims. The lists of release 0.5 do not tell them.
    var groups: [Set<String>] = []
    /// The subjects whose name also decides in a backup that has none of their places.
    var followed: Set<String> = []
    private var choices: [String: CopyChoice<any OpenBackup>] = [:]
    /// The claims that had no data yet.
    private(set) var empty: Set<String> = []

    /// - Parameter acceptsEmpty: whether a claim that no pod had used needs no older data.
    init(_ wanted: [String: [VolumePlace]], acceptsEmpty: Bool) {
        (self.wanted, self.acceptsEmpty) = (wanted, acceptsEmpty)
    }

    /// The subjects for which an older backup may have a better copy, with their places.
    var unsettled: [String: [VolumePlace]] {
        wanted.filter { choices[$0.key]?.isSettled != true && !empty.contains($0.key) }
    }

    /// Offer the newest first. Returns whether the backup has a copy that is chosen so far.
    @discardableResult
    mutating func offer(
        _ backup: any OpenBackup, damage: Damage?,
        where isInTime: (ClaimCopy) -> Bool = { _ in true }
    ) -> Bool {
        let contents = backup.contents.linking(groups)
        for (subject, places) in unsettled {
            guard
                let record = Self.record(of: subject, at: places, in: contents)
                    ?? earlierRecord(of: subject, in: contents)
            else { continue }
            let copy = ClaimCopy(record, in: contents, made: backup.made, damage: damage)
            if acceptsEmpty, copy.verdict == .empty, choices[subject] == nil {
                empty.insert(subject)
            } else if isInTime(copy) {
                choices[subject, default: CopyChoice()].offer(copy, from: backup)
            }
        }
        return found.contains { $0.backup.shown == backup.shown }
    }

    /// That of a volume which the claim had before, unless that is retained as a volume of its own.
    private func earlierRecord(of subject: String, in contents: BackupContents) -> BackupContents
        .Record?
    {
        guard followed.contains(subject),
            let record = contents.records.first(where: { $0.subject == subject }),
            let place = record.place, !wanted.values.contains(where: { $0.contains(place) })
        else { return nil }
        return record
    }

    private static func record(
        of subject: String, at places: [VolumePlace], in contents: BackupContents
    ) -> BackupContents.Record? {
        guard !places.isEmpty else { return contents.records.first { $0.subject == subject } }
        guard let held = places.first(where: contents.held.contains) else {
            return contents.records.first { $0.place.map(places.contains) == true }
        }
        // A directory without a claim is held, and listed only if something went wrong.
        return contents.records.first { $0.place == held }
            ?? .init(subject: subject, place: held, outcome: VolumeOutcome(state: .saved))
    }

    var found: [Found] {
        choices.sorted { $0.key < $1.key }.compactMap { subject, choice in
            guard let (copy, backup) = choice.chosen, let place = copy.record.place else {
                return nil
            }
            return Found(subject: subject, copy: copy, place: place, backup: backup)
        }
    }

    /// Why the newest backup that lists the subject gives it no data; nil if none lists it.
    func reason(forLacking subject: String) -> String? {
        guard let copy = choices[subject]?.passedOver.first?.copy else { return nil }
        let said: String? = copy.record.outcome.problem ?? copy.record.outcome.remark
        return copy.verdict == .damaged ? copy.text : said ?? copy.text
    }

    /// Names each chosen copy that is not good, and each newer one that was passed over.
    var warnings: [String] {
        found.flatMap { one -> [String] in
            var lines: [String] = []
            if let (copy, backup) = choices[one.subject]?.passedOver.first(where: {
                $0.source.contents.mode != .omitted
            }) {
                let way = copy.verdict == .flawed ? "; to take it anyway, name that backup" : ""
                lines.append(
                    "for \(one.subject), passed over \(backup.shown) of \(copy.instant.rfc3339)"
                        + " (\(copy.text))\(way)"
                )
            }
            if followed.contains(one.subject), wanted[one.subject]?.contains(one.place) == false {
                lines.append("the data for \(one.subject) is that of a volume which it had earlier")
            }
            if one.copy.verdict != .good {
                lines.append(
                    "there is no good copy of \(one.subject), and a database may be corrupt in"
                        + " the one that it gets (\(one.copy.text))"
                )
            }
            return lines
        }
    }

    /// Gives `take` the archive of each copy, as `OpenBackup.read` does.
    static func read(_ copies: [Found], _ take: (Found, @escaping BackupFile.Source) throws -> Void)
        throws
    {
        for group in Dictionary(grouping: copies, by: \.backup.shown).values {
            try group[0].backup.read(Set(group.map(\.place))) { place, archive in
                if let one = group.first(where: { $0.place == place }) { try take(one, archive) }
            }
        }
    }
}

extension CopySearch.Found {
    /// Where the data is from, with its instant, its size and its verdict.
    var origin: String {
        "\(backup.shown) of \(copy.instant.rfc3339) (\(copy.text))"
            + (copy.record.outcome.bytes.map { ", " + byteText($0) } ?? "")
    }

    /// The name of a claim within its namespace.
    var claim: String { String(subject.drop { $0 != "/" }.dropFirst()) }
}
