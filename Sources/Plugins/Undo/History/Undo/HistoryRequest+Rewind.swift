import Basics
import Documents
import Kinds
import Objects
import Rewinding

extension HistoryRequest {
    /// Puts a namespace or the cluster back to a point in time, or takes back one action.
    func rewind() async throws(APIError) -> JSON {
        let (namespace, change) = try query.rewindScope()
        // A duration is counted from the first attempt.
        var base: Int64?
        for _ in 0..<StagedCommit.attemptsMax {
            let past = try await openPast()
            let reader = try StateReader(self, past)
            var action: Action?
            if let change {
                let found: Action = try await self.action(change, past, reader.access)
                try await reader.add(found)
                try await reader.noteUnlinkedWrites(beside: found)
                (action, base) = (found, found.first.start - 1)
            } else {
                var ignored: [JSON] = []
                let reach: Int64 =
                    try await caller.readableRanges(in: try query.namespace(), past, &ignored).map(
                        \.oldest
                    ).max() ?? 0
                let target: Int64 =
                    if let base { base } else { try await query.target(past, reach) }
                try await reader.add(namespace: namespace, at: target)
                base = target
            }
            let outcome: Outcome = try await reader.decide()
            let advice: String = "nothing was changed, and --exclude leaves an object out"
            guard var result: JSON = try await perform(outcome, reader, advice: advice) else {
                continue
            }
            result["to"] = try await past.point(base ?? 0)
            result["command"] = action.map { .string($0.command) }
            return result
        }
        throw StagedCommit.contended
    }

    /// The answer to the call, or nil after a lost race.
    func perform(
        _ outcome: Outcome, _ reader: StateReader, advice: String?, for fence: OperationFence? = nil
    ) async throws(APIError) -> JSON? {
        let (showsSecrets, checks) = (try query.flag("showSecrets"), try query.flag("check"))
        guard query("plan") ?? outcome.fingerprint == outcome.fingerprint else {
            throw .refusal("an object has changed since the preview; nothing was undone")
        }
        // A restore or a move brings the data along.
        let warnings: [String] =
            undoCommand == "undo" ? try await DataWarnings(reader, outcome).sentences() : []
        try reader.memory.holdAnswer()
        try reader.memory.hold(
            bytes: UndoWriter.memoryBytes(
                for: outcome.writes, isOneCommit: reader.rewind.isOneCommit))
        var writer = try await UndoWriter(self, reader.past, outcome)
        writer.operation = fence.map { ($0, reader.receipt(of: outcome)) }
        let written: StagedCommit? = try await writer.write(
            isOneCommit: reader.rewind.isOneCommit, isDryRun: try query.flag("dryRun"),
            advice: advice)
        guard let commit: StagedCommit = written else { return nil }
        for change in commit.changes where showsSecrets && change.subject.kind == .secret {
            touched?.add("get", change.subject)
        }
        let remainders: [String] = wording.sentences(outcome.remainders)
        commit.notes = remainders + reader.omissions + outcome.notes + reader.notes + commit.notes
        if try query.flag("dryRun") {
            try await commit.conceal(reader.rewind.subjects, by: PastValues(self, reader.past))
        }
        var restarts: [JSON]?
        if checks { restarts = await check(commit, outcome, reader) }
        var result: JSON = commit.json(showsSecrets: showsSecrets, within: reader.memory.answer)
        result["plan"] = .string(outcome.fingerprint)
        result["consequences"] = .array((warnings + outcome.consequences).map(JSON.string))
        result["dataWarnings"] = .array(warnings.map(JSON.string))
        result["leftOut"] = .integer(Int64(outcome.remainders.count + reader.omissions.count))
        result["restarts"] = restarts.map(JSON.array)
        return result
    }

    private func action(_ revision: Int64, _ past: Past, _ access: ReadAccess)
        async throws(APIError)
        -> Action
    {
        _ = try await query.retained("change", past)
        if let action: Action = try await past.action(at: revision) {
            for write in action.writes where try await access.reach(write.subject) != nil {
                return action
            }
        }
        throw .refusal(
            "revision \(revision) is not a change that you can see; martlet changes lists them")
    }
}
