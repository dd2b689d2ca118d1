import Basics
import Documents
import Keyspace
import ReplicaCore

/// The part of `verify` that says what a start would do with a replica, and what the remedy is.
struct StartReport {
    let path: String
    let trial: StartTrial
    /// Whether a checksum of the replica's files has failed.
    let hasDamage: Bool

    private var outcome: StartOutcome { trial.outcome }

    var isFault: Bool { outcome.kind != .opens }

    func write(to output: Output) {
        output.line(
            "start     \(path): \(summary)",
            [
                "part": "start", "path": .string(path), "outcome": .string(outcome.kind.rawValue),
                "exitCode": outcome.failure.map { .integer(Int64($0.exitCode)) } ?? .null,
                "reasons": .array(outcome.reasons.map(JSON.string)),
                "remedy": remedy.map(JSON.string) ?? .null,
            ])
        output.details(outcome.reasons.map(\.printable))
        if let remedy { output.text("remedy    \(remedy)") }
    }

    private var summary: String {
        switch outcome.kind {
        case .opens where !outcome.canRebuild:
            "a server would start, but its snapshots and log could not rebuild the keyspace"
        case .opens: "a server would start on these files as they are"
        case .repairs: "a server would start after a repair"
        case .catchesUp: "a server would start, and needs data from the other members"
        case .waits: "a server would run, but serve nothing"
        case .refuses:
            "a server would refuse to start, with exit code \(outcome.failure?.exitCode ?? 1)"
        }
    }

    private var remedy: String? {
        switch outcome.kind {
        case .opens where hasDamage || !outcome.canRebuild:
            "check the disk, and save a copy once it runs: martlet store snapshot save FILE"
        case .opens: nil
        case .repairs: "start the server, which does this by itself, and check the disk"
        case .catchesUp where trial.hasPeers:
            "start the server, and stop no other member until it has caught up"
        case .catchesUp, .waits, .refuses: operatorRemedy
        }
    }

    private var operatorRemedy: String {
        if outcome.failure?.isRemoval == true {
            return "none is needed; to use the member again, add it with an empty directory"
        }
        if ReplicaDirectory(path).hasConflict {
            return "keep this directory, and choose a history: docs/runbooks/corrupt-disk.md"
        }
        let first: String =
            outcome.failure?.fatalExit == .foreignDirectory
            ? "use the cluster and the release that wrote these files; if they are damaged, "
            : ""
        if trial.hasPeers {
            return first + "if the other members have a quorum, start the server without this"
                + " directory and run `martlet store member replace \(trial.name ?? "NAME")`;"
                + " otherwise see docs/runbooks/lost-quorum.md"
        }
        let source: String? =
            Source.bytes(ofFile: "\(path)/keyspace/\(Keyspace.fileName)") > 0
            ? path : Source.files(in: path + "/snapshots", suffix: ".snapshot").last
        return first + "restore a backup"
            + (source.map { ", or salvage data: martlet dump \($0) repair NEW-DIR --yes" } ?? "")
    }
}
