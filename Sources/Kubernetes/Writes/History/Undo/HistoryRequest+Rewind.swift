import Basics
import Documents
import Kinds
import Objects

extension HistoryRequest {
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
            let rewind = try Rewind(self, past)
            var action: Action?
            if let change {
                let found: Action = try await self.action(change, past, rewind.sight)
                try await rewind.consider(found)
                (action, base) = (found, found.first.start - 1)
            } else {
                var ignored: [JSON] = []
                let reach: Int64 = try await readableRanges(past, &ignored).map(\.oldest).max() ?? 0
                let target: Int64 = if let base { base } else { try await self.target(past, reach) }
                try await rewind.consider(namespace: namespace, at: target)
                base = target
            }
            let plan: UndoPlan = try await rewind.finish()
            plan.advice = "nothing was changed, and --exclude leaves an object out"
            guard var result: JSON = try await perform(plan) else { continue }
            result["to"] = try await point(base ?? 0, past)
            result["command"] = action.map { .string($0.command) }
            return result
        }
        throw StagedCommit.contended
    }

    /// The answer to the call, or nil after a lost race.
    func perform(_ plan: UndoPlan) async throws(APIError) -> JSON? {
        let showsSecrets: Bool = try flag("showSecrets")
        guard query("plan") ?? plan.fingerprint == plan.fingerprint else {
            throw Self.refusal("an object has changed since the preview; nothing was undone")
        }
        guard let commit: StagedCommit = try await plan.write(isDryRun: try flag("dryRun")) else {
            return nil
        }
        for change in commit.changes where showsSecrets && change.subject.kind == .secret {
            touched?.add("get", change.subject)
        }
        var result: JSON = commit.json(showsSecrets: showsSecrets)
        result["plan"] = .string(plan.fingerprint)
        return result
    }

    /// Unlike a diff, a rewind does not settle for the oldest retained revision.
    private func target(_ past: Past, _ reach: Int64) async throws(APIError) -> Int64 {
        let text: String = query("to") ?? ""
        if case .time(let time)? = Moment(text, now: .now()), time > .now() {
            throw .badRequest("\(text) is in the future")
        }
        var notes: [JSON] = []
        let revision: Int64 = try await resolve("to", past, &notes)
        if let reason: String = notes.first?.stringValue { throw .expired(reason) }
        guard revision < reach else { return revision }
        let limit: String = try await retentionText(try await past.narrowed(to: try namespace()))
        throw .expired("\(text) is before the retained history; \(limit)")
    }

    private func action(_ revision: Int64, _ past: Past, _ sight: Sight) async throws(APIError)
        -> Action
    {
        _ = try await retained("change", past)
        if let action: Action = try await past.action(at: revision) {
            for write in action.writes where try await sight.reach(write.subject) != nil {
                return action
            }
        }
        throw Self.refusal(
            "revision \(revision) is not a change that you can see; martlet changes lists them")
    }
}
