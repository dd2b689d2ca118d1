package import Basics

/// What one backup holds of one claim. Reports, retention and restores all go by its verdict.
package struct ClaimCopy: Sendable, Hashable {
    package enum Verdict: Sendable, Hashable {
        /// It shows one instant, as do the copies of its pods' other claims, and no damage is
        /// known.
        case good
        /// No pod had used the claim, so there was nothing to copy.
        case empty
        /// Its files can be read, but an application may not be able to use them.
        case flawed
        case damaged
        case missing
    }

    package let record: BackupContents.Record
    package let verdict: Verdict
    /// The moment that it shows.
    package let instant: WallTime
    /// Set if the record does not explain the verdict.
    private let reason: String?

    /// - Parameter damage: what is known to be unreadable of the backup.
    package init(
        _ record: BackupContents.Record, in contents: BackupContents, made: WallTime,
        damage: Damage?
    ) {
        func isDamaged(_ place: VolumePlace) -> Bool {
            damage.map { $0.places?.contains(place) ?? true } ?? false
        }
        self.record = record
        instant = record.outcome.instant.map(WallTime.init(microseconds:)) ?? made
        guard let place = record.place, contents.held.contains(place) else {
            (verdict, reason) = (record.outcome.isSound ? .empty : .missing, nil)
            return
        }
        let spoiled: BackupContents.Record? = record.outcome.companions.flatMap { names in
            contents.records.first { other in
                guard let beside = other.place, beside.node == place.node,
                    names.contains(beside.name)
                else { return false }
                return !other.outcome.isSound || isDamaged(beside)
            }
        }
        if let damage, isDamaged(place) {
            (verdict, reason) = (.damaged, "damaged: \(damage.reason)")
        } else if let spoiled, record.outcome.isSound {
            (verdict, reason) = (
                .flawed, "saved, but without a good copy of its pod's \(spoiled.subject)"
            )
        } else {
            (verdict, reason) = (record.outcome.isSound ? .good : .flawed, nil)
        }
    }

    package var subject: String { record.subject }

    /// Whether the claim had data, and this is no good copy of it.
    package var fallsShort: Bool { verdict != .good && verdict != .empty }

    /// The verdict with its reason.
    package var text: String { reason ?? record.outcome.text }

    /// As `text`, after the claim's name.
    package var line: String { record.line(saying: text) }

    /// Whether it has under half of so many bytes, and the difference is more than a few files.
    package func isMuchSmaller(than bytes: UInt64) -> Bool {
        record.outcome.bytes.map { $0 < bytes / 2 && bytes - $0 > 64 << 10 } ?? false
    }
}
