package import Backup
import Basics
import Host
import Settings

/// What became of one volume's data.
package struct VolumeOutcome: Codable, Sendable, Hashable {
    enum State: String, Codable, Sendable {
        case saved, changed, missing
    }

    var state: State
    /// What went wrong or falls short of what was asked; always set if the data is missing.
    var problem: String?
    /// What else a reader should know.
    var remark: String?
    /// Set if the writers were paused, so that the copy is as of one instant.
    var pauseMilliseconds: UInt64?
}

extension VolumeOutcome {
    package static func missing(_ reason: String) -> VolumeOutcome {
        VolumeOutcome(state: .missing, problem: reason)
    }

    /// An agent of release 0.3 reports nothing for each volume, and errors only after the last.
    static let unchecked = VolumeOutcome(
        state: .saved, remark: "release 0.3 does not check for changes")

    func adding(_ problems: [String]) -> VolumeOutcome {
        var outcome: VolumeOutcome = self
        let all: [String] = (problem.map { [$0] } ?? []) + problems
        outcome.problem = all.isEmpty ? nil : all.joined(separator: "; ")
        return outcome
    }

    var text: String {
        let pause: String? = pauseMilliseconds.map { "as of one instant, in a pause of \($0) ms" }
        let details: [String] = [problem, remark, pause].compactMap { $0 }
        return (state == .changed ? "changed during the copy" : state.rawValue)
            + (details.isEmpty ? "" : ": " + details.joined(separator: "; "))
    }
}

/// The list in a backup: every claim, and what the backup holds of it. Reports are made from it.
package struct BackupContents: Codable, Sendable, Hashable {
    struct Record: Codable, Sendable, Hashable {
        /// `claim NAMESPACE/NAME` or `volume NAME`.
        let subject: String
        /// Nil unless it is a local volume.
        let place: VolumePlace?
        var outcome: VolumeOutcome

        /// One line, whatever the names and causes contain.
        var line: String {
            let text: String = "\(subject)\(place.map { " on \($0.node)" } ?? ""): \(outcome.text)"
            return String(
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
        /// The number of `BackupContents.shortfalls`, and the first lines of them.
        package let shortfalls: Int
        package let examples: [String]

        package var text: String {
            let parts: [String] = [(saved, "saved"), (changed, "changed"), (missing, "missing")]
                .filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
            return parts.isEmpty ? "none" : parts.joined(separator: ", ")
        }
    }

    static let withoutVolumes: String = "the backup was made without volumes"

    package let mode: VolumeMode
    let records: [Record]
    /// The volumes in the file, with or without a claim.
    let held: [VolumePlace]

    /// - Parameters:
    ///   - outcomes: of the volumes that the nodes have.
    ///   - failures: by node, why it may have more.
    init(
        _ inventory: ClaimInventory, mode: VolumeMode, outcomes: [VolumePlace: VolumeOutcome],
        failures: [String: String]
    ) {
        var records: [Record] = inventory.items.map { item in
            switch item.place {
            case .elsewhere(let reason):
                let reason: String = mode == .omitted ? Self.withoutVolumes : reason
                return Record(subject: item.subject, place: nil, outcome: .missing(reason))
            case .local(let volume):
                let place: VolumePlace =
                    volume.places.first { outcomes[$0] != nil }
                    ?? volume.places[volume.places.count - 1]
                let reason: String? = mode == .omitted ? Self.withoutVolumes : failures[volume.node]
                let absent: VolumeOutcome =
                    reason == nil && volume.isUnused
                    ? VolumeOutcome(state: .saved, remark: "no pod has used it yet")
                    : .missing(reason ?? "its directory is not on the node")
                return Record(
                    subject: item.subject, place: place, outcome: outcomes[place] ?? absent)
            }
        }
        let named = Set(records.compactMap(\.place))
        let all = outcomes.sorted { ($0.key.node, $0.key.name) < ($1.key.node, $1.key.name) }
        records += all.filter { $0.value.state == .missing && !named.contains($0.key) }
            .map { Record(subject: "volume \($0.key.name)", place: $0.key, outcome: $0.value) }
        (self.mode, self.records) = (mode, records)
        held = all.filter { $0.value.state != .missing }.map(\.key)
    }

    /// The local volumes of which the backup holds less than was asked for.
    var shortfalls: [Record] {
        guard mode != .omitted else { return [] }
        return records.filter { record in
            record.place != nil && record.outcome.problem != nil
                || record.outcome.problem == ClaimInventory.unreadable
                || mode == .consistent && record.outcome.state == .changed
        }
    }

    package var isComplete: Bool { shortfalls.isEmpty }
    package var lines: [String] { records.map(\.line) }

    package var summary: Summary {
        func count(_ state: VolumeOutcome.State) -> Int {
            records.count { $0.outcome.state == state }
        }
        return Summary(
            saved: count(.saved), changed: count(.changed), missing: count(.missing),
            shortfalls: shortfalls.count, examples: shortfalls.prefix(3).map(\.line))
    }

    /// Reads the current member of the reader.
    init(reading reader: BackupReader) throws {
        var bytes: Bytes = []
        while let piece: Bytes = try reader.nextPiece() { bytes += piece }
        do { self = try JoinCoding.decode(bytes) } catch {
            throw CommandError("the backup's list of claims is invalid: \(error)")
        }
    }
}

/// What a backup does with local volumes.
package enum VolumeMode: String, Codable, Sendable {
    case omitted
    /// File by file, while pods write.
    case live
    /// Each as of one instant.
    case consistent
}

/// What a backup says of itself.
package struct BackupReport: Sendable {
    package let header: BackupFile.Header
    /// Nil in a backup of release 0.3.
    package let contents: BackupContents?

    package var isComplete: Bool { contents?.isComplete ?? true }

    package var summary: String {
        let nodes: [String] = contents?.held.map(\.node) ?? header.volumeNodes
        return "revision \(header.revision) of"
            + " \(WallTime.text(milliseconds: header.createdMilliseconds)), "
            + (nodes.isEmpty
                ? "without volumes"
                : "with the volumes of " + Set(nodes).sorted().joined(separator: ", "))
    }

    /// Checks every byte of a backup that is not encrypted, and that its volumes can be unpacked.
    package static func verifying(_ path: String) throws -> BackupReport {
        let reader = try BackupReader(path)
        var progress = ProgressBar()
        defer { progress.finish() }
        func next() throws -> Bytes? {
            let (done, total) = reader.progress
            progress.update(done: min(done, total), of: total)
            return try reader.nextPiece()
        }
        var contents: BackupContents?
        var found: Set<VolumePlace> = []
        while let member = try reader.nextMember() {
            switch member {
            case .claims: contents = try BackupContents(reading: reader)
            case .volume, .volumes:
                let archive = TarReader(next)
                do { while try archive.next() != nil {} } catch is BackupFile.Withdrawal {
                    continue
                }
                guard case .volume(let node, let name) = member else { continue }
                found.insert(VolumePlace(node: node, name: name))
            default: while try next() != nil {}
            }
        }
        guard found == Set(contents?.held ?? []) else {
            throw CommandError("\(path) does not hold the volumes that it lists")
        }
        return BackupReport(header: reader.header, contents: contents)
    }
}
