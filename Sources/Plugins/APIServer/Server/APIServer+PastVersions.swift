import Basics
import HTTP
import History
import Identity
import Journal
import Kinds
import Objects
import Pipeline
import RBAC
import Store

extension APIServer {
    /// Refuses a read of a past that the user may not see, with the status 410 of a compacted
    /// revision, after which clients list again.
    ///
    /// Returns the last revision whose events a watch must not send. As in Kubernetes, a watch may
    /// start before that if it has missed nothing.
    func checkPastVersion(
        _ info: RequestInfo, _ query: QueryParameters, _ kind: ResourceKind?, _ user: UserInfo
    ) async throws(APIError) -> Int64 {
        guard !user.isMaster, let revision = Self.pastRevision(info.verb, query) else { return 0 }
        let action: AccessRequest = info.action(query, kind)
        if !action.namespace.isEmpty {
            try await requirePresentNamespace(for: action, kind, user, at: revision)
        }
        let start: Int64
        do { start = try await recentPast.start() } catch { throw APIError(error) }
        guard revision < start else { return 0 }
        // A client that can list again must not fail because an authorization webhook is down.
        let permission: AccessRequest = .history(in: action.namespace)
        if try await access.authorizer.decide(user, permission).verdict == .allow { return 0 }
        if info.verb == "watch" { return start }
        if let text: String = query["continue"] { throw try ContinueToken(parsing: text).expiry }
        throw .expired(
            "The resourceVersion for the provided list is too old: " + AccessRequest.historyAdvice)
    }

    /// Keeps a permission that is granted in a namespace from reaching an earlier namespace of
    /// the same name.
    private func requirePresentNamespace(
        for action: AccessRequest, _ kind: ResourceKind?, _ user: UserInfo, at revision: Int64
    ) async throws(APIError) {
        var everywhere: AccessRequest = action
        everywhere.namespace = ""
        if try await access.authorizer.allows(user, everywhere) { return }
        if user.nodeName != nil, let kind, kind == .secret || kind == .configMap,
            !everywhere.name.isEmpty
        {
            return try await requirePresentValue(
                kind.key(namespace: action.namespace, name: everywhere.name), at: revision)
        }
        var request = RangeRequest(
            .key(ResourceKind.namespace.key(namespace: "", name: action.namespace)))
        request.isSerializable = service.store.newestRevision != nil
        guard let namespace: KeyValue = try await service.range(request).keyValues.first,
            revision < namespace.createRevision
        else { return }
        throw .expired(
            "resource version \(revision) is older than the namespace \(action.namespace); "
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
        // The deletion of a collection answers with the list that it has read.
        guard ["list", "watch", "deletecollection"].contains(verb),
            let options = try? ResourceVersionOptions(query, isWatch: verb == "watch")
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
