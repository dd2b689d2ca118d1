import Basics
import Documents
import Identity
import Journal
import Kinds
import ObjectCache
import Objects
import Pipeline
import Rewinding
import Store
import Views

/// The admitted writes of one apply or undo.
final class StagedCommit {
    static let objectsMax: Int = 5000
    static let attemptsMax: Int = 20
    static let revisionsKey: String = "history.martlet/revisions"
    static let contended: APIError = APIError(
        code: 409, reason: "Conflict", message: "the objects keep changing; try again")

    private let request: HistoryRequest
    private let options: WriteOptions
    let session: AdmissionSession
    /// A dry run keeps none, because each has an encoded copy of its object.
    private var writes: [AdmittedWrite] = []
    private(set) var changes: [ObjectChange] = []
    private(set) var revision: Int64 = 0
    var notes: [String] = []
    /// What the same undo writes. A custom resource needs no guard on a definition among these.
    var ownKeys: Set<Bytes> = []
    /// The kinds of which the same undo deletes an object that still holds its quota and ports.
    var lingering: Set<ResourceKind> = []
    /// `Outcome.entailed`. The caller needs no right to these, and is not shown their fields.
    var entailed: Set<ObjectName> = []
    /// Guards and puts of keys that are not objects.
    var extra: CommitRequest = CommitRequest(mutations: [])

    init(_ request: HistoryRequest, manager: String, isDryRun: Bool) {
        self.request = request
        var options = WriteOptions(user: request.user, fieldManager: manager)
        options.isDryRun = isDryRun
        options.session = request.session(
            manager == HistoryRequest.undoManager ? request.undoCommand : "apply")
        self.options = options
        session = AdmissionSession(cache: request.pipeline.cache, freshness: .current)
    }

    /// Objects that admission looks up come before those that need them.
    static func rank(_ kind: ResourceKind) -> Int {
        let first: [ResourceKind] = [
            .namespace, .resourceQuota, .limitRange, .priorityClass, .runtimeClass, .storageClass,
            .ingressClass, .serviceAccount, .clusterRole, .role,
        ]
        return first.firstIndex(of: kind) ?? first.count
    }

    /// With `isApply`, the object carries its own managed fields. `manifest` is what the user sent.
    func add(
        _ new: Object, over old: Object?, uid given: String? = nil, isApply: Bool,
        requestKind: ResourceKind? = nil, manifest: JSON? = nil
    ) async throws(APIError) {
        var options: WriteOptions = options
        (options.isApply, options.requestKind) = (isApply, requestKind)
        var random: BufferedRandom = request.random
        let uid: String = given ?? Names.uid(using: &random)
        let verb: String = old == nil ? "create" : manifest == nil ? "update" : "patch"
        try await admit(verb, new, over: old, shown: manifest, options) {
            options throws(APIError) in
            try await request.pipeline.stage(new, over: old, uid: uid, options, session)
        }
    }

    /// Creates an object with the status that the history has for it.
    func add(withStatus new: Object) async throws(APIError) {
        var options: WriteOptions = options
        options.isApply = true
        try await admit("create", new, over: nil, options) { options throws(APIError) in
            try await request.pipeline.stage(withStatus: new, options, session)
        }
    }

    /// Cancels the deletion of `old`. That needs the permission to create it, too.
    func revive(_ new: Object, over old: Object) async throws(APIError) {
        if !entailed.contains(ObjectName(old)) {
            try await request.caller.require("create", ObjectName(old))
        }
        var options: WriteOptions = options
        options.isApply = true
        try await admit("update", new, over: old, options) { options throws(APIError) in
            try await request.pipeline.stage(new, reviving: old, options, session)
        }
    }

    func replace(_ old: Object, with new: Object, keepsStatus: Bool = false) async throws(APIError)
    {
        try await request.caller.require("delete", ObjectName(old))
        request.touched?.add("delete", ObjectName(old))
        var options: WriteOptions = options
        options.isApply = true
        try await admit("create", new, over: old, options) { options throws(APIError) in
            try await request.pipeline.stage(
                new, replacing: old, keepsStatus: keepsStatus, options, session)
        }
    }

    /// Dependents are collected in the background. A pod always gets a grace period, because its
    /// object must stay until its node has stopped it: restored pods wait for that.
    private static func deletion(of old: Object) -> DeleteOptions {
        var deletion = DeleteOptions()
        deletion.propagation = .background
        if old.kind == .pod, !old.isBeingDeleted,
            CoreV1.Pod(old).spec.terminationGracePeriodSeconds == 0
        {
            deletion.gracePeriodSeconds = 1
        }
        return deletion
    }

    /// Whether `delete` removes the object, with no finalizer or grace period to wait for.
    func removesAtOnce(_ old: Object) -> Bool {
        let decision = try? Strategy.prepareDelete(
            old.kind, old: old, options: Self.deletion(of: old), now: request.now)
        return if case .remove? = decision { true } else { false }
    }

    func delete(_ old: Object) async throws(APIError) {
        var options: WriteOptions = options
        options.deletion = Self.deletion(of: old)
        try await admit("delete", old, over: old, options) { options throws(APIError) in
            let decision = try Strategy.prepareDelete(
                old.kind, old: old, options: Self.deletion(of: old), now: request.now)
            return try await request.pipeline.admit(
                .delete(old, decision), options, session, now: request.now)
        }
    }

    /// Authorizes and audits one write as a request with that verb.
    private func admit(
        _ verb: String, _ new: Object, over old: Object?, shown manifest: JSON? = nil,
        _ options: WriteOptions, _ stage: (WriteOptions) async throws(APIError) -> AdmittedWrite
    ) async throws(APIError) {
        let name = ObjectName(new)
        var access: AccessRequest = name.access(verb == "patch" ? "update" : verb)
        if access.verb == "update", try await !request.caller.may(access) {
            access.verb = "patch"
        }
        let isAllowed: Bool = try await request.caller.may(access) || entailed.contains(name)
        let annotations = AuditAnnotations()
        var result: JSON?
        defer {
            request.touched?.add(verb, name) {
                ($0.isAllowed, $0.annotations) = (isAllowed, annotations.all)
                if verb != "delete" { ($0.request, $0.response) = (manifest ?? new.json, result) }
            }
            for (key, value) in annotations.all { AuditAnnotations.add(key, value) }
        }
        guard isAllowed else { throw access.refusal(request.user) }
        guard new.kind.verbs.contains(access.verb) else { throw .methodNotAllowed() }
        var options: WriteOptions = options
        options.authorized = access
        var write: AdmittedWrite
        do {
            // What admission notes belongs to the audit event of this object alone.
            write = try await AuditAnnotations.current.withValue(annotations) {
                try await stage(options)
            }
        } catch {
            throw error as? APIError ?? .internalError("\(error)")
        }
        if new.kind.custom != nil {
            let definition: Bytes = ResourceKind.customResourceDefinition.key(
                namespace: "", name: new.kind.qualifiedPlural)
            write.guards.removeAll {
                guard case .modRevision(definition, _) = $0 else { return false }
                return ownKeys.contains(definition)
            }
        }
        let suffix: String = "/failed-open"
        for key in annotations.all.keys.sorted()
        where key.hasSuffix(suffix) && !session.admissionOverrides.isEmpty {
            notes.append("the webhook \(key.dropLast(suffix.count)) fails, and is passed over")
        }
        if !options.isDryRun { writes.append(write) }
        result = write.object.json
        let after: Object? = verb == "delete" ? nil : try await write.object.presented(as: new.kind)
        changes.append(ObjectChange(subject: name, before: old, after: after))
    }

    /// Hides the values that a dry run would bring back, where the caller may not read them.
    func conceal(_ subjects: [Subject], by values: PastValues) async throws(APIError) {
        let bases: [ObjectName: Int64] = Dictionary(subjects.map { ($0.name, $0.revision) }) { $1 }
        guard let oldest: Int64 = bases.values.min() else { return }
        for index in changes.indices where changes[index].after != nil {
            let name: ObjectName = changes[index].subject
            let isShown: Bool = try await values.mayShow(name, at: bases[name] ?? oldest)
            changes[index].hidesAfter = !isShown
        }
        if changes.contains(where: \.hidesValues) { notes.append(PastValues.note) }
    }

    /// False if something that was read has changed since.
    func commit() async throws(APIError) -> Bool {
        guard writes.contains(where: { $0.mutation != nil }) else { return true }
        let response = try await request.pipeline.commit(
            staged: writes, options, session, extra: extra)
        guard case .committed(let first, let last) = response else { return false }
        revision = last - Int64(extra.mutations.count)
        let revisions: String = "\(first)-\(revision)"
        AuditAnnotations.add(Self.revisionsKey, revisions)
        for change in changes {
            request.touched?.markCommitted(change.subject, revisions: revisions)
        }
        return true
    }

    func json(showsSecrets: Bool, withItems: Bool = true, within limit: SizeBudget = .answer)
        -> JSON
    {
        var seen: Set<String> = []
        var texts: [String] = (notes + session.warnings).filter { seen.insert($0).inserted }
        var items: [JSON] = []
        var budget: SizeBudget = limit
        var detailed: Int = 0
        for change in changes where withItems {
            let isShown: Bool = !budget.isSpent && !entailed.contains(change.subject)
            let item: JSON = change.json(showsSecrets: showsSecrets, withFields: isShown)
            if !budget.isSpent { detailed += 1 }
            budget.charge(item)
            items.append(item)
        }
        if detailed < items.count {
            texts.append("only the first \(detailed) objects are shown with their fields")
        }
        var json: JSON = ["items": .array(items), "notes": .array(texts.map(JSON.string))]
        if revision > 0 { json["revision"] = .integer(revision) }
        return json
    }
}
