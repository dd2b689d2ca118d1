import Keyspace
import Raft
import WriteAheadLog

/// What a start does with a replica's directory.
package struct StartOutcome {
    package enum Kind: String {
        /// It uses the files as they are, apart from cutting off a torn write.
        case opens
        /// It replaces something that is damaged or missing from its own files.
        case repairs
        /// It needs the other members to get back what it has lost.
        case catchesUp
        /// It runs, but serves nothing until an operator acts.
        case waits
        /// It exits with an error.
        case refuses
    }

    /// Stands in until a trial has run.
    package static var untried: StartOutcome { StartOutcome(kind: .refuses) }

    package var kind: Kind
    /// Why, in the words that the server would log where it logs any.
    package var reasons: [String] = []
    package var failure: ReplicaFailure?
    /// Whether the other members, or else the snapshots and the log, could replace the keyspace.
    package var canRebuild: Bool = true
}

extension ReplicaOpening {
    /// What an opening did beyond using the files as they are.
    enum Step {
        case rebuiltKeyspace
        case repaired(String)
    }

    /// Logs and records a repair.
    func noteRepair(_ text: String) {
        settings.notice(text)
        onStep(.repaired(text))
    }

    /// Opens the directory as a start does, closes it, and says what happened. It changes the
    /// directory as a start would, so pass a copy.
    package static func trial(_ settings: ReplicaSettings) -> StartOutcome {
        var opening = ReplicaOpening(settings)
        var repairs: [String] = []
        var isRebuilt: Bool = false
        opening.onStep = { step in
            switch step {
            case .rebuiltKeyspace: isRebuilt = true
            case .repaired(let text): repairs.append(text)
            }
        }
        do {
            let cause: String = try opening.causeOfRebuild()
            let opened: OpenedReplica = try opening.open()
            defer { opened.keyspace.stop() }
            opened.log.close()
            if opened.isNew { isRebuilt = false }
            if isRebuilt, repairs.isEmpty {
                repairs.append("\(opening.keyspaceFile) \(cause), and is rebuilt")
            }
            _ = opened.directory.readVersion { repairs.append($0) }
            return try opening.outcome(opened, repairs: repairs)
        } catch {
            let failure = ReplicaFailure(wrapping: error)
            return StartOutcome(kind: .refuses, reasons: [failure.description], failure: failure)
        }
    }

    /// Explains a rebuild that logs no damage, should there be one.
    private func causeOfRebuild() throws -> String {
        guard FileSystem.exists(keyspaceFile) else { return "is missing" }
        return try KeyspaceMark.read(directory: directory.keyspace) == nil
            ? "has no intact boot mark beside it"
            : "is empty, or older than the snapshots and the log"
    }

    private func outcome(_ opened: OpenedReplica, repairs: [String]) throws -> StartOutcome {
        if let reason = try reasonToWait(opened) {
            return StartOutcome(kind: .waits, reasons: [reason])
        }
        if opened.isDivergent || opened.initial.lost != nil {
            let earlier: String = "the log still lacks entries that earlier damage cost"
            return StartOutcome(kind: .catchesUp, reasons: repairs.isEmpty ? [earlier] : repairs)
        }
        if !repairs.isEmpty { return StartOutcome(kind: .repairs, reasons: repairs) }
        let applied: UInt64 = opened.keyspace.appliedIndex
        let isNeeded: Bool = opened.cluster.membership.depends(on: opened.memberID)
        return StartOutcome(
            kind: .opens, canRebuild: try applied == 0 || !isNeeded || canRebuild(through: applied))
    }

    private func reasonToWait(_ opened: OpenedReplica) throws -> String? {
        if opened.memberID == 0 { return "\(directory.path) has neither a log nor a state" }
        if directory.hasConflict { return "its committed log conflicts with a leader's" }
        let mayBeAdded: Bool = opened.initial.entries.contains {
            $0.kind == .membership && $0.index > opened.initial.applied
        }
        guard !mayBeAdded, !opened.cluster.members.isEmpty,
            opened.cluster.member(opened.memberID) == nil
        else { return nil }
        return "\(directory.identity) names member \(ReplicaDirectory.digits(opened.memberID)),"
            + " which is not in the cluster"
    }
}
