import Basics

/// Chooses the copy that each claim gets, and the order in which the copies are read. Every restore
/// follows one, and retention keeps what one would take. It does no IO and reads no clock.
///
/// The claims of a namespace come from one backup: the newest that has good copies of them all.
/// Failing that, a claim gets its newest good copy, or else its newest flawed one.
///
/// Learning what a backup holds can mean downloading it, so the backups are offered one by one,
/// newest first, until the plan `isSettled`.
package struct RestorePlan: Sendable {
    package enum Scope: Sendable, CaseIterable {
        /// The user asks for data, so a claim that was empty gets an older copy.
        case claims
        /// A claim that no pod had used stays empty.
        case namespace
        /// As `namespace`. In addition, a volume that the backup lacks sets no other one back,
        /// because its host was away and probably still has it.
        case cluster
    }

    /// A claim or volume that needs data.
    package struct Want: Sendable {
        package let subject: String
        /// Where backups may have its volume, the best place first.
        let places: [VolumePlace]
        /// Whether the claim's name decides in a backup that has none of those places.
        let followsName: Bool

        package init(_ subject: String, at places: [VolumePlace] = [], followsName: Bool = true) {
            (self.subject, self.places, self.followsName) = (subject, places, followsName)
        }

        /// The claims of one namespace share it, and a volume without a claim has its own.
        var unit: Substring {
            subject.hasPrefix("claim ") ? subject.prefix { $0 != "/" } : subject[...]
        }
    }

    /// What one backup holds for one want.
    package struct Candidate: Sendable {
        package let subject: String
        package let copy: ClaimCopy
        package let source: CatalogueItem
    }

    /// A candidate that is restored.
    package struct Choice: Sendable {
        package let subject: String
        package let copy: ClaimCopy
        package let place: VolumePlace
        package let source: CatalogueItem
    }

    private struct RecordIndex {
        let held: Set<VolumePlace>
        var bySubject: [String: BackupContents.Record] = [:]
        var byPlace: [VolumePlace: BackupContents.Record] = [:]

        init(_ contents: BackupContents) {
            held = Set(contents.held)
            for record in contents.records.reversed() {
                bySubject[record.subject] = record
                if let place = record.place { byPlace[place] = record }
            }
        }
    }

    /// How much a claim is set back at most, so that it matches the others of its namespace. One
    /// claim that has had no good copy for a month must not cost its neighbours that month.
    package static let setbackSecondsMax: UInt64 = 2 * 86_400

    let scope: Scope
    /// By `Want.unit`, and sorted throughout.
    let units: [[Want]]
    private let wantedPlaces: Set<VolumePlace>
    /// By subject, in the order of the offers.
    private(set) var candidates: [String: [Candidate]] = [:]
    private var offered: [CatalogueItem] = []
    /// The units for which an older backup may change the choice.
    private var open: [[Want]]

    package init(_ scope: Scope, _ wants: [Want]) {
        self.scope = scope
        units = Dictionary(grouping: wants.sorted { $0.subject < $1.subject }, by: \.unit)
            .sorted { $0.key < $1.key }.map(\.value)
        wantedPlaces = Set(wants.flatMap(\.places))
        open = units
    }

    /// The plan over a whole catalogue.
    package init(_ scope: Scope, _ wants: [Want], over catalogue: Catalogue) {
        self.init(scope, wants)
        for var item in catalogue.items.reversed() {
            if isSettled { break }
            item.damage = catalogue.damage(of: item)
            offer(item)
        }
    }

    // MARK: - Inputs

    /// Takes the next older backup, whose `damage` is all that is known to be unreadable of it. If
    /// the plan does not take it at once, it never will, unless damage is recorded.
    package mutating func offer(
        _ item: CatalogueItem, where isInTime: (ClaimCopy) -> Bool = { _ in true }
    ) {
        guard let contents = item.contents else { return }
        offered.append(item)
        let index = RecordIndex(contents)
        for want in units.joined() {
            guard let record = record(for: want, in: index) else { continue }
            let copy = ClaimCopy(record, in: contents, made: item.made, damage: item.damage)
            guard copy.verdict == .empty || isInTime(copy) else { continue }
            candidates[want.subject, default: []].append(
                Candidate(subject: want.subject, copy: copy, source: item))
        }
        open = open.filter { !isSettled($0) }
    }

    /// Takes note that a chosen copy could not be read. The plan may then need more offers.
    package mutating func record(damage reason: String, in choice: Choice) {
        guard let index = offered.firstIndex(where: { $0.id == choice.source.id }),
            let contents = offered[index].contents
        else { return }
        let known: Set<VolumePlace> = offered[index].damage?.places ?? []
        offered[index].damage = Damage(reason, places: known.union([choice.place]))
        let item: CatalogueItem = offered[index]
        candidates = candidates.mapValues { all in
            all.map { old in
                guard old.source.id == item.id else { return old }
                let copy = ClaimCopy(
                    old.copy.record, in: contents, made: item.made, damage: item.damage)
                return Candidate(subject: old.subject, copy: copy, source: item)
            }
        }
        open = units.filter { !isSettled($0) }
    }

    // MARK: - The decision

    /// Whether no older backup can change the choices.
    package var isSettled: Bool { open.isEmpty }

    /// One for each want that gets data.
    package var choices: [Choice] { units.flatMap(choices(in:)) }

    /// The subjects that had no data yet, and so need none.
    package var empty: [String] { units.joined().filter(isEmpty).map(\.subject) }

    /// The subjects that need data and get none.
    package var lacking: [String] {
        units.joined().filter { !isEmpty($0) && best(for: $0.subject) == nil }.map(\.subject)
    }

    /// The choices in the order of reading. Each batch is one pass over one backup, and the urgent
    /// choices come before all others.
    package func batches(urgent isUrgent: (Choice) -> Bool = { _ in true }) -> [[Choice]] {
        let all: [Choice] = choices
        return [all.filter(isUrgent), all.filter { !isUrgent($0) }].flatMap { part in
            let byBackup = Dictionary(grouping: part, by: \.source.id)
            return offered.compactMap { byBackup[$0.id] }
        }
    }

    /// What the subject would get if it were restored alone.
    func best(for subject: String) -> Candidate? {
        let all: [Candidate] = candidates[subject, default: []]
        return all.first { $0.copy.verdict == .good } ?? all.first { $0.copy.verdict == .flawed }
    }

    func choices(in unit: [Want]) -> [Choice] {
        let shared: [Candidate] = sharedCopies(of: unit) ?? []
        return unit.compactMap { want in
            guard !isEmpty(want),
                let one = shared.first(where: { $0.subject == want.subject })
                    ?? best(for: want.subject),
                let place = one.copy.record.place
            else { return nil }
            return Choice(subject: want.subject, copy: one.copy, place: place, source: one.source)
        }
    }

    private func good(for subject: String) -> [Candidate] {
        candidates[subject, default: []].filter { $0.copy.verdict == .good }
    }

    private func isEmpty(_ want: Want) -> Bool {
        scope != .claims && candidates[want.subject]?.first?.copy.verdict == .empty
    }

    private func isSettled(_ unit: [Want]) -> Bool {
        unit.allSatisfy { isEmpty($0) || best(for: $0.subject)?.copy.verdict == .good }
            && (sharedCopies(of: unit) != nil || window(of: unit).endIndex < offered.endIndex)
    }

    /// The good copies of each want that should match the others of its unit.
    private func members(of unit: [Want]) -> [[Candidate]] {
        unit.filter { want in
            let newest = candidates[want.subject]?.first { $0.source.contents?.mode != .omitted }
            return !isEmpty(want) && (scope != .cluster || newest?.copy.verdict != .missing)
        }.map { good(for: $0.subject) }
    }

    /// The backups from the newest with a good copy for the unit, as far as it may be set back.
    private func window(of unit: [Want]) -> ArraySlice<CatalogueItem> {
        let newest = Set(members(of: unit).compactMap(\.first?.source.id))
        let rest = offered.drop { !newest.contains($0.id) }
        guard let start: Int64 = rest.first?.time else { return rest }
        return rest.prefix { start.saturatingSubtract($0.time).magnitude <= Self.setbackSecondsMax }
    }

    /// Good copies from one backup, for all members that have any within the window. Nil if no
    /// backup has them all.
    private func sharedCopies(of unit: [Want]) -> [Candidate]? {
        let ids: [String] = window(of: unit).map(\.id)
        let recent = members(of: unit).filter {
            $0.first.map { ids.contains($0.source.id) } == true
        }
        guard !recent.isEmpty else { return [] }
        for id in ids {
            let copies: [Candidate] = recent.compactMap { $0.first { $0.source.id == id } }
            if copies.count == recent.count { return copies }
        }
        return nil
    }

    /// A retained volume outlasts its claim, and a claim outlasts its volume when it is restored.
    private func record(for want: Want, in index: RecordIndex) -> BackupContents.Record? {
        if let held = want.places.first(where: index.held.contains) {
            // A directory without a claim is held, and listed only if something went wrong.
            return index.byPlace[held]
                ?? .init(subject: want.subject, place: held, outcome: VolumeOutcome(state: .saved))
        }
        if let listed = want.places.compactMap({ index.byPlace[$0] }).first { return listed }
        let named: BackupContents.Record? = index.bySubject[want.subject]
        guard !want.places.isEmpty else { return named }
        // The claim's earlier volume may be retained, and is then restored as a volume of its own.
        guard want.followsName, let place = named?.place, !wantedPlaces.contains(place) else {
            return nil
        }
        return named
    }
}
