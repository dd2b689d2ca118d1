import Basics
import Catalogue
import Host
import HostFiles

/// Claims of one namespace, or a whole namespace, as the backups of one cluster hold them: the
/// objects from the newest backup that has them or from that of the data, which a `RestorePlan`
/// chooses. No data is later than the time asked.
struct FoundPart {
    /// No backup knows of the part.
    struct Absence: Error, CustomStringConvertible {
        let description: String
    }

    /// The namespace, or the first of the claims.
    let name: PartName
    /// Nil for claims, whose objects go with their data.
    private var namespace: PartObjects?
    /// Where those are from.
    private(set) var origin: String?
    private(set) var copies: PlannedCopies
    private(set) var notes: [String] = []
    /// The backup that gives the objects; nil if they are as of a time that was asked for.
    private var sourceOfObjects: (any OpenBackup)?
    private let request: RestoreRequest

    /// Whether a claim of the namespace wants no backup, and so may come back empty.
    var hasExcludedClaims: Bool { namespace?.claims.contains(where: \.isExcluded) == true }

    /// Throws if the part or the data of a local claim is not found. Blocks.
    init(_ names: [PartName], _ request: RestoreRequest, on shelf: BackupShelf) throws {
        (name, self.request) = (names[0], request)
        let wants = names.filter { $0.claim != nil }.map { RestorePlan.Want($0.description) }
        var next = shelf.first
        // The store of a file that is salvaged may be lost.
        let saved: PartObjects? = wants.isEmpty ? nil : try? next?.objects(of: names[0], at: nil)
        copies = PlannedCopies(RestorePlan(.claims, wants), groups: saved?.groups ?? [])
        if let first = next, let time = request.time, name.claim == nil {
            try rewind(first, to: time)
        }
        while let backup = next {
            if try shelf.isLate(backup.made) || !take(backup, from: shelf) { backup.close() }
            if !lacksObjects, plan.isSettled { break }
            next = try shelf.next(
                needsVolumes: !lacksObjects
                    && plan.lacking.allSatisfy { plan.reason(forLacking: $0) != nil })
        }
        notes += plan.empty.map { "\($0) had no data yet, and gets none" }
        try requireAll()
        try matchObjectsToData()
    }

    /// What the preview says about the chosen copies.
    var warnings: [String] {
        let mismatches = sourceOfObjects.map { plan.mismatches(withObjectsOf: $0.shown) } ?? []
        return plan.warnings.map(\.text) + plan.skews.map(\.text) + mismatches
    }

    /// If all data was set back to one backup, the objects go back with it, because a newer
    /// password or image may not fit that data. They stay if that backup has other claims.
    private mutating func matchObjectsToData() throws {
        let choices: [RestorePlan.Choice] = plan.choices
        guard let newer = sourceOfObjects, newer.contents.mode != .omitted,
            let first = choices.first, first.source.location != newer.shown,
            choices.allSatisfy({ $0.source.id == first.source.id }),
            newer.made.seconds.saturatingSubtract(first.source.time).magnitude
                <= RestorePlan.setbackSecondsMax
        else { return }
        let backup: any OpenBackup = try copies.backup(of: first)
        let found: PartObjects = try backup.objects(of: name, at: nil)
        guard found.hasPart, found.claims.map(\.name) == namespace?.claims.map(\.name),
            found.claims.map(\.isExcluded) == namespace?.claims.map(\.isExcluded)
        else { return }
        (namespace, sourceOfObjects) = (found, backup)
        origin = "\(backup.shown) of \(backup.made.rfc3339)"
    }

    private var lacksObjects: Bool { name.claim == nil && namespace == nil }

    var plan: RestorePlan { copies.plan }

    /// Returns whether data is to come from the backup.
    private mutating func take(_ backup: any OpenBackup, from shelf: BackupShelf) throws -> Bool {
        if lacksObjects {
            let found = try backup.objects(of: name, at: nil)
            guard found.hasPart else { return false }
            adopt(found, origin: "\(backup.shown) of \(backup.made.rfc3339)")
            sourceOfObjects = backup
        }
        // Volumes are copied after the store. The time of a backup still means all of it.
        let isNamed = request.time?.seconds == backup.made.seconds
        return copies.offer(backup, damage: shelf.damage(of: backup)) {
            isNamed || !shelf.isLate($0.instant)
        }
    }

    private func requireAll() throws {
        let limit: String = request.time.map { " from \($0.rfc3339) or earlier" } ?? ""
        let lacking: [String] = plan.lacking
        let unknown =
            name.claim == nil ? nil : lacking.first { plan.reason(forLacking: $0) == nil }
        if let absent = lacksObjects ? name.description : unknown {
            throw Absence(description: "\(request.shownSource) holds no \(absent)\(limit)")
        }
        guard !lacking.isEmpty else { return }
        let claims = lacking.map { $0 + (plan.reason(forLacking: $0).map { " (\($0))" } ?? "") }
        throw HostError(
            "\(request.shownSource) holds no data\(limit) of " + claims.joined(separator: ", ")
                + (name.claim == nil ? "; --without-volumes restores the objects alone" : ""))
    }

    /// Takes the objects from the backup's history or from a log archive, if those reach the time.
    private mutating func rewind(_ backup: any OpenBackup, to time: WallTime) throws {
        guard time != WallTime(seconds: backup.made.seconds) else { return }
        do {
            let found: PartObjects = try backup.objects(of: name, at: time)
            if found.hasPart { adopt(found, origin: "\(backup.shown), as of \(time.rfc3339)") }
        } catch let error as HostError {
            notes.append("the objects are those of the last backup before --to-time: \(error)")
        }
    }

    private mutating func adopt(_ found: PartObjects, origin: String) {
        (namespace, self.origin) = (found, origin)
        var wants: [RestorePlan.Want] = []
        for claim in found.claims {
            let subject = "claim \(name.namespace)/\(claim.name)"
            let reason: String? =
                claim.volume == nil
                ? "it had no volume of local-path"
                : request.skipsVolumes
                    ? "--without-volumes is given"
                    : claim.isExcluded ? BackupContents.exclusion : nil
            if let reason {
                notes.append("\(subject) gets no data from the backup: \(reason)")
            } else {
                wants.append(RestorePlan.Want(subject))
            }
        }
        copies = PlannedCopies(RestorePlan(.namespace, wants), groups: found.groups)
    }

    /// The objects of the namespace, or those of each claim. Blocks.
    func objects() throws -> [PartObjects] {
        try namespace.map { [$0] }
            ?? plan.choices.compactMap { one in
                try PartName("\(name.namespace)/\(one.claim)").map {
                    try copies.backup(of: one).objects(of: $0, at: nil)
                }
            }
    }
}
