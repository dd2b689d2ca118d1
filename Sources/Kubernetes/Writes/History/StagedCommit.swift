import Basics
import Documents
import Identity
import Kinds
import ObjectCache
import Objects
import Pipeline
import Store

/// The admitted writes of one apply or undo.
final class StagedCommit {
    static let objectsMax: Int = 5000
    static let attemptsMax: Int = 20
    static let revisionsKey: String = "history.martlet/revisions"
    static let contended: APIError = APIError(
        code: 409, reason: "Conflict", message: "the objects keep changing; try again")

    private let request: HistoryRequest
    private let options: WriteOptions
    private let session: AdmissionSession
    private var writes: [AdmittedWrite] = []
    private(set) var changes: [ObjectChange] = []
    private(set) var revision: Int64 = 0
    var notes: [String] = []

    init(_ request: HistoryRequest, manager: String, isDryRun: Bool) {
        self.request = request
        var options = WriteOptions(user: request.user, fieldManager: manager)
        options.isDryRun = isDryRun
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

    static func newUID() -> String {
        var random = SystemRandomNumberGenerator()
        return Names.uid(using: &random)
    }

    /// With `isApply`, the object carries its own managed fields. `manifest` is what the user sent.
    func add(
        _ new: Object, over old: Object?, uid: String = newUID(), isApply: Bool,
        requestKind: ResourceKind? = nil, manifest: JSON? = nil
    ) async throws(APIError) {
        let name = ObjectName(new)
        var access: AccessRequest = name.access(old == nil ? "create" : "update")
        if old != nil, try await !request.authorizer.allows(request.user, access) {
            access.verb = "patch"
        }
        let isAllowed: Bool = try await request.authorizer.allows(request.user, access)
        let annotations = AuditAnnotations()
        var result: JSON?
        defer {
            request.touched?.add(old == nil ? "create" : manifest == nil ? "update" : "patch", name)
            {
                ($0.isAllowed, $0.annotations) = (isAllowed, annotations.all)
                ($0.request, $0.response) = (manifest ?? new.json, result)
            }
            for (key, value) in annotations.all { AuditAnnotations.add(key, value) }
        }
        guard isAllowed else { throw access.refusal(request.user) }
        guard new.kind.verbs.contains(access.verb) else { throw .methodNotAllowed() }
        var options: WriteOptions = options
        (options.isApply, options.authorized) = (isApply, access)
        options.requestKind = requestKind
        let write: AdmittedWrite
        do {
            // What admission notes belongs to the audit event of this object alone.
            write = try await AuditAnnotations.current.withValue(annotations) {
                try await request.pipeline.stage(new, over: old, uid: uid, options, session)
            }
        } catch {
            throw error as? APIError ?? .internalError("\(error)")
        }
        writes.append(write)
        result = write.object.json
        let after: Object = try await write.object.presented(as: new.kind)
        changes.append(ObjectChange(subject: name, before: old, after: after))
    }

    /// False if something that was read has changed since.
    func commit() async throws(APIError) -> Bool {
        guard !options.isDryRun, writes.contains(where: { $0.mutation != nil }) else { return true }
        let response = try await request.pipeline.commit(staged: writes, options, session)
        guard case .committed(let first, let last) = response else { return false }
        revision = last
        let revisions: String = "\(first)-\(last)"
        AuditAnnotations.add(Self.revisionsKey, revisions)
        for change in changes {
            request.touched?.markCommitted(change.subject, revisions: revisions)
        }
        return true
    }

    func json(showsSecrets: Bool) -> JSON {
        var seen: Set<String> = []
        var texts: [String] = (notes + session.warnings).filter { seen.insert($0).inserted }
        var items: [JSON] = []
        var budget: SizeBudget = .answer
        var detailed: Int = 0
        for change in changes {
            let item: JSON = change.json(showsSecrets: showsSecrets, withFields: !budget.isSpent)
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
