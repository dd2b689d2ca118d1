package import Backup
import Basics
import Host
import Objects
package import Settings

/// Restores volumes from a backup, takes those that it lacks from others, and says what each claim
/// got. Until `unpack` is called, the source is a snapshot.
package struct VolumeRestore {
    let staging: DataDirectory
    private let scratch: String
    /// Has the volumes, if the backup is from a repository.
    var stored: RepositoryBackup?
    /// The server that made the backup.
    private(set) var server: String = ""
    /// Of the volumes that are in place.
    private var restored: [VolumePlace: VolumeOutcome] = [:]
    /// What the backup's list says of the others, and what applies to those that it does not name.
    private var listed: [VolumePlace: VolumeOutcome] = [:]
    private var unlisted: String = "a snapshot holds no volumes"
    /// Of the volumes that come from other backups.
    private var origins: [VolumePlace: String] = [:]
    private var unreadable: [String] = []
    private var leftOut: [VolumePlace: String] = [:]
    private var storeBytes: UInt64 = 0

    package init(staging: DataDirectory, scratch: String) {
        (self.staging, self.scratch) = (staging, scratch)
    }

    private var unpacker: BackupUnpacker {
        BackupUnpacker(staging: staging, server: server, scratch: scratch, storeBytes: storeBytes)
    }

    /// Unpacks the backup that the store is restored from, but for other hosts' volumes.
    package mutating func unpack(_ reader: BackupReader, snapshot: String, skipsVolumes: Bool)
        throws
    {
        server = reader.header.server
        var unpacked = BackupUnpacker.Unpacked()
        try unpacker.run(reader, snapshot: snapshot, into: &unpacked) { [unpacker] in
            !skipsVolumes && unpacker.isOwn($0.node)
        }
        guard !skipsVolumes else { return unlisted = "--without-volumes leaves it out" }
        if let stored { try unpacker.run(stored, into: &unpacked) { unpacker.isOwn($0.node) } }
        unlisted = "the backup does not hold it"
        listed = Self.outcomes(in: unpacked)
        adopt(unpacked, remark: nil)
    }

    /// Unpacks the other hosts' volumes from the same backup, as far as there is room. They come
    /// last, so that they never take that of the store or of this host's volumes.
    ///
    /// - Parameter storeBytes: what the replica is yet to write.
    package mutating func unpackWaiting(from path: String, storeBytes: UInt64) throws {
        self.storeBytes = storeBytes
        let (reader, unpacker) = (try BackupReader(path), unpacker)
        var unpacked = BackupUnpacker.Unpacked()
        if let stored {
            try unpacker.run(stored, into: &unpacked) { !unpacker.isOwn($0.node) }
        } else if !reader.header.volumeNodes.allSatisfy(unpacker.isOwn) {
            try unpacker.run(reader, snapshot: nil, into: &unpacked) { !unpacker.isOwn($0.node) }
        }
        adopt(unpacked, remark: nil)
    }

    /// Looks for the claims' volumes that are not in place yet. A backup that cannot be read is
    /// passed over with a note.
    ///
    /// - Parameter open: gives the path of a readable file.
    package mutating func complete(
        _ inventory: ClaimInventory, from candidates: [BackupCandidate],
        _ open: (BackupCandidate) throws -> String
    ) {
        // The retained original of a moved volume is a volume of its own.
        var present: Set<VolumePlace> = []
        for case .local(let volume) in inventory.items.map(\.place) {
            present.formUnion(volume.places)
        }
        for candidate in candidates {
            var unpacker = unpacker
            var wanted: Set<VolumePlace> = []
            for case .local(let volume) in inventory.items.map(\.place)
            where outcome(of: volume).state == .missing && !isLeftOut(volume) {
                wanted.formUnion(volume.places)
                // The annotations of a volume must not lead out of the data directory.
                guard NameRules.dnsSubdomain(volume.node).isEmpty else { continue }
                for origin in volume.origins where !present.contains(origin) {
                    wanted.insert(origin)
                    unpacker.moves[origin] = volume.places[0]
                }
            }
            guard wanted.contains(where: { candidate.volumeNodes?.contains($0.node) ?? true })
            else { continue }
            var unpacked = BackupUnpacker.Unpacked()
            do {
                if let other = try stored?.listing.open(candidate) {
                    try unpacker.run(other, into: &unpacked, wants: wanted.contains)
                } else {
                    let reader = try BackupReader(try open(candidate))
                    try unpacker.run(reader, snapshot: nil, into: &unpacked, wants: wanted.contains)
                }
            } catch {
                unreadable.append("passed over \(candidate.name): \(error)")
            }
            adopt(unpacked, remark: "taken from \(candidate.name) of \(candidate.time.rfc3339)")
            for place in unpacked.volumes.keys {
                origins[place] = VolumeOrigins.describe(candidate.name, made: candidate.time)
            }
        }
    }

    /// Notes beside the other hosts' volumes which backup each is from.
    ///
    /// - Parameter main: describes the backup that the store is restored from.
    func recordOrigins(main: String) {
        var ofNode: [String: [String: String]] = [:]
        for (place, outcome) in restored where !unpacker.isOwn(place.node) {
            ofNode[place.node, default: [:]][place.name] =
                VolumeOrigins.inherited(from: outcome.remark) ?? origins[place] ?? main
        }
        for (node, known) in ofNode {
            // They only add to a remark, so a full disk must not fail the restore here.
            try? VolumeOrigins.write(known, in: RestoredVolumes.folder(of: node, in: staging))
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
                var found: VolumeOutcome = outcome(of: volume)
                found.pauseMilliseconds = nil
                guard found != VolumeOutcome(state: .saved),
                    found.state != .missing || !volume.places.contains(where: isPresent)
                else { return nil }
                return BackupContents.Record(
                    subject: item.subject, place: volume.places[0], outcome: found)
            }
        }
        let waiting: [String] = Set(restored.keys.map(\.node)).sorted().filter {
            !server.isEmpty && $0 != server
        }
        let causes = Dictionary(leftOut.map { ($0.key.node, $0.value) }) { min($0, $1) }
        let advice: [String] = causes.sorted { $0.key < $1.key }.map { node, cause in
            "volumes of \(node) are left out: \(cause); if \(node) has lost them, restore again"
                + " with a larger disk mounted at DATA-DIR/\(RestoredVolumes.folderName)"
        }
        return unreadable
            + records.map { ($0.subject.hasPrefix("claim") ? "volume of " : "") + $0.line }
            + advice
            + waiting.map { "when \($0) connects, it fetches the volumes that it has lost" }
    }

    private func isLeftOut(_ volume: LocalVolume) -> Bool {
        (volume.places + [VolumePlace(node: volume.node, name: "")]).contains { leftOut[$0] != nil }
    }

    private func outcome(of volume: LocalVolume) -> VolumeOutcome {
        if let found = volume.places.compactMap({ restored[$0] }).first { return found }
        if isLeftOut(volume) { return .missing("this server has no room for it") }
        let said: VolumeOutcome? = volume.places.compactMap { listed[$0] }.first
        // It had no directory yet, and its node will make one.
        if said?.state == .saved, volume.isUnused { return VolumeOutcome(state: .saved) }
        return .missing(said?.problem ?? unlisted)
    }

    private mutating func adopt(_ unpacked: BackupUnpacker.Unpacked, remark: String?) {
        let said: [VolumePlace: VolumeOutcome] = Self.outcomes(in: unpacked)
        leftOut.merge(unpacked.leftOut) { first, _ in first }
        for (place, refusals) in unpacked.volumes {
            var outcome: VolumeOutcome =
                said[unpacked.origins[place] ?? place] ?? VolumeOutcome(state: .saved)
            let remarks: [String] = [remark, outcome.remark].compactMap { $0 }
            outcome.remark = remarks.isEmpty ? nil : remarks.joined(separator: "; ")
            restored[place] = outcome.adding(refusals)
        }
    }

    private static func outcomes(in unpacked: BackupUnpacker.Unpacked)
        -> [VolumePlace: VolumeOutcome]
    {
        let pairs: [(VolumePlace, VolumeOutcome)] = (unpacked.contents?.records ?? []).compactMap {
            record in record.place.map { ($0, record.outcome) }
        }
        return Dictionary(pairs) { first, _ in first }
    }
}
