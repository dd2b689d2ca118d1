import Basics
import CustomResources
import Documents
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

/// Reads the states that an undo is about, and answers the questions of the `Rewind`.
final class StateReader {
    /// Reads of versions in one call.
    private static let stepsMax: Int = 250_000

    let request: HistoryRequest
    let past: Past
    let access: ReadAccess
    let kinds: PastKinds
    let removals: Removals
    let memory: UndoMemory
    /// Whether what programs wrote is taken back too, apart from locks and statuses.
    let includesPrograms: Bool
    /// The namespace that goes back to a time; empty for the cluster, and nil in any other undo.
    var rewound: String?
    var rewind: Rewind = Rewind()
    /// In a restore: the backup's objects, which stand for every earlier revision.
    var saved: [ObjectName: Object]?
    /// What could not be read.
    var omissions: [String] = []
    var notes: [String] = []
    /// The deleted namespaces among the subjects.
    private(set) var deletedNamespaces: Set<String> = []
    private var seen: Set<ObjectName> = []
    private var unreadable: Set<ObjectName> = []
    private var steps: Int = 0
    var budget: SizeBudget = .undo
    private var surroundings: Surroundings = Surroundings()

    init(_ request: HistoryRequest, _ past: Past) throws(APIError) {
        (self.request, self.past) = (request, past)
        (access, kinds) = (ReadAccess(request, past), PastKinds(past))
        (removals, includesPrograms) = (Removals(past), try request.query.flag("includePrograms"))
        // A restore cannot be made in several steps, and its request holds its objects already.
        memory = UndoMemory(request.undoCommand == "undo" ? request.memory : nil)
        rewind.prunes = try request.query.flag("prune")
        rewind.excluded = try request.query.exclusions()
    }

    // MARK: - Subjects

    /// Whether a rewind looks at the kind. Leases return only with their namespace.
    func covers(_ kind: ResourceKind, in namespace: String) -> Bool {
        guard kind == .lease else { return Rewind.covers(kind) }
        return namespace.isEmpty
            ? !deletedNamespaces.isEmpty : deletedNamespaces.contains(namespace)
    }

    func has(_ name: ObjectName) -> Bool { seen.contains(name) }

    /// True the first time that it is asked about an object that a rewind may write.
    func takes(_ name: ObjectName) -> Bool {
        covers(name.kind, in: name.namespace) && seen.insert(name).inserted
    }

    func object(_ name: ObjectName, at revision: Int64) async throws(APIError) -> Object? {
        try step()
        return try await past.object(name, at: revision)
    }

    func step() throws(APIError) {
        steps += 1
        guard steps > Self.stepsMax else { return }
        throw .tooLarge(
            "a rewind reads at most \(Self.stepsMax) versions; choose a later time or one "
                + "namespace")
    }

    func subject(_ name: ObjectName, _ role: Subject.Role, at base: Int64) async throws(APIError)
        -> Subject
    {
        let then: Object? = try await object(name, at: base)
        return Subject(
            name, role, then: then, at: base, now: try await object(name, at: past.newest))
    }

    /// Adds an object that goes back to its state at the revision.
    func addState(_ name: ObjectName, at base: Int64) async throws(APIError) {
        guard takes(name) else { return }
        try await ifReadable(name) { () async throws(APIError) in
            try await readState(name, at: base)
        }
    }

    /// Leaves out an object of which `read` cannot decode a version. It does not count as absent:
    /// if the `Rewind` asks about it, the undo is refused.
    func ifReadable(_ name: ObjectName, _ read: () async throws(APIError) -> Void)
        async throws(APIError)
    {
        do {
            try await read()
        } catch {
            guard error.reason == Past.unreadable else { throw error }
            guard unreadable.insert(name).inserted, !rewind.excludes(name) else { return }
            omissions.append("\(request.wording.place(name)) is left out: \(error.message)")
        }
    }

    private func readState(_ name: ObjectName, at base: Int64) async throws(APIError) {
        var subject: Subject = try await self.subject(name, .state, at: base)
        guard subject.mayNeedRewind else { return }
        if let then = subject.then, let now = subject.now, !rewind.excludes(name) {
            if then.uid == now.uid {
                try await readEdits(of: &subject, after: then.revision)
            } else {
                try await readEditsAmongPrograms(of: &subject, upTo: nil)
            }
        } else if subject.then == nil, let record = subject.now.flatMap({ HelmRecord($0) }) {
            subject.supersedesRelease = try await past.count(.prefix(record.stem.key), at: base) > 0
        }
        try await add(subject)
    }

    func add(_ given: Subject) async throws(APIError) {
        var subject: Subject = given
        seen.insert(subject.name)
        if let now: Object = subject.now, now.uid != subject.then?.uid {
            try await readCreator(of: &subject, now)
        }
        var isOnlyNamed: Bool = rewind.excludes(subject.name)
        if case .state = subject.role, subject.then == nil,
            subject.now.flatMap(HelmRecord.release) == nil
        {
            isOnlyNamed = isOnlyNamed || !rewind.prunes
        }
        if isOnlyNamed {
            subject.then = subject.then.map(Self.outline)
            subject.now = subject.now.map(Self.outline)
            subject.edits = []
        }
        for object in [subject.then, subject.now].compactMap({ $0 })
            + subject.edits.dropFirst().map(\.after)
        {
            try Self.charge(object, to: &budget)
        }
        for object in [subject.then, subject.now].compactMap({ $0 }) { try memory.hold(object) }
        if subject.name.kind == .namespace, subject.then != nil, subject.now == nil {
            deletedNamespaces.insert(subject.name.name)
        }
        rewind.subjects.append(subject)
    }

    private static func outline(_ object: Object) -> Object {
        var outline: Object = object
        outline.json = ["metadata": object.metadata]
        outline.metadata["managedFields"] = nil
        outline.setAnnotation(FieldChange.lastAppliedKey, nil)
        return outline
    }

    static func charge(_ object: Object, to budget: inout SizeBudget) throws(APIError) {
        budget.charge(object.json)
        guard budget.isSpent else { return }
        throw .tooLarge(
            "the objects of one undo are limited to \(SizeBudget.undo.bytes >> 20) MiB and "
                + "\(SizeBudget.undo.values) values; rewind one namespace at a time, or in "
                + "several steps with --exclude")
    }

    // MARK: - The decision

    /// Call it once, when all subjects have been added.
    func decide() async throws(APIError) -> Outcome {
        try await readEndings()
        try await followRebuiltClaims()
        try await presentSubjects()
        rewind.isOneCommit = past.store.commitsWhole
        var outcome: Outcome = try await answer(rewind)
        if rewind.isOneCommit, !UndoWriter.fitsOneCommit(outcome.writes) {
            rewind.isOneCommit = false
            outcome = try await answer(rewind)
        }
        for case .create(let object) in outcome.writes
        where object.kind == .customResourceDefinition && !has(ObjectName(object)) {
            try await access.require(ObjectName(object), at: past.newest)
        }
        try await requireNewestData(in: outcome)
        try await requireMatchingData(in: outcome)
        guard let loss: Outcome.Remainder = outcome.losses.first else { return outcome }
        let wayOut: String =
            saved == nil
            ? "--exclude pvc/\(loss.name.name) goes on without that claim"
            : "--without-volumes restores the objects alone"
        let sentences: [String] = request.wording.sentences(Array(outcome.losses.prefix(10)))
        throw .refusal(sentences.joined(separator: "; ") + "; nothing was changed, and " + wayOut)
    }

    private func answer(_ rewind: Rewind) async throws(APIError) -> Outcome {
        while true {
            switch rewind.decide(in: surroundings, seed: request.random.next()) {
            case .done(let outcome): return outcome
            case .needs(let questions):
                for question in questions {
                    do {
                        let found: Surroundings.Answer = try await answer(to: question)
                        surroundings.answers[question] = found
                    } catch {
                        guard error.reason == Past.unreadable else { throw error }
                        throw .refusal(
                            "\(error.message); nothing was changed, because the undo may affect "
                                + "that object; repair or delete its key first")
                    }
                }
            }
        }
    }

    private func answer(to question: Surroundings.Question) async throws(APIError)
        -> Surroundings.Answer
    {
        switch question {
        case .object(let name, let revision):
            if let saved, revision != nil { return .objects(saved[name].map { [$0] } ?? []) }
            let found: Object? = try await object(name, at: revision ?? past.newest)
            return .objects(found.map { [$0] } ?? [])
        case .removed(let name):
            let base: Int64 = saved == nil ? rewind.subjects.map(\.revision).min() ?? 0 : 0
            guard let end = try await removals.of(name.key, after: base).last?.end else {
                return .objects([])
            }
            var timeline = Timeline(past, name, from: end, deletions: [end])
            return .objects(try await timeline.next()?.before.map { [$0] } ?? [])
        case .list(let kind, let namespace):
            return .objects(try await past.objects(kind, in: namespace, heldIn: memory))
        case .dependents(let owners, let namespace):
            return .objects(try await dependents(of: owners, in: namespace))
        case .permission(let verb, let name):
            return .isAllowed(try await request.caller.may(name.access(verb)))
        }
    }

    /// An unreadable object is passed over unless it may have to be saved from a removed owner:
    /// it is older than that owner, and was written since.
    private func dependents(of owners: Set<String>, in namespace: String) async throws(APIError)
        -> [Object]
    {
        let bases: Set<Int64> = Set(
            rewind.subjects.filter { ($0.now?.uid).map(owners.contains) == true }.map(\.revision))
        var found: [Object] = []
        var skipped: [Bytes] = []
        for kind in Kinds.all
        where Rewind.keepsOwned(kind) && (namespace.isEmpty || kind.isNamespaced) {
            found += try await past.objects(
                kind, in: namespace, heldIn: memory,
                where: { $0.ownerReferences.contains { owners.contains($0.uid) } },
                maySkip: { value in
                    skipped.append(value.key)
                    return !bases.contains { value.createRevision <= $0 && $0 < value.modRevision }
                })
        }
        for name in skipped.compactMap({ ObjectName(key: $0) })
        where unreadable.insert(name).inserted {
            guard try await access.reach(name) != nil else { continue }
            notes.append(
                "\(request.wording.place(name)) cannot be read, so its owners stay as they are")
        }
        return found
    }

    /// Puts each custom resource into one version of the definition that it will have.
    private func presentSubjects() async throws(APIError) {
        var first: Rewind = rewind
        first.subjects.removeAll { $0.name.kind != .customResourceDefinition || $0.then == nil }
        let definitions = WrittenDefinitions(try await answer(first))
        for index in rewind.subjects.indices {
            var subject: Subject = rewind.subjects[index]
            guard subject.name.kind.custom != nil, !rewind.excludes(subject.name),
                let then: Object = subject.then, let newest: Object = subject.now ?? subject.last
            else { continue }
            let kind: ResourceKind = definitions.kind(of: newest)
            subject.then = try await then.written(as: kind)
            subject.now = try await subject.now?.written(as: kind)
            subject.last = try await subject.last?.written(as: kind)
            for list in [\Subject.edits, \Subject.programEdits] {
                for (place, edit) in subject[keyPath: list].enumerated() {
                    let before: Object = try await edit.before.written(as: kind)
                    let after: Object = try await edit.after.written(as: kind)
                    subject[keyPath: list][place] = Subject.Edit(before: before, after: after)
                }
            }
            rewind.subjects[index] = subject
        }
    }
}
