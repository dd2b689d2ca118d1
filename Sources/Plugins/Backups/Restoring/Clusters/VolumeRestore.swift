import Backup
import Basics
package import Catalogue
package import Destinations
import Host
package import HostFiles
import Objects
import VolumeCopies

/// Gives a new data directory the volumes that a `RestorePlan` chooses, and says what each got.
/// Until `open` is called, the source is a snapshot.
package struct VolumeRestore {
    let staging: DataDirectory
    private let scratch: String
    /// Has the volumes, if the backup is from a repository.
    var stored: RepositoryBackup?
    /// Whether this server takes the volumes of all hosts as its own, as a copy does.
    var gathers: Bool = false
    /// The server that made the backup; empty for `martlet up`.
    private(set) var server: String = ""
    private var main: (any OpenBackup)?
    private var plan: RestorePlan?
    /// By subject: the copies that are in place, and what this host refused of each.
    private var placed: [String: (found: RestorePlan.Choice, at: VolumePlace, refused: String?)] =
        [:]
    /// By subject: the id of the backup that was last read for it.
    private var lastSource: [String: String] = [:]
    /// By subject: other hosts' volumes for which there was no room.
    private var leftOut: [String: (node: String, cause: String)] = [:]
    /// By location: the names of the other backups that were opened.
    private var opened: [String: String] = [:]
    private var unreadable: [String] = []

    package init(staging: DataDirectory, scratch: String) {
        (self.staging, self.scratch) = (staging, scratch)
    }

    /// Where `open` leaves the store.
    var snapshot: String { scratch + "/main/snapshot" }

    /// Checks the backup that the store is restored from, and unpacks all but its volumes.
    package mutating func open(_ path: String, shown: String) throws {
        let folder = scratch + "/main"
        try Files.makeDirectories(folder)
        let file = try OpenBackupFile(
            RestoreSource.Chosen(path: path, shown: shown), source: shown, scratch: folder,
            into: staging)
        server = file.header.server
        main = stored.map { OpenRepositoryBackup($0, file: file, scratch: folder) } ?? file
    }

    /// Puts the volumes in place. Those of other hosts come last and only as far as there is room,
    /// so that they never take that of the store or of this host's volumes.
    ///
    /// - Parameters:
    ///   - others: the backups of the source in which to look for copies that are better.
    ///   - storeBytes: what the replica is yet to write.
    package mutating func fill(
        _ inventory: ClaimInventory, others: [BackupCandidate], of request: RestoreRequest,
        storeBytes: UInt64
    ) throws {
        guard let main else { return }
        let (wants, homes) = Self.wants(inventory, held: main.contents.held)
        func home(_ one: RestorePlan.Choice) -> VolumePlace {
            homes[one.subject].flatMap { $0.contains(one.place) ? nil : $0.first } ?? one.place
        }
        var copies = PlannedCopies(RestorePlan(.cluster, wants), groups: inventory.groups)
        copies.offer(main, damage: stored?.loss)
        var rest: ArraySlice<BackupCandidate> = others.filter { $0.volumeNodes != [] }[...]
        let source = RestoreSource(request, scratch: scratch)
        while true {
            while !copies.plan.isSettled, let candidate = rest.popFirst() {
                offer(candidate, of: source, beside: main, to: &copies)
            }
            let batches = copies.plan.batches { isOwn(home($0).node) }.map { $0.filter(isDue) }
            guard let batch = batches.first(where: { !$0.isEmpty }) else { break }
            try read(batch, of: &copies, to: home, storeBytes: storeBytes)
        }
        plan = copies.plan
        try makeEmpty(inventory.excluded)
        recordOrigins()
    }

    private func isDue(_ one: RestorePlan.Choice) -> Bool {
        lastSource[one.subject] != one.source.id && leftOut[one.subject] == nil
    }

    /// Unpacks the copies of a batch. At a damaged one it tells the plan, and stops.
    private mutating func read(
        _ batch: [RestorePlan.Choice], of copies: inout PlannedCopies,
        to home: (RestorePlan.Choice) -> VolumePlace, storeBytes: UInt64
    ) throws {
        var current: RestorePlan.Choice?
        do {
            try copies.read(batch) { one, archive in
                current = one
                try unpack(archive, of: one, at: home(one), storeBytes: storeBytes)
                (current, lastSource[one.subject]) = (nil, one.source.id)
            }
            // `notes` reports a volume that the backup lists and did not give.
            for one in batch { lastSource[one.subject] = one.source.id }
        } catch let error as RepositoryError where error.cause == .damaged {
            guard let current, let stored = copies.stored(current) else { throw error }
            // The new server must not build its backups on the damage.
            BackupAdministration(staging.load()).note(
                stored.reading(error, at: current.place), of: stored.listing.restic.location)
            copies.plan.record(damage: "\(error)", in: current)
        }
    }

    /// What needs data and, by subject, where its node looks for it.
    private static func wants(_ inventory: ClaimInventory, held: [VolumePlace]) -> (
        wants: [RestorePlan.Want], homes: [String: [VolumePlace]]
    ) {
        var volumes: [String: LocalVolume] = [:]
        for item in inventory.items {
            // The annotations of a volume must not lead out of the data directory.
            if case .local(let volume) = item.place, NameRules.dnsSubdomain(volume.node).isEmpty {
                volumes[item.subject] = volume
            }
        }
        // The retained original of a moved volume is a volume of its own.
        let present = Set(volumes.values.flatMap(\.places))
        var places = volumes.mapValues {
            $0.places + $0.origins.reversed().filter { !present.contains($0) }
        }
        for place in Set(held).subtracting(places.values.joined()) {
            places["directory \(place.node)/\(place.name)"] = [place]
        }
        let wants: [RestorePlan.Want] = places.map {
            RestorePlan.Want($0.key, at: $0.value, followsName: volumes[$0.key]?.isUnused == false)
        }
        return (wants, volumes.mapValues(\.places))
    }

    /// A backup that cannot be read is passed over with a note.
    private mutating func offer(
        _ candidate: BackupCandidate, of source: RestoreSource, beside main: any OpenBackup,
        to copies: inout PlannedCopies
    ) {
        do {
            let backup: any OpenBackup = try source.open(candidate, in: stored?.listing)
            opened[backup.shown] = candidate.name
            let loss: Damage? = (backup as? OpenRepositoryBackup)?.stored.loss
            // A copy of the cluster has volumes of the same names.
            let isOwn: Bool = try backup.line == main.line || backup.cluster() == main.cluster()
            if !isOwn || !copies.offer(backup, damage: loss) { backup.close() }
        } catch {
            unreadable.append("passed over \(candidate.name): \(error)")
        }
    }

    /// Whether the node is one of this host.
    private func isOwn(_ node: String) -> Bool {
        node == server || server.isEmpty && StoredCluster.localNumber(ofNode: node) != nil
    }

    /// Whether the node's volumes stay here only until it fetches them.
    private func waits(_ node: String) -> Bool { !isOwn(node) && !gathers }

    private func folder(of node: String) -> String {
        waits(node)
            ? RestoredVolumes.folder(of: node, in: staging)
            : "\(staging.path)/\(server.isEmpty ? node : "node")/storage"
    }

    /// The volume appears whole or not at all.
    private mutating func unpack(
        _ source: @escaping BackupFile.Source, of one: RestorePlan.Choice, at place: VolumePlace,
        storeBytes: UInt64
    ) throws {
        let (node, folder) = (place.node, folder(of: place.node))
        let disk = waits(node) ? Files.folder(of: folder) : folder
        let work = disk + "/.unpacking"
        try Files.makeDirectories(work)
        defer { Files.remove(work) }
        let room =
            isOwn(node)
            ? try RestoreRoom(needed: disk, host: scratch)
            : try RestoreRoom(waiting: disk, host: scratch, storeBytes: storeBytes)
        let archive = TarReader {
            let piece: Bytes? = try source()
            try room.take(piece?.count ?? 0)
            return piece
        }
        let refused: [String: TreeUnpacker.Omissions]
        do {
            refused = try TreeUnpacker.unpack(
                { try archive.next()?.renamed(top: "tree") }, into: work)
        } catch let error where RestoreRoom.isShortage(error) {
            guard !isOwn(node) else {
                throw HostError("the volumes of \(node) do not fit: \(error)")
            }
            return leftOut[one.subject] = (node, "\(error)")
        }
        if let earlier = placed[one.subject] { Files.remove("\(folder)/\(earlier.at.name)") }
        // Directories without a claim may have one name on several hosts.
        let name =
            try Files.isPresent("\(folder)/\(place.name)") ? "\(place.name).\(node)" : place.name
        try Files.makeDirectories(folder)
        try Files.moveVolume(work + "/tree", to: "\(folder)/\(name)")
        placed[one.subject] = (one, VolumePlace(node: node, name: name), refused["tree"]?.text)
    }

    /// Without a directory, the pods of a claim that wants no backup would wait for its data.
    private func makeEmpty(_ places: Set<VolumePlace>) throws {
        for place in places
        where [place.node, place.name].allSatisfy({ NameRules.dnsSubdomain($0).isEmpty }) {
            let path = "\(folder(of: place.node))/\(place.name)"
            guard try !Files.isPresent(path) else { continue }
            try Files.makeDirectories(path)
            Files.setMode(path, 0o777)
        }
    }

    /// Notes beside the other hosts' volumes which copy each is.
    private func recordOrigins() {
        for (node, copies) in Dictionary(grouping: placed.values, by: \.at.node) where waits(node) {
            // A full disk must not fail the restore here.
            try? VolumeOrigins.write(copies.map { ($0.at.name, $0.found) }, in: folder(of: node))
        }
    }

    /// One note for each claim whose data does not come back as of the backup.
    ///
    /// - Parameter isPresent: whether the new data directory has the volume from elsewhere.
    package func notes(on inventory: ClaimInventory, isPresent: (VolumePlace) -> Bool) -> [String] {
        let records: [BackupContents.Record] = inventory.items.compactMap { item in
            switch item.place {
            case .elsewhere(let reason):
                return BackupContents.Record(
                    subject: item.subject, place: nil, outcome: .missing(reason))
            case .local(let volume):
                let found: VolumeOutcome = outcome(of: item.subject)
                guard found != VolumeOutcome(state: .saved),
                    found.state != .missing || !volume.places.contains(where: isPresent)
                else { return nil }
                return BackupContents.Record(
                    subject: item.subject, place: volume.places[0], outcome: found)
            }
        }
        let waiting = Set(placed.values.map(\.at.node)).sorted().filter {
            !server.isEmpty && waits($0)
        }
        let causes = Dictionary(leftOut.values.map { ($0.node, $0.cause) }) { min($0, $1) }
        let advice: [String] = causes.sorted { $0.key < $1.key }.map { node, cause in
            "volumes of \(node) are left out: \(cause); "
                + (gathers ? "" : "if \(node) has lost them, ")
                + "restore again with a larger disk mounted at"
                + " DATA-DIR/\(gathers ? "node/storage" : RestoredVolumes.folderName)"
        }
        let lines: [String] = records.map {
            ($0.subject.hasPrefix("claim") ? "volume of " : "") + $0.line
        }
        let warnings: [String] = plan?.warnings.map(\.text) ?? []
        return [unreadable, lines, warnings, advice].flatMap { $0 }
            + waiting.map { "when \($0) connects, it fetches the volumes that it has lost" }
    }

    /// Names the namespaces whose objects and volumes may not show one instant afterwards.
    var notesOnInstants: [String] {
        guard let plan, let main else { return [] }
        return plan.skews.map(\.text) + plan.mismatches(withObjectsOf: main.shown)
            + notesOnSplitNamespaces
    }

    /// One note for each namespace with restored volumes on several hosts. Another host keeps the
    /// volumes that it still has, so they may be newer than the rest.
    private var notesOnSplitNamespaces: [String] {
        let namespaces = Dictionary(grouping: placed.values, by: \.found.copy.record.namespace)
        return namespaces.compactMap { namespace, copies -> String? in
            let nodes = Set(copies.map(\.at.node))
            guard let namespace, !server.isEmpty, nodes.count > 1, nodes.contains(where: waits)
            else { return nil }
            return
                "namespace \(namespace) has data on several hosts, and one that has kept its disk"
                + " keeps its newer data; to return all to one instant, name this backup in"
                + " `martlet backup restore BACKUP -n \(namespace)` once the hosts are back"
        }.sorted()
    }

    private func outcome(of subject: String) -> VolumeOutcome {
        guard let plan else {
            return .missing(
                main == nil ? "a snapshot holds no volumes" : "--without-volumes leaves it out")
        }
        guard let (one, _, refused) = placed[subject] else {
            // It had no directory yet, and its node will make one.
            if plan.empty.contains(subject) { return VolumeOutcome(state: .saved) }
            if leftOut[subject] != nil { return .missing("this server has no room for it") }
            return .missing(plan.reason(forLacking: subject) ?? "the backup does not hold it")
        }
        let said = one.copy.record.outcome
        let other = opened[one.source.location].map {
            "taken from \($0) of \(one.copy.instant.rfc3339)"
        }
        let remarks = [other, said.remark].compactMap { $0 }
        return VolumeOutcome(
            state: said.state, problem: said.problem,
            remark: remarks.isEmpty ? nil : remarks.joined(separator: "; ")
        )
        .adding(refused.map { [$0] } ?? [])
    }
}
