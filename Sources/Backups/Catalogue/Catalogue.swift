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
    /// Those beyond `reached` come first: the store was rolled back, as with its virtual machine.
    /// Of two with one revision, that from the future was made before the clock was set back.
    package init(_ items: [CatalogueItem], _ findings: Findings, reached: Int64, now: WallTime) {
        func order(_ item: CatalogueItem) -> (Int, Int64, Int, Int64) {
            let revision = item.revision ?? 0
            return (
                revision <= reached ? 1 : 0, revision, item.time <= now.seconds ? 1 : 0, item.time
            )
        }
        self.init(oldestFirst: items.sorted { order($0) < order($1) }, findings)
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

    /// For each claim of the newest backup with volumes, the copy that a restore takes.
    package var lastCopies: [(copy: ClaimCopy, source: CatalogueItem)] {
        guard let newest = items.last(where: { $0.contents?.mode ?? .omitted != .omitted }) else {
            return []
        }
        let wanted = copies(in: newest)
        var choices = wanted.map { _ in CopyChoice<CatalogueItem>() }
        for item in items.reversed() {
            let open = wanted.indices.filter { !choices[$0].isSettled }
            if open.isEmpty { break }
            let held = copies(in: item)
            for index in open {
                // A claim outlasts its volume when it is moved, and a retained volume outlasts its
                // claim.
                let (subject, place) = (wanted[index].subject, wanted[index].record.place)
                let copy =
                    held.first { $0.subject == subject }
                    ?? held.first { place != nil && $0.record.place == place }
                if let copy { choices[index].offer(copy, from: item) }
            }
        }
        return choices.compactMap(\.chosen)
    }

    /// The ids of the backups that no retention may drop: the newest, the newest that can be read,
    /// and those with the last copy of a claim.
    package var indispensable: Set<String> {
        let last = lastCopies
        var kept = Set(last.map(\.source.id) + items.suffix(1).map(\.id))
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
