import Audit
import Documents
import Fairness
public import HTTP
import History
public import Identity
import Kinds
public import Objects
import Pipeline
import RBAC
import Store

/// What happens to a request before it is routed.
extension APIServer {
    /// A WebSocket opens these with GET, which must not make them available to readers.
    private static let interactive: Set<String> = ["attach", "exec", "portforward"]

    /// The user of the client certificate, or else of the bearer token, or else anonymous.
    public func authenticate(_ head: HTTPRequestHead) async throws(APIError) -> UserInfo {
        guard !options.isOutOfService() else { throw APIError(.outOfService) }
        return try await identify(head)
    }

    private func identify(_ head: HTTPRequestHead) async throws(APIError) -> UserInfo {
        guard head.peer?.commonName.isEmpty != false, let token = head.headers.bearerToken else {
            return Identity(head.peer).info
        }
        return try await access.authenticate(token: token)
    }

    /// Authenticates, impersonates, waits for a seat and authorizes. Removes the credentials.
    func admit(
        _ head: inout HTTPRequestHead, as given: UserInfo?, _ action: AccessRequest,
        _ audit: RequestAudit?, _ claim: inout FlowControl.Claim?
    ) async throws(APIError) -> UserInfo {
        var user: UserInfo = given ?? UserInfo(name: "", groups: [])
        do throws(APIError) {
            if given == nil { user = try await identify(head) }
            if let external = options.externalAccess, user == .anonymous,
                !external.allowsAnonymous(path: head.path)
            {
                throw APIError.unauthorized
            }
        } catch {
            await audit?.begin(user, action)
            throw error
        }
        await audit?.begin(user, action)
        if let target = head.headers.impersonatedUser {
            user = try await access.impersonate(target, by: user)
            audit?.setImpersonated(user)
        }
        head.headers.removeCredentials()
        claim = flowControl.claim(user, action)
        if let claim { try await flowControl.wait(for: claim) }
        // These calls authorize each object that they read or write.
        if action.path?.hasPrefix(HistoryRequest.pathPrefix) == true { return user }
        var checked: AccessRequest = action
        var decision: AccessDecision = try await access.authorizer.decide(user, checked)
        let isInteractive: Bool =
            action.resource == "pods" && Self.interactive.contains(action.subresource)
        if decision.verdict == .allow, isInteractive {
            checked.verb = "create"
            decision = try await access.authorizer.decide(user, checked)
        }
        let isAllowed: Bool = try decision.isAllowed()
        AuditAnnotations.add("authorization.k8s.io/decision", isAllowed ? "allow" : "forbid")
        AuditAnnotations.add("authorization.k8s.io/reason", decision.reason)
        guard isAllowed else {
            var refusal: APIError = checked.refusal(user)
            if !decision.reason.isEmpty { refusal.message += ": " + decision.reason }
            throw refusal
        }
        if isInteractive || action.verb == "watch" || ["log", "proxy"].contains(action.subresource)
        {
            await audit?.record?.write(.started)
        }
        return user
    }
}

extension RequestInfo {
    /// Whether it asks about the server itself, and shows nothing of the store.
    var isMonitoring: Bool {
        let first: Substring = path.split(separator: "/").first ?? ""
        return ["healthz", "livez", "readyz", "version", "metrics"].contains(first)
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
        if verb != "deletecollection", name.isEmpty { action.name = fields.requiredName ?? "" }
        return action
    }
}
