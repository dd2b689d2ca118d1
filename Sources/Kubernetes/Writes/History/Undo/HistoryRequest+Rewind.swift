import Basics
import Documents
import Kinds
import Objects
import Rewinding

extension HistoryRequest {
    private static let remaindersMax: Int = 5000

    /// Puts a namespace or the cluster back to a point in time, or takes back one action.
    func rewind() async throws(APIError) -> JSON {
        let (namespace, isWhole) = (try namespace(), try flag("allNamespaces"))
        let change: Int64? = try number("change")
        guard (query("to") == nil) != (change == nil) else {
            throw .badRequest("exactly one of to and change is required")
        }
        guard change == nil ? namespace.isEmpty == isWhole : namespace.isEmpty && !isWhole else {
            throw .badRequest(
                "to needs either namespace or allNamespaces, and change takes neither")
        }
        // A duration is counted from the first attempt.
        var base: Int64?
        for _ in 0..<StagedCommit.attemptsMax {
            let past = try await Past(store)
            let reader = try StateReader(self, past)
            var action: Action?
            if let change {
                let found: Action = try await self.action(change, past, reader.access)
                try await reader.add(found)
                (action, base) = (found, found.first.start - 1)
            } else {
                var ignored: [JSON] = []
                let reach: Int64 = try await readableRanges(past, &ignored).map(\.oldest).max() ?? 0
                let target: Int64 = if let base { base } else { try await self.target(past, reach) }
                try await reader.add(namespace: namespace, at: target)
                base = target
            }
            let outcome: Outcome = try await reader.decide()
            let advice: String = "nothing was changed, and --exclude leaves an object out"
            guard var result: JSON = try await perform(outcome, reader, advice: advice) else {
                continue
            }
            result["to"] = try await point(base ?? 0, past)
            result["command"] = action.map { .string($0.command) }
            return result
        }
        throw StagedCommit.contended
    }

    /// The answer to the call, or nil after a lost race.
    func perform(_ outcome: Outcome, _ reader: StateReader, advice: String?) async throws(APIError)
        -> JSON?
    {
        let (showsSecrets, checks) = (try flag("showSecrets"), try flag("check"))
        guard query("plan") ?? outcome.fingerprint == outcome.fingerprint else {
            throw Self.refusal("an object has changed since the preview; nothing was undone")
        }
        let written: StagedCommit? = try await UndoWriter(self, reader.past, outcome).write(
            isOneCommit: reader.rewind.isOneCommit, isDryRun: try flag("dryRun"), advice: advice)
        guard let commit: StagedCommit = written else { return nil }
        for change in commit.changes where showsSecrets && change.subject.kind == .secret {
            touched?.add("get", change.subject)
        }
        let remainders: [String] = sentences(outcome.remainders)
        commit.notes = remainders + reader.omissions + outcome.notes + reader.notes + commit.notes
        var restarts: [JSON]?
        if checks { restarts = await check(commit, outcome, reader) }
        var result: JSON = commit.json(showsSecrets: showsSecrets)
        result["plan"] = .string(outcome.fingerprint)
        result["leftOut"] = .integer(Int64(outcome.remainders.count + reader.omissions.count))
        result["restarts"] = restarts.map(JSON.array)
        return result
    }

    private func sentences(_ remainders: [Outcome.Remainder]) -> [String] {
        let shown: [String] = remainders.prefix(Self.remaindersMax).map {
            "\(place($0.name)) \($0.text)"
        }
        let rest: Int = remainders.count - shown.count
        return shown + (rest > 0 ? ["\(rest) more objects are left out"] : [])
    }

    /// With the namespace, unless that is the call's own.
    func place(_ name: ObjectName) -> String {
        let isElsewhere: Bool = !["", query("namespace")].contains(name.namespace)
        return name.description + (isElsewhere ? " in \(name.namespace)" : "")
    }

    /// Unlike a diff, a rewind does not settle for the oldest retained revision.
    private func target(_ past: Past, _ reach: Int64) async throws(APIError) -> Int64 {
        let text: String = query("to") ?? ""
        if case .time(let time)? = Moment(text, now: now), time > now {
            throw .badRequest("\(text) is in the future")
        }
        var notes: [JSON] = []
        let revision: Int64 = try await resolve("to", past, &notes)
        if let reason: String = notes.first?.stringValue { throw .expired(reason) }
        guard revision < reach else { return revision }
        let limit: String = try await retentionText(try await past.narrowed(to: try namespace()))
        throw .expired("\(text) is before the retained history; \(limit)")
    }

    private func action(_ revision: Int64, _ past: Past, _ access: ReadAccess)
        async throws(APIError)
        -> Action
    {
        _ = try await retained("change", past)
        if let action: Action = try await past.action(at: revision) {
            for write in action.writes where try await access.reach(write.subject) != nil {
                return action
            }
        }
        throw Self.refusal(
            "revision \(revision) is not a change that you can see; martlet changes lists them")
    }
}
