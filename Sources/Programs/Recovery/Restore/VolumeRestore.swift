package import Backup
import Basics
import Host
package import Settings

/// Restores volumes from a backup, takes those that it lacks from others, and says what each claim
/// got. Until `unpack` is called, the source is a snapshot.
package struct VolumeRestore {
    let staging: DataDirectory
    private let scratch: String
    /// The server that made the backup.
    private(set) var server: String = ""
    /// Of the volumes that are in place.
    private var restored: [VolumePlace: VolumeOutcome] = [:]
    /// What the backup's list says of the others, and what goes for those that it does not name.
    private var listed: [VolumePlace: VolumeOutcome] = [:]
    private var unlisted: String = "a snapshot holds no volumes"
    private var unreadable: [String] = []

    package init(staging: DataDirectory, scratch: String) {
        (self.staging, self.scratch) = (staging, scratch)
    }

    private var unpacker: BackupUnpacker {
        BackupUnpacker(staging: staging, server: server, scratch: scratch)
    }

    /// Unpacks all members of the backup that the store is restored from.
    package mutating func unpack(_ reader: BackupReader, snapshot: String, skipsVolumes: Bool)
        throws
    {
        server = reader.header.server
        var unpacked = BackupUnpacker.Unpacked()
        try unpacker.run(reader, snapshot: snapshot, into: &unpacked) { _ in !skipsVolumes }
        guard !skipsVolumes else { return unlisted = "--without-volumes leaves it out" }
        unlisted = "the backup does not hold it"
        listed = Self.outcomes(in: unpacked)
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
        for candidate in candidates {
            let wanted = Set(
                inventory.items.flatMap { item -> [VolumePlace] in
                    guard case .local(let volume) = item.place,
                        outcome(of: volume).state == .missing
                    else { return [] }
                    return volume.places
                })
            guard wanted.contains(where: { candidate.volumeNodes?.contains($0.node) ?? true })
            else { continue }
            var unpacked = BackupUnpacker.Unpacked()
            do {
                let reader = try BackupReader(try open(candidate))
                try unpacker.run(reader, snapshot: nil, into: &unpacked, wants: wanted.contains)
            } catch {
                unreadable.append("passed over \(candidate.name): \(error)")
            }
            adopt(unpacked, remark: "taken from \(candidate.name) of \(candidate.time.rfc3339)")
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
        return unreadable
            + records.map { ($0.subject.hasPrefix("claim") ? "volume of " : "") + $0.line }
            + waiting.map { "when \($0) connects, it fetches the volumes that it has lost" }
    }

    private func outcome(of volume: LocalVolume) -> VolumeOutcome {
        if let found = volume.places.compactMap({ restored[$0] }).first { return found }
        let said: VolumeOutcome? = volume.places.compactMap { listed[$0] }.first
        // It had no directory yet, and its node will make one.
        if said?.state == .saved, volume.isUnused { return VolumeOutcome(state: .saved) }
        return .missing(said?.problem ?? unlisted)
    }

    private mutating func adopt(_ unpacked: BackupUnpacker.Unpacked, remark: String?) {
        let said: [VolumePlace: VolumeOutcome] = Self.outcomes(in: unpacked)
        for (place, refusals) in unpacked.volumes {
            var outcome: VolumeOutcome = said[place] ?? VolumeOutcome(state: .saved)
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
