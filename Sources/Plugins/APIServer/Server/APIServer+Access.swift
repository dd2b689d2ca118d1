import Documents
public import HTTP
public import Identity
import Kinds
public import Objects
import Pipeline
import RBAC
import Store

extension APIServer {
    /// The user of the client certificate, or else of the bearer token, or else anonymous.
    public func authenticate(_ head: HTTPRequestHead) async throws(APIError) -> UserInfo {
        guard !options.isOutOfService() else { throw APIError(.outOfService) }
        return try await identify(head)
    }

    func identify(_ head: HTTPRequestHead) async throws(APIError) -> UserInfo {
        guard head.peer?.commonName.isEmpty != false, let token = head.headers.bearerToken else {
            return Identity(head.peer).info
        }
        return try await access.authenticate(token: token)
    }
}

extension AccessRequest {
    /// A WebSocket opens these with GET, which must not make them available to readers.
    var isInteractive: Bool {
        resource == "pods" && ["attach", "exec", "portforward"].contains(subresource)
    }
}

extension RequestInfo {
    /// Whether it asks about the server itself, and shows nothing of the store.
    var isMonitoring: Bool { isHealthCheck || path.fields(separator: "/").first == "metrics" }

    var isHealthCheck: Bool {
        ["healthz", "livez", "readyz", "version"].contains(path.fields(separator: "/").first)
    }

    /// The permission that the request needs.
    func action(_ query: QueryParameters, _ kind: ResourceKind?) -> AccessRequest {
        guard target == .resource else { return AccessRequest(verb: verb, path: path) }
        var action = AccessRequest(
            verb: verb, group: group, resource: resource, subresource: subresource,
            namespace: namespace, name: name)
        action.version = version
        if let first = subresource.fields(separator: "/").first { action.subresource = first }
        // A RoleBinding grants nothing on cluster-scoped objects, whatever the path says.
        if let kind, !kind.isNamespaced, kind != .namespace { action.namespace = "" }
        guard ["list", "watch", "deletecollection"].contains(verb),
            let text = query["fieldSelector"], let fields = try? FieldSelector(parsing: text)
        else { return action }
        action.select(fields)
        if verb != "deletecollection", name.isEmpty, let selected = fields.requiredName {
            action.name = selected
        }
        return action
    }
}
