import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Store

/// The calls that copy the whole cluster: `plan` and `export`.
extension HistoryRequest {
    private static let copyBytesMax: Int = 512 << 20

    /// What would happen after the manifests, a drain or a loss of nodes. Writes nothing.
    func plan(_ manifests: [JSON]) async throws(APIError) -> JSON {
        guard let planner else { throw .unknownPath }
        var question = PlanQuestion()
        let past = try await Past(store)
        question.drained = try await drainedNodes(past)
        question.lost = try await lostNodes(past)
        var notes: [JSON] = []
        if !manifests.isEmpty {
            let commit: StagedCommit = try await applied(manifests, isDryRun: true)
            notes = commit.json(showsSecrets: false)["notes"]?.elements ?? []
            for change in commit.changes where change.after?.json != change.before?.json {
                guard let after: Object = change.after else { continue }
                question.changes.append((change.subject.key, after.encodeStored()))
            }
        } else if question.drained.isEmpty, question.lost.isEmpty {
            throw .badRequest("there is nothing to plan: give manifests, drain or lose")
        }
        var report: JSON = try await planner { [question] () async throws(APIError) in
            var whole: PlanQuestion = question
            whole.objects = try await copy(past, at: past.newest, hidesSecrets: true)
            return whole.bytes
        }
        let items: [JSON] = report["items"]?.elements ?? []
        let shown: [JSON] = try await readable(items)
        if shown.count < items.count { notes.append("objects that you may not read are left out") }
        report["items"] = .array(shown)
        report["settles"] = .bool(
            report["quiet"] == true && shown.allSatisfy { $0["settles"] == true })
        report["notes"] = .array(notes + (report["notes"]?.elements ?? []))
        report["revision"] = .integer(past.newest)
        return report
    }

    /// Every object at one revision, for `martlet fork`.
    func export(_ past: Past) async throws(APIError) -> JSON {
        for verb in ["get", "list"] {
            try await authorizer.require(user, AccessRequest(verb: verb, group: "*", resource: "*"))
        }
        var notes: [JSON] = []
        let revision: Int64 = try await resolve("at", past, &notes)
        if let problem: String = notes.first?.stringValue { throw .badRequest(problem) }
        for kind in Kinds.all { touched?.add("list", ObjectName(kind, namespace: "", name: "")) }
        let items: [JSON] = try await copy(past, at: revision, hidesSecrets: false).map {
            ["key": .string(Base64.encode($0.key)), "value": .string(Base64.encode($0.value))]
        }
        return ["revision": .integer(revision), "items": .array(items)]
    }

    private func drainedNodes(_ past: Past) async throws(APIError) -> [String] {
        let names: Set<Substring> = Set(query("drain")?.split(separator: ",") ?? [])
        for node in names.sorted() {
            let name = ObjectName(.node, namespace: "", name: String(node))
            try await requireRead("get", name)
            guard try await past.value(name.key, at: past.newest) != nil else {
                throw .notFound(.node, name.name)
            }
        }
        return names.sorted().map(String.init)
    }

    private func lostNodes(_ past: Past) async throws(APIError) -> [String] {
        guard let text: String = query("lose") else { return [] }
        try await requireRead("list", ObjectName(.node, namespace: "", name: ""))
        let selector: LabelSelector
        do { selector = try LabelSelector(parsing: text) } catch {
            throw .badRequest("lose: \(error.message)")
        }
        var names: [String] = []
        try await scan(ResourceKind.node.prefix(), past, at: past.newest) { stored in
            guard let node = try? Object.decode(stored, as: .node) else { return }
            if selector.matches(node) { names.append(node.name) }
        }
        guard !names.isEmpty, !selector.isEverything else {
            throw .badRequest("lose: no node has the labels \"\(text)\"")
        }
        return names
    }

    private func scan(
        _ keys: KeyRange, _ past: Past, at revision: Int64, _ visit: (KeyValue) -> Void
    )
        async throws(APIError)
    {
        var request = RangeRequest(keys, limit: 500, revision: revision)
        request.isSerializable = past.isLocal
        var bytes: Int = 0
        while true {
            let page: RangeResponse
            do { page = try await store.range(request) } catch { throw APIError(error) }
            bytes += page.keyValues.reduce(0) { $0 + $1.value.count }
            guard bytes <= Self.copyBytesMax else {
                throw .tooLarge("the cluster's objects take over \(Self.copyBytesMax >> 20) MiB")
            }
            page.keyValues.forEach(visit)
            guard page.more, let last: KeyValue = page.keyValues.last else { return }
            request.range.start = last.key + [0]
        }
    }

    /// All objects but Events. A hidden Secret keeps its keys, on which pods depend.
    private func copy(_ past: Past, at revision: Int64, hidesSecrets: Bool) async throws(APIError)
        -> [PlanQuestion.Stored]
    {
        let (events, secrets) = (ResourceKind.event.prefix(), ResourceKind.secret.prefix())
        var objects: [PlanQuestion.Stored] = []
        try await scan(.prefix(Bytes("/registry/".utf8)), past, at: revision) { stored in
            if events.contains(stored.key) { return }
            guard hidesSecrets, secrets.contains(stored.key) else {
                return objects.append((stored.key, stored.value))
            }
            guard var secret = try? Object.decode(stored, as: .secret) else { return }
            for key in secret.json["data"]?.objectValue?.keys ?? [] {
                secret.json.set("", at: "data", key)
            }
            objects.append((stored.key, secret.encodeStored()))
        }
        return objects
    }

    /// An item needs `get` on its object, and `list` on pods if it names any.
    private func readable(_ items: [JSON]) async throws(APIError) -> [JSON] {
        var known: [AccessRequest: Bool] = [:]
        var shown: [JSON] = []
        for item in items {
            func text(_ key: String) -> String { item[key]?.stringValue ?? "" }
            let resource: [Substring] = text("resource").split(separator: ".", maxSplits: 1)
            var needed: [AccessRequest] = [
                AccessRequest(
                    verb: "get", group: String(resource.dropFirst().first ?? ""),
                    resource: String(resource.first ?? ""), namespace: text("namespace"),
                    name: text("name"))
            ]
            for pod in item["pods"]?.elements ?? [] {
                let namespace: String = pod["namespace"]?.stringValue ?? ""
                needed.append(AccessRequest(verb: "list", resource: "pods", namespace: namespace))
            }
            for access in needed where known[access] == nil {
                known[access] = try await authorizer.allows(user, access)
            }
            if needed.allSatisfy({ known[$0] == true }) { shown.append(item) }
        }
        return shown
    }
}
