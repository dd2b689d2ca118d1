package import Basics

/// One backup at a destination.
package struct CatalogueItem: Codable, Sendable, Hashable {
    /// Tells it from the others at its destination.
    package let id: String
    /// How commands name it.
    package let location: String
    /// Retention counts within one series.
    package let series: String
    package let revision: Int64?
    /// Seconds since 1970.
    package let time: Int64
    /// Nil if its list is not known.
    package var contents: BackupContents?
    /// What its listing alone shows to be unreadable.
    package var damage: Damage?
    /// False if there is nothing to compare its bytes with.
    package var isVerifiable: Bool = true

    package init(id: String, location: String, name: BackupName, contents: BackupContents?) {
        (self.id, self.location, self.contents) = (id, location, contents)
        (series, revision, time) = (name.series, name.revision, name.time.seconds)
    }

    package var made: WallTime { WallTime(seconds: time) }
}

/// The backups of one cluster at one destination, and the verdict on each copy in them.
package struct Catalogue: Codable, Sendable, Hashable {
    /// Oldest first.
    package var items: [CatalogueItem]
    package var findings: Findings

    package init(oldestFirst items: [CatalogueItem] = [], _ findings: Findings = Findings()) {
        (self.items, self.findings) = (items, findings)
    }

    /// Orders the backups of one store by revision, since a clock can be wrong.
    ///
    /// Those that a rollback has abandoned come first; see `BackupRank.markingAbandoned`.
    /// Of two with one revision, that from the future was made before the clock was set back.
    package init(_ items: [CatalogueItem], _ findings: Findings, reached: Int64, now: WallTime) {
        let ranks: [BackupRank] = BackupRank.markingAbandoned(
            items.map { BackupRank(line: "", revision: $0.revision, time: $0.made) },
            reached: reached, now: now)
        func order(_ index: Int) -> (Int, Int64, Int, WallTime) {
            let (standing, revision, time) = ranks[index].inLine
            return (standing, revision, time <= now ? 1 : 0, time)
        }
        let sorted: [Int] = items.indices.sorted { order($0) < order($1) }
        self.init(oldestFirst: sorted.map { items[$0] }, findings)
    }

    package func damage(of item: CatalogueItem) -> Damage? {
        guard let found = findings.damage(of: item.id) else { return item.damage }
        guard let seen = item.damage, let places = found.places else { return found }
        return Damage(seen.reason, places: seen.places?.union(places))
    }

    /// One for each claim that the backup should hold.
    package func copies(in item: CatalogueItem) -> [ClaimCopy] {
        guard let contents = item.contents, contents.mode != .omitted else { return [] }
        let damage = damage(of: item)
        return contents.records.filter(\.isOwed).map {
            ClaimCopy($0, in: contents, made: item.made, damage: damage)
        }
    }

    /// Whether it can be read, and has a good copy of each claim that it should hold.
    package func isComplete(_ item: CatalogueItem) -> Bool {
        damage(of: item) == nil && item.contents?.isComplete != false
    }

    /// What a restore would do for the claims of the newest backup with volumes. A cluster knows
    /// their volumes, and a part goes by their names.
    package func restorePlan(_ scope: RestorePlan.Scope) -> RestorePlan {
        let full: [CatalogueItem] = items.filter { $0.contents?.mode ?? .omitted != .omitted }
        let wants: [RestorePlan.Want] = (full.last.map(copies) ?? []).map { copy in
            let place: VolumePlace? = scope == .cluster ? copy.record.place : nil
            return RestorePlan.Want(copy.subject, at: place.map { [$0] } ?? [])
        }
        return RestorePlan(scope, wants, over: Catalogue(oldestFirst: full, findings))
    }

    /// For each claim of the newest backup with volumes, the copy that it gets if it is restored
    /// alone. A volume that has lost its claim gets one only with the cluster.
    package var lastCopies: [(copy: ClaimCopy, source: CatalogueItem)] {
        let byName: RestorePlan = restorePlan(.claims)
        let byVolume: RestorePlan = byName.isSettled ? byName : restorePlan(.cluster)
        return byName.units.joined().compactMap { want in
            let found = [byName, byVolume].compactMap { $0.best(for: want.subject) }
            let best = found.first { $0.copy.verdict == .good } ?? found.first
            return best.map { ($0.copy, $0.source) }
        }
    }

    /// The ids of the backups that no retention may drop: the newest, the newest that can be read,
    /// and those from which a restore of a claim, a namespace or the cluster would take data.
    package var indispensable: Set<String> {
        let last = lastCopies
        var kept = Set(last.map(\.source.id) + items.suffix(1).map(\.id))
        for scope in RestorePlan.Scope.allCases {
            kept.formUnion(restorePlan(scope).choices.map(\.source.id))
        }
        if let readable = items.last(where: { damage(of: $0) == nil }) { kept.insert(readable.id) }
        let good = Set(last.filter { $0.copy.verdict == .good }.map(\.copy.subject))
        let lacking = items.last.map(copies)?.contains {
            $0.fallsShort && !good.contains($0.subject)
        }
        // Any backup of unknown contents may have such a claim, and a damaged one most of its
        // files.
        if lacking == true {
            kept.formUnion(items.filter { $0.contents == nil || damage(of: $0) != nil }.map(\.id))
        }
        return kept
    }

    /// Only what reports need, so that its size does not grow with the number of backups.
    package var abridged: Catalogue {
        let sources = Set(lastCopies.map(\.source.id) + items.suffix(1).map(\.id))
        let broken = Set(items.filter { damage(of: $0) != nil }.suffix(100).map(\.id))
        let kept: [CatalogueItem] = items.compactMap {
            var item = $0
            if sources.contains(item.id) { return item }
            item.contents = nil
            return broken.contains(item.id) ? item : nil
        }
        return Catalogue(oldestFirst: kept, findings)
    }
}
