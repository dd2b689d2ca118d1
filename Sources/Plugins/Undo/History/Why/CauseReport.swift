import Basics
import Diagnosis
import Documents
import Identity
import Journal
import Kinds
import Objects
import Rewinding

/// Gives the `cause` of each finding of one call: the change, its author and the way back.
final class CauseReport {
    /// How much history is read, in bytes. The last step is only for a single object.
    private static let depths: [Int] = [1 << 20, 16 << 20, 256 << 20]
    private static let objectsExaminedMax: Int = 200_000
    private static let findingsMax: Int = 50
    /// Others depend on these, and people edit them by deleting them and creating them again.
    private static let neededKinds: [ResourceKind] = [.configMap, .secret, .service]
    /// An application is made of these. Removing a broken one does not make it work.
    private static let applicationKinds: [ResourceKind] =
        neededKinds + CauseSearch.workloadKinds + [.persistentVolumeClaim]
    private static let replacementSecondsMax: Int64 = 600

    private let request: HistoryRequest
    private let readable: ReadablePast
    private let view: DiagnosisView
    private let revision: Int64
    private let isForObject: Bool
    private let history: CauseHistory
    private var depths: ArraySlice<Int>
    private var search: CauseSearch?
    private let circumstances: CircumstanceSearch
    private var searchCount: Int = 0
    /// By their numbers, those of which the caller may see a part.
    private var actions: [Int64: VisibleAction] = [:]
    private var partlyHidden: Set<Int64> = []
    private var undos: [Int64: Result<Outcome, APIError>] = [:]
    /// By revision and scope, the findings that the objects alone gave.
    private var earlier: [Int64: [ObjectID: [Finding]]] = [:]

    init(
        _ request: HistoryRequest, _ readable: ReadablePast, _ view: DiagnosisView,
        at revision: Int64, _ scope: FindingScope
    ) {
        (self.request, self.readable, self.view) = (request, readable, view)
        self.revision = revision
        if case .object = scope { isForObject = true } else { isForObject = false }
        depths = Self.depths.dropLast(isForObject ? 0 : 1)
        history = CauseHistory(readable.past, at: revision, around: scope.home)
        circumstances = CircumstanceSearch(
            view, readable, revisions: min(readable.past.oldest, revision)...revision,
            budget: Self.objectsExaminedMax)
    }

    private var scan: WriteScan { history.scan }

    func cause(of finding: Finding) async throws(APIError) -> JSON {
        func unknown(_ note: String) -> JSON { ["certainty": "unknown", "note": .string(note)] }
        let external: JSON? = finding.origin.outsideCause.map {
            ["certainty": "unknown", "external": true, "note": .string($0)]
        }
        let advice = isForObject ? "" : "; it goes further if you ask about this object alone"
        do throws(APIError) {
            let limit = unknown("the search has reached its limit" + advice)
            // This needs no search, so no limit applies.
            if case .outside = finding.origin, let external { return external }
            searchCount += 1
            guard searchCount <= Self.findingsMax else { return limit }
            var json: JSON
            var likely: Suspect?
            switch try await verdict(on: finding) {
            case .certain(let suspect): return try await describe(suspect, finding, isCertain: true)
            case .likely(let suspect):
                (json, likely) = (try await describe(suspect, finding, isCertain: false), suspect)
            case .ambiguous(let changes):
                let list = changes.suffix(10).map { String($0) }.joined(separator: ", ")
                json = unknown("several changes could explain it, such as \(list)")
            case .unprompted, .outside:
                if let external { return external }
                json = unknown("no change that you can see is proven to be the cause")
            case .older where scan.position <= readable.past.oldest:
                if let external { return external }
                json = unknown("no change in the retained history is proven to be the cause")
            case .older, .tooCostly: json = limit
            }
            let isComplete = try await addCandidates(to: &json, finding, besides: likely)
            if !isComplete, likely == nil { json["note"] = limit["note"] }
            return json
        } catch {
            // The message names a key, which may be another tenant's.
            guard error.reason == Past.unreadable else { throw error }
            searchCount = Self.findingsMax
            return unknown("the history holds a value that cannot be read")
        }
    }

    private func verdict(on finding: Finding) async throws(APIError) -> CauseSearch.Verdict {
        while true {
            let verdict = try await search?.cause(of: finding) ?? .older
            if try await history.include(search?.sought ?? []) {
                try await prepareSearch()
                continue
            }
            guard needsMoreHistory(verdict), try await readFurther() else { return verdict }
        }
    }

    /// False if the history or the budget has ended.
    private func readFurther() async throws(APIError) -> Bool {
        guard scan.position > readable.past.oldest, let depth = depths.popFirst() else {
            return false
        }
        try await history.read(bytes: depth)
        try await prepareSearch()
        return true
    }

    private func prepareSearch() async throws(APIError) {
        search = CauseSearch(
            view, try await visibleTouches(), readable, budget: Self.objectsExaminedMax)
    }

    /// Lists the changes since the finding's object last worked. Beside a likely cause, only images
    /// count, and what came just before the failure and has not been weighed. Returns false if a
    /// limit has cut the list short.
    private func addCandidates(to json: inout JSON, _ finding: Finding, besides likely: Suspect?)
        async throws(APIError) -> Bool
    {
        let found = try await circumstances.circumstances(of: finding, before: likely)
        let (onset, weighed) = (found.onset, Set([finding.object] + finding.related))
        let start = try await readable.past.revision(at: onset.period.lowerBound)
        let floor = max(onset.worked?.started ?? 0, readable.past.oldest)
        // Without a likely cause, what happened anywhere at that time is listed too.
        let end = try await readable.past.revision(at: onset.period.upperBound)
        if try await history.include(
            found.neighbourhood.members, namespaces: found.neighbourhood.namespaces,
            period: likely == nil ? start...max(start, end) : nil)
        {
            try await prepareSearch()
        }
        while true {
            let list = CandidateList(circumstances: found, actions: actions, readable: readable)
            let all = try await list.all().filter { one in
                guard let likely else { return true }
                if one.image != nil { return true }
                return one.standing(onset) == .timely && one.revisions.lowerBound != likely.change
                    && !weighed.contains(one.object)
            }
            let (shown, count) = Candidate.nearest(all, to: onset)
            let isFull = likely != nil || shown.count == Candidate.shownMax
            let isRead = scan.position <= floor || isFull && scan.position <= start
            if !isRead, try await readFurther() { continue }
            var items: [JSON] = []
            for candidate in shown { items.append(try await list.json(candidate)) }
            json["candidates"] = .array(items)
            json["candidateCount"] = .integer(Int64(count))
            json["lastWorked"] = onset.worked.map { .string($0.time.rfc3339) }
            return isRead && found.isComplete
        }
    }

    /// Also if the change may have begun before the part that was read.
    private func needsMoreHistory(_ verdict: CauseSearch.Verdict) -> Bool {
        switch verdict {
        case .older: return true
        case .certain(let suspect), .likely(let suspect):
            guard let action = actions[suspect.change]?.action else { return false }
            return history.mayCut(action)
        default: return false
        }
    }

    /// A command that only creates what another has just deleted gets one touch for both.
    private func visibleTouches() async throws(APIError) -> [Touch] {
        var touches: [Touch?] = []
        var deletions: [ObjectID: (index: Int, write: ClientWrite)] = [:]
        actions = [:]
        for action in Action.group(scan.writes) {
            let number = action.first.start
            for writes in action.writesByObject {
                let (first, last) = (writes[0], writes[writes.count - 1])
                guard try await readable.access.reach(first.subject)?.oldest ?? .max < first.start
                else {
                    partlyHidden.insert(number)
                    continue
                }
                actions[number, default: VisibleAction(action: action)].objects.append(writes)
                let id = ObjectID(first.subject)
                var start = first.start
                if let (index, deletion) = deletions.removeValue(forKey: id), first.isCreation,
                    writes.count == action.writes.count, deletion.start < start,
                    first.time <= deletion.time.adding(seconds: Self.replacementSecondsMax)
                {
                    (touches[index], start) = (nil, deletion.start)
                }
                if first.isDeletion, last.isDeletion, Self.neededKinds.contains(id.kind) {
                    deletions[id] = (touches.count, first)
                }
                touches.append(
                    Touch(
                        change: number, object: id, revisions: start...last.revision,
                        time: first.time))
            }
        }
        return touches.compactMap(\.self)
    }

    private func describe(_ suspect: Suspect, _ finding: Finding, isCertain: Bool)
        async throws(APIError) -> JSON
    {
        guard let visible = actions[suspect.change] else {
            throw .internalError("change \(suspect.change) was not among those read")
        }
        let action = visible.action
        let (first, all) = (action.first, action.writesByObject)
        let touched = Set(suspect.touches.map(\.object))
        let culprits = all.filter { touched.contains(ObjectID($0[0].subject)) }
        let shown = culprits.prefix(VisibleAction.objectsShownMax)
        var json = visible.json(showing: shown)
        json["certainty"] = isCertain ? "certain" : "likely"
        // A bare pod would not come back from an eviction.
        let kind = finding.object.kind
        let isInput = touched.allSatisfy { $0.kind == .configMap || $0.kind == .secret }
        let keepsValues = isInput && !isCertain && kind != .pod
        let keepsTemplate = kind == .statefulSet && touched.contains(finding.object)
        let flags = keepsValues || keepsTemplate ? " --restart" : ""
        if suspect.before < first.start - 1 {
            let id = ObjectID(first.subject)
            json["objects"] = .array(
                shown.map {
                    MergePatch.apply(["operation": "replaced"], to: HistoryRequest.summary($0))
                })
            var note = try await missingRight("update", first.subject)
            if note == nil { note = try await earlierFault(of: finding, before: suspect) }
            if let note {
                json["note"] = .string(note)
                return json
            }
            json["toRevision"] = .integer(suspect.before)
            json["undo"] = .string(
                "martlet undo \(id) -n \(id.namespace) --to-revision \(suspect.before)" + flags)
            return json
        }
        var note = Self.futility(ofUndoing: culprits.map { $0[0] }, finding, isCertain: isCertain)
        if note == nil {
            note = try await obstacle(toUndoing: action, culprits.map { $0[0].subject }, finding)
        }
        if note == nil { note = try await earlierFault(of: finding, before: suspect) }
        if let note {
            json["note"] = .string(note)
            return json
        }
        json["undo"] = .string("martlet undo --change \(first.start)" + flags)
        let others = all.count { $0[0].record == nil } - shown.count
        if others > 0 {
            let objects = others == 1 ? "one more object" : "\(others) more objects"
            json["note"] = .string("the change wrote \(objects), which the undo takes back too")
        }
        return json
    }

    /// Why removing what these writes created would not mend the finding's object; else nil.
    private static func futility(
        ofUndoing writes: [ClientWrite], _ finding: Finding, isCertain: Bool
    ) -> String? {
        let ids = writes.map { ObjectID($0.subject) }
        guard let id = ids.first, writes.allSatisfy(\.isCreation), !ids.contains(finding.object)
        else { return nil }
        if finding.isOfUnboundClaim, id.kind == .statefulSet {
            return "an undo would leave the claim; to change it, delete it and \(id), and create "
                + "that with other volumeClaimTemplates"
        }
        guard isCertain, ids.allSatisfy({ neededKinds.contains($0.kind) }) else { return nil }
        return "an undo would only remove \(id), which \(finding.object) needs"
    }

    /// Why `martlet undo --change` would not put these objects back; nil if it would.
    private func obstacle(toUndoing action: Action, _ names: [ObjectName], _ finding: Finding)
        async throws(APIError)
        -> String?
    {
        let number = action.first.start
        guard !partlyHidden.contains(number) else {
            return "to undo it, you need permission to read all that it wrote"
        }
        let result = if let known = undos[number] { known } else { await decideUndo(of: action) }
        undos[number] = result
        switch result {
        case .failure(let error):
            guard [403, 409, 413, 429].contains(error.code) else { throw error }
            return "it cannot be undone alone: \(error.message)"
        case .success(let outcome):
            let created: [ObjectName] = action.writes.filter(\.isCreation).map(\.subject)
            let unwritten = names.filter { outcome.write(to: $0) == nil }
            if let left = outcome.remainders.first(where: { unwritten.contains($0.name) }) {
                // The remainder's advice would be to remove it, which mends nothing.
                guard created.contains(left.name) else {
                    return "in an undo, \(left.name) \(left.text)"
                }
                return "in an undo, \(left.name) is left out, although the change created it"
            }
            guard unwritten.count < names.count else { return "an undo finds nothing to take back" }
            if let note = Self.removal(by: outcome, of: action, finding) { return note }
            return try await missingRight(for: outcome)
        }
    }

    /// A note if the change installed what is broken. Before a Helm upgrade there was a release.
    private static func removal(by outcome: Outcome, of action: Action, _ finding: Finding)
        -> String?
    {
        guard case .delete? = outcome.write(to: ObjectName(finding.object)),
            action.record?.version ?? 1 == 1
        else { return nil }
        for case .delete(let object) in outcome.writes
        where applicationKinds.contains(object.kind) || object.kind.custom != nil {
            return "\(finding.object) has been broken since the change created it, and an undo "
                + "would only remove what that installed; correct it instead"
        }
        return nil
    }

    private func missingRight(for outcome: Outcome) async throws(APIError) -> String? {
        for write in outcome.writes where !outcome.entailed.contains(ObjectName(write.object)) {
            let verbs: [String] =
                switch write {
                case .create: ["create"]
                case .update: ["update"]
                case .revive: ["create", "update"]
                case .replace: ["delete", "create"]
                case .delete: ["delete"]
                }
            for verb in verbs {
                if let note = try await missingRight(verb, ObjectName(write.object)) { return note }
            }
        }
        return nil
    }

    private func missingRight(_ verb: String, _ name: ObjectName) async throws(APIError) -> String?
    {
        for one in verb == "update" ? [verb, "patch"] : [verb]
        where try await request.caller.may(name.access(one)) {
            return nil
        }
        return "to undo it, you need permission to \(verb) \(name.kind.qualifiedPlural)"
    }

    /// A note if the change only replaced another fault of the object, which an undo brings back.
    private func earlierFault(of finding: Finding, before suspect: Suspect) async throws(APIError)
        -> String?
    {
        let id = finding.object
        var faults = try await staticFindings(around: id, at: suspect.before)
        faults += try await search?.failures(of: id, before: suspect) ?? []
        for fault in faults where fault.object == id && fault.id != finding.id {
            // One that remains is a finding of its own, and a later change may have ended it.
            if try await staticFindings(around: id, at: revision).contains(where: {
                $0.id == fault.id
            }) {
                continue
            }
            if try await history.include(fault.sources) { try await prepareSearch() }
            let isMended = scan.writes.contains { write in
                write.start > suspect.after && fault.sources.contains(ObjectID(write.subject))
                    && (write.paths.isEmpty || write.paths.contains { !$0.hasPrefix("metadata") })
            }
            if isMended { continue }
            let isShown = try await readable.values.mayShow(in: id.namespace, at: suspect.before)
            return "it did not work before the change either"
                + (isShown ? ": " + fault.message : "")
        }
        return nil
    }

    private func staticFindings(around id: ObjectID, at revision: Int64) async throws(APIError)
        -> [Finding]
    {
        // These refer to nothing in other namespaces, and so can share one smaller view.
        let staysInside = id.kind == .service || CauseSearch.workloadKinds.contains(id.kind)
        let scope = ObjectID(staysInside ? .service : .ingress, id.namespace)
        if let known = earlier[revision]?[scope] { return known }
        let time = try await readable.past.time(at: revision) ?? view.now
        var loader = ViewLoader(readable, at: revision, now: time)
        try await loader.load(
            id.namespace, pods: nil, without: [.pod, .event, .node], staysInside: staysInside)
        if !staysInside { try await loader.loadRivals(ofIngressesIn: id.namespace) }
        var found: [Finding]
        repeat {
            found = try await offThePool { [view = loader.view] in findings(view) }
        } while try await loader.loadMissed()
        earlier[revision, default: [:]][scope] = found
        return found
    }

    private func decideUndo(of action: Action) async -> Result<Outcome, APIError> {
        do {
            let reader = try StateReader(request, readable.past)
            try await reader.add(action)
            return .success(try await reader.decide())
        } catch {
            return .failure(error)
        }
    }
}
