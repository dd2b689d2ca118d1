/// The list in a backup: every claim, and what the backup holds of it.
package struct BackupContents: Codable, Sendable, Hashable {
    package struct Record: Codable, Sendable, Hashable {
        /// `claim NAMESPACE/NAME` or `volume NAME`.
        package let subject: String
        /// Nil unless it is a local volume that backups should hold.
        package let place: VolumePlace?
        package var outcome: VolumeOutcome

        package init(subject: String, place: VolumePlace?, outcome: VolumeOutcome) {
            (self.subject, self.place, self.outcome) = (subject, place, outcome)
        }

        /// Whether a backup with volumes should have a good copy of it.
        var isOwed: Bool { place != nil || outcome.problem == BackupContents.undecodable }

        package var line: String { line(saying: outcome.text) }

        /// One line, whatever the names and causes contain.
        func line(saying words: String) -> String {
            Self.oneLine("\(subject)\(place.map { " on \($0.node)" } ?? ""): \(words)")
        }

        static func oneLine(_ text: String) -> String {
            String(
                String.UnicodeScalarView(
                    text.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }
                ))
        }
    }

    /// For lists of many backups.
    package struct Summary: Codable, Sendable, Hashable {
        package let saved: Int
        package let changed: Int
        package let missing: Int
        /// Nil in a list of release 0.5.
        package let excluded: Int?
        /// The number of `BackupContents.shortfalls`, and the first lines of them.
        package let shortfalls: Int
        package let examples: [String]
        /// Whether the backup was not meant to hold volumes. Nil in a list of release 0.6.
        let omitsVolumes: Bool?

        /// Release 0.5 did not count a changed copy as a shortfall.
        package var isComplete: Bool { shortfalls == 0 && changed == 0 }

        package var text: String {
            let counts: [(Int, String)] = [
                (saved, "saved"), (changed, "changed"),
                (missing, omitsVolumes == true ? "without volumes" : "missing"),
                (excluded ?? 0, "excluded"),
            ]
            let parts: [String] =
                counts
                .filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
            return parts.isEmpty ? "none" : parts.joined(separator: ", ")
        }
    }

    package static let withoutVolumes: String = "the backup was made without volumes"
    /// The reason for a claim that may have a local volume, for all that is known.
    package static let undecodable: String = "its stored object cannot be decoded"
    /// With the value `true`, this annotation keeps a claim's data out of backups.
    package static let exclusionKey: String = "martlet.io/backup-exclude"
    package static let exclusion: String = "its annotation \(exclusionKey) leaves it out"

    package let mode: VolumeMode
    package var records: [Record]
    /// The volumes in the backup, with or without a claim.
    package var held: [VolumePlace]
    /// The same for a cluster and for those that are restored from it. Nil up to release 0.5.
    package var cluster: String?

    package init(mode: VolumeMode, records: [Record], held: [VolumePlace]) {
        (self.mode, self.records, self.held) = (mode, records, held)
    }

    /// Gives companions to the copies that name none, as in a backup of release 0.5.
    ///
    /// - Parameter groups: for each pod, the subjects of its claims.
    package func linking(_ groups: [Set<String>]) -> BackupContents {
        var linked = self
        for (index, record) in records.enumerated()
        where record.place != nil && record.outcome.companions == nil {
            let others = Set(groups.filter { $0.contains(record.subject) }.joined()).subtracting([
                record.subject
            ])
            guard !others.isEmpty else { continue }
            linked.records[index].outcome.companions = records.filter {
                others.contains($0.subject)
            }.compactMap(\.place?.name)
        }
        return linked
    }

    /// The claims of which the backup was made without a sound copy.
    package var shortfalls: [Record] {
        mode == .omitted ? [] : records.filter { $0.isOwed && !$0.outcome.isSound }
    }

    package var isComplete: Bool { shortfalls.isEmpty }

    package var lines: [String] { records.map(\.line) }

    package var summary: Summary {
        func count(_ state: VolumeOutcome.State) -> Int {
            records.count { $0.outcome.state == state }
        }
        let excluded = records.count { $0.outcome.problem == Self.exclusion }
        return Summary(
            saved: count(.saved), changed: count(.changed), missing: count(.missing) - excluded,
            excluded: excluded,
            shortfalls: shortfalls.count, examples: shortfalls.prefix(3).map(\.line),
            omitsVolumes: mode == .omitted)
    }
}
