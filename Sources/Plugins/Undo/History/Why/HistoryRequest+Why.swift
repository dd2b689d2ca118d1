import Basics
import Diagnosis
import Documents
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import Rewinding

extension HistoryRequest {
    /// What is broken in an object, a namespace or the cluster, and which change caused it.
    func why() async throws(APIError) -> JSON {
        let scope = try await findingScope()
        let (limit, skipsCauses) = (try query.limit(default: 500), try query.flag("skipCauses"))
        let pods = try await cachedPods(in: scope.home)
        let past = try await openPast()
        let earlier = try await query.retained("revision", past)
        let revision = earlier ?? pods?.revision ?? past.newest
        let time = earlier == nil ? now : try await past.time(at: revision) ?? now
        let readable = ReadablePast(
            past: past, access: ReadAccess(self, past), values: PastValues(self, past),
            quoted: earlier)
        if let earlier { try await readable.values.require(in: scope.home, at: earlier) }
        if case .object(let id) = scope {
            try await readable.access.require(ObjectName(id), at: revision)
        } else {
            var ignored: [JSON] = []
            _ = try await caller.readableRanges(in: scope.home, past, &ignored)
        }

        var loader = ViewLoader(readable, at: revision, now: time)
        try await loader.load(scope.home, pods: pods?.objects)
        if let subject = scope.subject { try await loader.add(subject) }
        if LocalRegistryRecord.isNeeded(for: loader.view) {
            try await loader.add(LocalRegistryRecord.id)
        }
        var observer = Observer(self, readable, at: revision, isPast: earlier != nil)
        loader.view = try await observer.completing(loader.view, in: scope.home)
        if try await loader.addCallees() { try await observer.addNodes(of: loader.view) }
        try await loader.loadReferrers(to: scope)
        loader.view.allowsComparisons = true
        let releases = try await readable.troubledReleases(in: loader.view, at: revision)
        let changedInputs = try await InputChangeSearch(
            readable, revisions: min(past.oldest, revision)...revision
        ).changes(in: loader.view)
        loader.view.observations.releases = releases
        loader.view.observations.changedInputs = changedInputs
        var assessment = try await ScopedAssessment(loader, scope)
        try await assessment.traceDependencies(readable, at: revision)
        if !skipsCauses {
            try await assessment.add(
                try await assessment.loader.namesakes(for: assessment.findings))
        }
        loader = assessment.loader
        let found: [Finding] = assessment.findings
        if found.isEmpty, let subject = scope.subject, loader.view[subject] == nil,
            try await readable.mayRead(subject, at: revision)
        {
            var error = APIError.notFound(subject.kind, subject.name)
            if !subject.namespace.isEmpty { error.message += " in namespace \(subject.namespace)" }
            throw error
        }

        let logs = skipsCauses ? [:] : try await observer.logs(of: found.prefix(limit))
        var items: [JSON]
        repeat {
            let causes = CauseReport(self, readable, loader.view, at: revision, scope)
            items = try await Self.items(found.prefix(limit), logs, skipsCauses ? nil : causes)
        } while try await loader.loadMissed()
        let complaints: [Finding] =
            skipsCauses ? [] : try await observer.complaints(of: assessment.working)
        let (kinds, reasons) = Self.gaps(of: loader, scope)
        let unchecked = Set(kinds + observer.unchecked).sorted()
        var notes = reasons + observer.notes
        if items.count < found.count {
            notes.append("only the first \(items.count) of \(found.count) findings are shown")
        }
        return [
            "revision": .integer(revision), "count": .integer(Int64(found.count)),
            "items": .array(items), "unchecked": .array(unchecked.map(JSON.string)),
            "notes": .array(notes.map(JSON.string)),
            "waiting": Self.sentences(assessment.waits),
            "remarks": Self.sentences(complaints + assessment.remarks),
            "outdatedImages": Self.sentences(
                assessment.remarks.filter { $0.reason == Finding.outdatedImage }),
            "checked": .string(loader.view.coverage(of: scope.subject)),
        ]
    }

    private static func items(
        _ findings: ArraySlice<Finding>, _ logs: [String: JSON], _ causes: CauseReport?
    ) async throws(APIError) -> [JSON] {
        var items: [JSON] = []
        var budget = SizeBudget.answer
        for unread in findings where !budget.isSpent {
            let lines: [JSON] = logs[unread.id]?["lines"]?.elements ?? []
            let finding: Finding = unread.weighing(log: lines.compactMap(\.stringValue))
            var item = finding.json
            let pods = finding.sources.filter { $0.kind == .pod && !$0.name.isEmpty }
            item["pods"] = .array(pods.map { .string($0.name) })
            item["cause"] = try await causes?.cause(of: finding)
            item["log"] = logs[finding.id]
            budget.charge(item)
            items.append(item)
        }
        return items
    }

    private static func sentences(_ all: [Finding]) -> JSON {
        let shown = all.prefix(20).map(\.message)
        let rest = all.count > shown.count ? ["and \(all.count - shown.count) more"] : []
        return .array((shown + rest).map(JSON.string))
    }

    private func findingScope() async throws(APIError) -> FindingScope {
        guard query("resource") == nil, query("name") == nil else {
            let subject = try query.subject()
            guard !subject.name.isEmpty else { throw .badRequest("name must not be empty") }
            try await caller.requireRead("get", subject)
            return subject.kind == .namespace
                ? .namespace(subject.name) : .object(ObjectID(subject))
        }
        let namespace = try query.namespace()
        return namespace.isEmpty ? .cluster : .namespace(namespace)
    }

    /// Most of a cluster is pods, and those of the cache share what they have in common. All else
    /// is then read from the store at their revision.
    private func cachedPods(in namespace: String) async throws(APIError) -> CachedList? {
        let all = ObjectName(.pod, namespace: namespace, name: "")
        guard query("revision") == nil, try await caller.may(all.access("list")) else { return nil }
        let selector = ObjectSelector(.pod, namespace: namespace.isEmpty ? nil : namespace)
        do { return try await pipeline.cache.list(selector, .current) } catch {
            throw APIError(error)
        }
    }

    /// The kinds that were not examined in full, and the sentences that say why.
    private static func gaps(of loader: ViewLoader, _ scope: FindingScope) -> ([String], [String]) {
        var kinds = loader.denied + loader.damaged.keys
        var notes = loader.damaged.values.sorted()
        if !loader.denied.isEmpty {
            let list = loader.denied.map(\.plural).sorted().joined(separator: ", ")
            notes.append("not checked, for lack of permission to list them: \(list)")
        }
        if let kind = scope.subject?.kind, !DiagnosisView.kinds.contains(kind) {
            kinds.append(kind)
            notes.append(
                "no rule examines \(kind.qualifiedPlural) beyond their conditions; "
                    + "ask about the namespace too")
        }
        return (kinds.map(\.qualifiedPlural).sorted(), notes)
    }
}
