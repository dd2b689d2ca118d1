import Basics
import HTTP
import Identity
import Kinds
import Objects
import RBAC
import Store

extension APIServer {
    /// Keeps a permission that is granted in a namespace from reaching an earlier namespace of
    /// the same name through a list or watch. After status 410 clients list again.
    func checkPastVersion(
        _ info: RequestInfo, _ query: QueryParameters, _ kind: ResourceKind?, _ user: UserInfo
    ) async throws(APIError) {
        guard let revision = Self.pastRevision(info.verb, query) else { return }
        var everywhere: AccessRequest = info.action(query, kind)
        everywhere.namespace = ""
        if try await access.authorizer.allows(user, everywhere) { return }
        if user.nodeName != nil, let kind, kind == .secret || kind == .configMap,
            !everywhere.name.isEmpty
        {
            return try await requirePresentValue(
                kind.key(namespace: info.namespace, name: everywhere.name), at: revision)
        }
        var request = RangeRequest(
            .key(ResourceKind.namespace.key(namespace: "", name: info.namespace)))
        request.isSerializable = service.store.newestRevision != nil
        guard let namespace: KeyValue = try await service.range(request).keyValues.first,
            revision < namespace.createRevision
        else { return }
        throw .expired(
            "resource version \(revision) is older than the namespace \(info.namespace); "
                + "reading it needs cluster-wide access")
    }

    /// A node does not get the values that an object had before its present one. If there is none,
    /// only a recent revision will do, such as that of the list before a watch.
    private func requirePresentValue(_ key: Bytes, at revision: Int64) async throws(APIError) {
        var request = RangeRequest(.key(key))
        request.isSerializable = service.store.newestRevision != nil
        let found: RangeResponse = try await service.range(request)
        guard revision < found.keyValues.first?.modRevision ?? found.revision - 1_000 else {
            return
        }
        throw .expired("resource version \(revision) is too old for a node")
    }

    /// Nil for a request that reads the present, or that its handler will reject.
    private static func pastRevision(_ verb: String, _ query: QueryParameters) -> Int64? {
        guard let options = try? ResourceVersionOptions(query, isWatch: verb == "watch")
        else { return nil }
        let revision: Int64?
        if verb == "watch" {
            revision = query.flag("sendInitialEvents") ? nil : options.version
        } else if let token: String = query["continue"] {
            revision = (try? ContinueToken(parsing: token))?.revision
        } else {
            revision = options.exactVersion(limit: Int64(query["limit"] ?? "0") ?? 0)
        }
        return revision.flatMap { $0 > 0 ? $0 : nil }
    }
}
