import Admission
import Basics
import Documents
import Identity
import Journal
import Kinds
import ObjectCache
import Objects
import Pipeline
import RBAC
import Store
import Tokens
import Views

/// One call of `martlet access`. It reads and writes with the permissions of its caller.
struct GrantCall {
    private static let attemptsMax: Int = 5

    let pipeline: WritePipeline
    let access: AccessControl
    let podSecurity: PodSecurityDefaults
    let caller: UserInfo
    let now: WallTime = .now()

    func respond(method: String, _ query: QueryParameters, body: Bytes) async throws(APIError)
        -> JSON
    {
        guard !query.has("dryRun") else { throw .badRequest("grants have no dry run") }
        for kind in [ResourceKind.clusterRole, .clusterRoleBinding, .roleBinding] {
            try await require("list", kind)
        }
        switch method {
        case "GET": return try await list()
        case "POST": return try await grant(try GrantRequest(body))
        case "DELETE": return try await revoke(query["name"] ?? "")
        default: throw .methodNotAllowed()
        }
    }

    /// The namespaces are those that have a binding now.
    private func list() async throws(APIError) -> JSON {
        let cluster: String = try await access.tokens.clusterID()
        let session: AdmissionSession = newSession()
        let bound = Dictionary(grouping: try await bindings(session), by: \.name)
        var items: [JSON] = []
        for grant in try await grants(session) {
            let places: [String] = bound[grant.name, default: []].map(\.namespace).sorted()
            var item: JSON = ["name": .string(grant.user), "role": .string(grant.role)]
            item["clusterWide"] = .bool(places.contains(""))
            item["namespaces"] = .array(places.filter { !$0.isEmpty }.map(JSON.string))
            item["expires"] = .string(grant.expiry.rfc3339)
            item["state"] = .string(grant.state(cluster: cluster, now: now).rawValue)
            item["grantedBy"] = .string(grant.grantor)
            item["group"] = .string(grant.name)
            items.append(item)
        }
        return ["items": .array(items)]
    }

    private func grant(_ wanted: GrantRequest) async throws(APIError) -> JSON {
        // The token also has whatever other bindings give to that name.
        try await access.authorizer.require(
            caller, AccessRequest(verb: "impersonate", resource: "users", name: wanted.user))
        let cluster: String = try await access.tokens.clusterID()
        var random = SystemRandomNumberGenerator()
        let options: WriteOptions = writeOptions("grant")
        for _ in 0..<Self.attemptsMax {
            let grant = AccessGrant(
                user: wanted.user, role: wanted.role, expiry: now.adding(seconds: wanted.seconds),
                grantor: caller.name, uid: Names.uid(using: &random), cluster: cluster)
            let token: String = try access.tokens.token(for: grant, now: now)
            let session: AdmissionSession = newSession()
            let earlier: [AccessGrant] = try await grants(session).filter { $0.user == grant.user }
            var notes: [String] = try await otherBindings(of: grant.user, session)
            let confinement = try await GrantConfinement(wanted, podSecurity, session)
            notes += confinement.notes
            var writes: [AdmittedWrite] = []
            for (namespace, level) in confinement.unlabelled {
                writes.append(try await setLevel(level, of: namespace, options, session))
            }
            for object in try await objects(of: grant, in: wanted.namespaces, session) {
                try await require("create", object.kind, namespace: object.namespace)
                let uid: String =
                    object.kind == .clusterRole ? grant.uid : Names.uid(using: &random)
                writes.append(
                    try await pipeline.stage(object, over: nil, uid: uid, options, session))
            }
            guard case .committed = try await pipeline.commit(staged: writes, options, session)
            else { continue }
            AuditAnnotations.add("martlet.io/granted", grant.name)
            notes += session.warnings
            notes += await removeEnded(earlier, cluster: cluster, options)
            return [
                "token": .string(token), "expires": .string(grant.expiry.rfc3339),
                "notes": .array(notes.map(JSON.string)),
            ]
        }
        throw APIError(
            code: 409, reason: "Conflict", message: "the namespaces keep changing; try again")
    }

    private func setLevel(
        _ level: String, of namespace: Object, _ options: WriteOptions, _ session: AdmissionSession
    ) async throws(APIError) -> AdmittedWrite {
        let patch = AccessRequest(
            verb: "patch", resource: "namespaces", namespace: namespace.name, name: namespace.name)
        guard try await access.authorizer.allows(caller, patch) else {
            var refusal: APIError = patch.refusal(caller)
            refusal.message += "; a role that can make pods needs a Pod Security level there"
            throw refusal
        }
        var labelled: Object = namespace
        labelled.setLabel(BaselineLevel.label, level)
        return try await pipeline.stage(
            labelled, over: namespace, uid: namespace.uid, options, session)
    }

    /// The record comes first, so that a store that commits in parts leaves no binding without it.
    private func objects(
        of grant: AccessGrant, in namespaces: [String], _ session: AdmissionSession
    )
        async throws(APIError) -> [Object]
    {
        let isClusterRole: Bool = try await session.object(.clusterRole, name: grant.role) != nil
        let missing: String = "there is no ClusterRole \"\(grant.role)\""
        if namespaces.isEmpty {
            guard isClusterRole else { throw .badRequest(missing) }
            return [grant.record, grant.binding(in: nil, roleKind: .clusterRole)]
        }
        for namespace in namespaces where !isClusterRole {
            guard try await session.object(.role, namespace: namespace, name: grant.role) != nil
            else { throw .badRequest("\(missing), and no such Role in the namespace \(namespace)") }
        }
        let kind: ResourceKind = isClusterRole ? .clusterRole : .role
        return [grant.record] + namespaces.map { grant.binding(in: $0, roleKind: kind) }
    }

    /// Returns a note on each grant that stays.
    private func removeEnded(_ grants: [AccessGrant], cluster: String, _ options: WriteOptions)
        async -> [String]
    {
        var notes: [String] = []
        for grant in grants {
            guard grant.state(cluster: cluster, now: now) != .active else {
                notes.append(
                    "an earlier kubeconfig of \(grant.user) keeps the role \(grant.role) until"
                        + " \(grant.expiry.rfc3339); revoking the name ends all of them")
                continue
            }
            do { try await remove(grant, options) } catch {
                notes.append("an ended grant stays in the list: \(error.message)")
            }
        }
        return notes
    }

    private func otherBindings(of user: String, _ session: AdmissionSession) async throws(APIError)
        -> [String]
    {
        try await bindings(session).filter { binding in
            RBACV1.RoleBinding(binding).subjects.contains { $0.kind == "User" && $0.name == user }
        }.map { binding in
            let place: String = binding.namespace.isEmpty ? "" : binding.namespace + "/"
            return "the \(binding.kind.kind) \(place)\(binding.name) also applies to \(user)"
        }
    }

    private func revoke(_ user: String) async throws(APIError) -> JSON {
        let found: [AccessGrant] = try await grants(newSession()).filter { $0.user == user }
        guard !found.isEmpty else {
            var error = APIError(code: 404, reason: "NotFound", message: "\"\(user)\" has no grant")
            error.details = ["name": .string(user)]
            throw error
        }
        let options: WriteOptions = writeOptions("revoke")
        for grant in found { try await remove(grant, options) }
        return ["revoked": .integer(Int64(found.count))]
    }

    /// The garbage collector removes the bindings, which then apply to nobody.
    private func remove(_ grant: AccessGrant, _ options: WriteOptions) async throws(APIError) {
        try await require("delete", .clusterRole)
        do {
            _ = try await pipeline.delete(
                .clusterRole, namespace: "", name: grant.name, DeleteOptions(), options)
        } catch {
            // Another call may have been first. The code does not tell: a webhook can send any.
            if try await newSession().object(.clusterRole, name: grant.name) != nil { throw error }
        }
    }

    private func grants(_ session: AdmissionSession) async throws(APIError) -> [AccessGrant] {
        try await session.list(.clusterRole).compactMap { AccessGrant(record: $0) }
            .sorted { ($0.user, $0.expiry) < ($1.user, $1.expiry) }
    }

    private func bindings(_ session: AdmissionSession) async throws(APIError) -> [Object] {
        let wide: [Object] = try await session.list(.clusterRoleBinding)
        return wide + (try await session.list(.roleBinding))
    }

    private func require(_ verb: String, _ kind: ResourceKind, namespace: String = "")
        async throws(APIError)
    {
        let action = AccessRequest(
            verb: verb, group: kind.group, resource: kind.plural, namespace: namespace)
        try await access.authorizer.require(caller, action)
    }

    private func newSession() -> AdmissionSession {
        AdmissionSession(cache: pipeline.cache, freshness: .current)
    }

    private func writeOptions(_ command: String) -> WriteOptions {
        var options = WriteOptions(user: caller, fieldManager: "martlet-access")
        options.session = JournalEntry.Session(
            name: String(now.microseconds), command: "martlet access " + command)
        return options
    }
}
