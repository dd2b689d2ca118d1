import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Rewinding
import Store

/// What the user of a history call may do. Each object is authorized as the REST request with the
/// same effect would be.
struct Caller: Sendable {
    typealias Readable = (keys: KeyRange, oldest: Int64)

    let authorizer: any Authorizer
    let user: UserInfo
    let touched: TouchedObjects?

    func may(_ access: AccessRequest) async throws(APIError) -> Bool {
        try await authorizer.allows(user, access)
    }

    /// Throws unless it is allowed. Only a refusal is noted for the audit log.
    func require(_ verb: String, _ name: ObjectName) async throws(APIError) {
        if try await may(name.access(verb)) { return }
        touched?.add(verb, name) { $0.isAllowed = false }
        throw name.access(verb).refusal(user)
    }

    func requireMaster(to deed: String) throws(APIError) {
        guard user.groups.contains(UserInfo.mastersGroup) else {
            throw .forbidden("only \(UserInfo.mastersGroup) may \(deed)")
        }
    }

    func requireReadOfEverything() async throws(APIError) {
        for verb in ["get", "list"] {
            try await authorizer.require(user, AccessRequest(verb: verb, group: "*", resource: "*"))
        }
    }

    /// Authorizes a `get` or `list`, and notes it for the audit log.
    func requireRead(_ verb: String, _ name: ObjectName) async throws(APIError) {
        let isAllowed: Bool = try await may(name.access(verb))
        touched?.add(verb, name) { $0.isAllowed = isAllowed }
        guard isAllowed else { throw name.access(verb).refusal(user) }
    }

    /// What an allowed request may see. A permission that is granted in a namespace does not
    /// reach earlier namespaces of the same name.
    func visible(_ past: Past, for access: AccessRequest) async throws(APIError) -> Past {
        guard !access.namespace.isEmpty else { return past }
        var everywhere: AccessRequest = access
        everywhere.namespace = ""
        if try await may(everywhere) { return past }
        return try await past.narrowed(to: access.namespace)
    }

    /// The keys of a namespace or, for an empty name, of the cluster, that the user may list.
    func readableRanges(
        in namespace: String, _ past: Past, _ notes: inout [JSON]
    ) async throws(APIError) -> [Readable] {
        var ranges: [Readable] = []
        var denied: Int = 0
        for kind in Kinds.all where kind != .event {
            let isOwn: Bool = kind == .namespace && !namespace.isEmpty
            guard namespace.isEmpty || kind.isNamespaced || isOwn else { continue }
            let name = ObjectName(kind, namespace: namespace, name: namespace)
            let access: AccessRequest = name.access(isOwn ? "get" : "list")
            if try await may(access) {
                let keys: KeyRange = isOwn ? .key(name.key) : kind.prefix(namespace: namespace)
                ranges.append((keys, try await visible(past, for: access).oldest))
            } else {
                denied += 1
            }
        }
        guard !ranges.isEmpty else {
            let scope: String =
                namespace.isEmpty ? "at the cluster scope" : "in the namespace \"\(namespace)\""
            throw .forbidden("forbidden: User \"\(user.name)\" cannot list any resource \(scope)")
        }
        if denied > 0 { notes.append(.string("kinds omitted for lack of permission: \(denied)")) }
        return ranges
    }

    /// To a webhook `*` is just a name, and it may deny a kind, a namespace or one Secret.
    func authorizeExport(of keys: [Bytes], _ past: Past, at revision: Int64)
        async throws(APIError)
    {
        let kinds = PastKinds(past)
        var asked: Set<AccessRequest> = []
        for key in keys {
            guard let name: ObjectName = try await kinds.name(of: key, at: revision) else {
                continue
            }
            let all = ObjectName(name.kind, namespace: name.namespace, name: "")
            for (verb, place) in [("list", all), ("get", name.kind == .secret ? name : all)]
            where asked.insert(place.access(verb)).inserted {
                try await require(verb, place)
            }
        }
    }
}
