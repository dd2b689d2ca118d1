import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Rewinding
import Store
import Views

extension HistoryRequest {
    /// What would happen after the manifests, a drain or a loss of nodes. Writes nothing.
    func plan(_ manifests: [JSON]) async throws(APIError) -> JSON {
        var question = PlanQuestion()
        let past = try await Past(store)
        question.drained = try await drainedNodes(past)
        question.lost = try await lostNodes(past)
        var notes: [JSON] = []
        if let commit: StagedCommit = try await dryRun(of: manifests, past) {
            notes = commit.json(showsSecrets: false, withItems: false)["notes"]?.elements ?? []
            question.add(commit.changes)
        } else if question.drained.isEmpty, question.lost.isEmpty {
            throw .badRequest("there is nothing to plan: give manifests, drain or lose")
        }
        question.namespaces.formUnion(
            try await namespaces(withPodsOn: Set(question.drained + question.lost), past))
        var report: JSON = try await rehearse(question, past)
        let items: [JSON] = report["items"]?.elements ?? []
        let shown: [JSON] = try await caller.readable(items)
        let findings: [JSON] = try await caller.readable(findings: report["findings"])
        if shown.count < items.count || findings.count < report["findings"]?.elements.count ?? 0 {
            notes.append("objects that you may not read are left out")
        }
        report["items"] = .array(shown)
        report["findings"] = .array(findings)
        report["assumptions"] = .array(try await caller.readableAssumptions(of: report))
        report["doubts"] = nil
        let warnings: [JSON] = try await caller.readable(report["warnings"]?.elements ?? [])
        report["settles"] = .bool(
            report["quiet"] == true && (shown + warnings).allSatisfy { $0["settles"] != false })
        report["notes"] = .array(notes + (report["notes"]?.elements ?? []))
        report["warnings"] = .array(warnings.compactMap { $0["message"] })
        report["revision"] = .integer(past.newest)
        return report
    }

    /// The report on a copy of the cluster, which is not yet cut down to what the user may read.
    func rehearse(_ question: PlanQuestion, _ past: Past) async throws(APIError) -> JSON {
        guard let planner else { throw .unknownPath }
        var question: PlanQuestion = question
        // Admission reads a policy's parameters whenever a trial creates a pod.
        for kind: ResourceKind in [
            .validatingAdmissionPolicyBinding, .mutatingAdmissionPolicyBinding,
        ] {
            for binding in try await past.objects(kind, in: "", maySkip: { _ in true }) {
                let home: String? = binding.json.path("spec", "paramRef", "namespace")?.stringValue
                if let home, !home.isEmpty { question.namespaces.insert(home) }
            }
        }
        if let namespaces: Set<String> = TrialReach(question).namespaces {
            let report: JSON = try await planner(user.tenant) { () async throws(APIError) in
                try await PartialCopy.complete(question, in: namespaces, past).bytes
            }
            guard let spent: Int64 = report[PlanQuestion.needsWholeCopy]?.intValue else {
                return report
            }
            question.spentMilliseconds = UInt64(clamping: spent)
        }
        return try await planner(user.tenant) { () async throws(APIError) in
            var whole: PlanQuestion = question
            whole.objects = try await copy(past, at: past.newest, hidesSecrets: true)
            return whole.bytes
        }
    }

    /// The admitted writes of the manifests, if there are any.
    private func dryRun(of manifests: [JSON], _ past: Past) async throws(APIError) -> StagedCommit?
    {
        let deletes: Bool = try query.flag("delete")
        let (manager, release): (String?, String?) = (query("fieldManager"), query("helmRelease"))
        let options: Int = [deletes, manager != nil, release != nil].count { $0 }
        guard options <= 1 else {
            throw .badRequest("give at most one of delete, fieldManager and helmRelease")
        }
        guard !manifests.isEmpty else {
            // Generic clients add a field manager to every POST.
            if !deletes, release == nil { return nil }
            throw .badRequest("delete and helmRelease need manifests")
        }
        if deletes { return try await deletion(of: manifests, past) }
        if let release { return try await upgrade(of: release, to: manifests, past) }
        guard (1...128).contains(manager?.utf8.count ?? 1) else {
            throw .badRequest("fieldManager must have 1 to 128 bytes")
        }
        let commit: StagedCommit = try await applied(
            manifests, isDryRun: true, manager: manager ?? Self.applyManager, definesKinds: true)
        if let manager { Self.noteConflicts(in: commit, of: manager) }
        if manager != Self.helmManager {
            for name in commit.changes.compactMap({ $0.before?.annotation(HelmRecord.nameKey) }) {
                commit.notes.append(
                    "fields that Helm set stay, even if the manifests lack them; "
                        + "--helm-release \(name) plans an upgrade")
            }
        }
        return commit
    }

    /// The dry run is forced, and the real apply may not be.
    static func noteConflicts(in commit: StagedCommit, of manager: String) {
        for change in commit.changes {
            let after: [JSON] = change.after?.metadata["managedFields"]?.elements ?? []
            let losers: [String] = (change.before?.metadata["managedFields"]?.elements ?? [])
                .filter { entry in
                    !after.contains {
                        $0["manager"] == entry["manager"] && $0["fieldsV1"] == entry["fieldsV1"]
                    }
                }
                .compactMap { $0["manager"]?.stringValue }.filter { $0 != manager }
            guard !losers.isEmpty else { continue }
            commit.notes.append(
                "\(change.subject) has fields that \(Set(losers).sorted().joined(separator: ", ")) "
                    + "set; a server-side apply, as in Helm 4, fails without --force-conflicts")
        }
    }

    private func deletion(of manifests: [JSON], _ past: Past) async throws(APIError) -> StagedCommit
    {
        guard manifests.count <= StagedCommit.objectsMax else {
            throw .tooLarge("a plan takes at most \(StagedCommit.objectsMax) objects")
        }
        let commit = StagedCommit(self, manager: Self.applyManager, isDryRun: true)
        for (kind, name, _) in try place(manifests) {
            try await caller.requireRead("get", name)
            guard let object: Object = try await past.object(name, at: past.newest) else {
                throw .notFound(kind, name.name)
            }
            try await commit.delete(object)
        }
        return commit
    }

    private func namespaces(withPodsOn nodes: Set<String>, _ past: Past) async throws(APIError)
        -> Set<String>
    {
        guard !nodes.isEmpty else { return [] }
        let excerpt = Excerpt([["spec", "nodeName"]])
        var found: Set<String> = []
        try await past.scan(RangeRequest(ResourceKind.pod.prefix(), revision: past.newest)) {
            let node: String = CoreV1.Pod(excerpt.json(of: $0.value)).spec.nodeName
            if nodes.contains(node) { found.insert(TrialReach.home($0.key)) }
        }
        return found
    }

    private func drainedNodes(_ past: Past) async throws(APIError) -> [String] {
        let names: Set<Substring> = Set(query("drain")?.split(separator: ",") ?? [])
        for node in names.sorted() {
            let name = ObjectName(.node, namespace: "", name: String(node))
            try await caller.requireRead("get", name)
            guard try await past.value(name.key, at: past.newest) != nil else {
                throw .notFound(.node, name.name)
            }
        }
        return names.sorted().map(String.init)
    }

    private func lostNodes(_ past: Past) async throws(APIError) -> [String] {
        guard let text: String = query("lose") else { return [] }
        try await caller.requireRead("list", ObjectName(.node, namespace: "", name: ""))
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
}
