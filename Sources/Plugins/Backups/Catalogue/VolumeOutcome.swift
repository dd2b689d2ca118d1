/// An entry of a node's `storage` folder.
package struct VolumePlace: Codable, Sendable, Hashable {
    package let node: String
    package let name: String

    package init(node: String, name: String) { (self.node, self.name) = (node, name) }
}

/// What a backup does with local volumes.
package enum VolumeMode: String, Codable, Sendable {
    case omitted
    /// File by file, while pods write.
    case live
    /// Those of each namespace as of one instant, or failing that, those of each pod.
    case consistent
}

/// What became of one volume's data.
package struct VolumeOutcome: Codable, Sendable, Hashable {
    package enum State: String, Codable, Sendable {
        case saved, changed, missing
    }

    /// A backup of release 0.3 records nothing about each volume.
    package static let unchecked: VolumeOutcome = VolumeOutcome(
        state: .saved, remark: "release 0.3 does not check for changes")

    package static let copiedApart: String = "its pod's other volumes were copied earlier"
    /// Begins a problem, which goes on to name the writer.
    package static let unpausedWriter: String = "a writer could not be paused"
    /// As when its pod starts during a backup. Unlike the other causes, this one passes by itself.
    package static let wokenVolume: String = "an idle volume was written during the backup"

    package var state: State
    /// What went wrong or falls short of what was asked; always set if the data is missing.
    package var problem: String?
    /// What else a reader should know.
    package var remark: String?
    /// Set if the volume had writers and the copy is as of one instant; 0 if they were idle.
    package var pauseMilliseconds: UInt64?
    /// The moment that the copy shows, in microseconds since 1970. Releases up to 0.5 set neither
    /// this nor the fields below.
    package var instant: Int64?
    /// The length of its archive.
    package var bytes: UInt64?
    /// Copies with the same id are proven to show one instant, whatever their nodes' clocks say.
    /// Releases up to 0.6 set neither this nor the fields below.
    package var instantID: String?
    /// Why the copy may show another instant than the rest of its namespace.
    package var skewReason: String?
    /// A revision of the store at the instant that the copy shows. Releases up to 0.7 set neither
    /// this nor the field below.
    package var revision: Int64?
    /// What went wrong with the commands of its pods.
    package var commandFailure: String?

    package init(state: State, problem: String? = nil, remark: String? = nil) {
        (self.state, self.problem, self.remark) = (state, problem, remark)
    }

    package static func missing(_ reason: String) -> VolumeOutcome {
        VolumeOutcome(state: .missing, problem: reason)
    }

    package func adding(_ problems: [String]) -> VolumeOutcome {
        var outcome: VolumeOutcome = self
        let all: [String] = (problem.map { [$0] } ?? []) + problems
        outcome.problem = all.isEmpty ? nil : all.joined(separator: "; ")
        return outcome
    }

    package func adding(commandFailures: [String]) -> VolumeOutcome {
        var outcome: VolumeOutcome = self
        let all: [String] = (commandFailure.map { [$0] } ?? []) + commandFailures
        outcome.commandFailure = all.isEmpty ? nil : all.joined(separator: "; ")
        return outcome
    }

    /// Whether the copy was made as a restore needs it.
    package var isSound: Bool { state == .saved && problem == nil }

    package var text: String {
        if problem == BackupContents.exclusion { return "excluded: \(BackupContents.exclusion)" }
        let pause: String? = pauseMilliseconds.map {
            "as of one instant, " + ($0 == 0 ? "without a pause" : "in a pause of \($0) ms")
        }
        let details: [String] = [problem, commandFailure, remark, pause].compactMap { $0 }
        return (state == .changed ? "changed during the copy" : state.rawValue)
            + (details.isEmpty ? "" : ": " + details.joined(separator: "; "))
    }
}
