import Basics
import Fairness
import HTTP
import Identity
import Objects
import RBAC
import Tokens

/// What the stages can decide from a request's head and from memory. It is the same for requests
/// that differ only in the name of their object. A stage waits for whatever it leaves open.
final class RequestPlan: Sendable {
    /// For how long a request is allowed.
    enum Permission: Sendable {
        case always
        case whileRoles(version: UInt64)
    }

    /// A user whose credentials the cache could check.
    final class Caller: Sendable {
        /// A class, so that checking it copies nothing.
        final class Token: Sendable {
            let standing: TokenService.Standing

            init(_ standing: TokenService.Standing) { self.standing = standing }
        }

        let user: UserInfo
        /// Nil for a certificate.
        let token: Token?
        let flow: FlowControl.Flow
        /// Nil unless the cache shows that the request is allowed for any name.
        let permission: Permission?

        fileprivate init?(_ head: HTTPRequestHead, _ action: AccessRequest, _ server: APIServer) {
            if head.peer?.commonName.isEmpty == false {
                (user, token) = (Identity(head.peer).info, nil)
            } else {
                guard let text: String = head.headers.bearerToken,
                    let standing = server.access.tokens.standing(text, now: .now())
                else { return nil }
                (user, token) = (standing.user, Token(standing))
            }
            flow = server.flowControl.classify(user, action)
            var nameless: AccessRequest = action
            nameless.name = ""
            if user.isMaster || action.isInteractive {
                permission = user.isMaster ? .always : nil
            } else {
                permission = server.access.authorizer
                    .rolesVersion(allowing: user, onAnyName: nameless).map(Permission.whileRoles)
            }
        }
    }

    let key: PlanKey?
    /// With the path and name of the request that the plan was made for.
    let info: RequestInfo
    let isStream: Bool
    let isImpersonating: Bool
    /// Whether `ResourceService` serves it, unless an APIService takes its place.
    let isOwnResource: Bool
    /// Nil unless the path names a registered kind.
    let target: ResourceTarget?
    let caller: Caller?
    /// Those of a response that adds none of its own.
    let headers: HTTPHeaders?
    /// Where a successful get is counted.
    let durations: Histogram?

    fileprivate init(
        _ key: PlanKey?, _ head: HTTPRequestHead, _ query: QueryParameters, _ server: APIServer
    ) {
        let info = RequestInfo(method: head.method, path: head.path, query: query)
        (self.key, self.info, isStream) = (key, info, info.isStream)
        isImpersonating = head.headers.impersonatedUser != nil
        isOwnResource = info.target == .resource && info.group != UsageKinds.group
        target = info.kind.map {
            ResourceTarget($0, info, head, query, server.service.representations)
        }
        caller =
            isImpersonating || !server.options.plansAccess
            ? nil : Caller(head, info.action(query, target?.kind), server)
        guard let target, let caller, caller.permission != nil, !isStream else {
            (headers, durations) = (nil, nil)
            return
        }
        var empty = APIResponse(body: [])
        empty.name(caller.flow.uids)
        headers = empty.encoded(as: target.representation, target.kind).allHeaders
        durations =
            target.readsObject ? server.metrics.durations(info, isKnown: true, code: 200) : nil
    }

    /// Whether it serves all requests with its key. A Namespace's name is also its namespace.
    fileprivate var isReusable: Bool {
        guard let key, caller?.permission != nil, !isStream, target != nil || !isOwnResource else {
            return false
        }
        return !key.hasName || info.resource != "namespaces" && info.name == key.name
    }
}

extension APIServer {
    /// A plan that holds at this moment, and what the request asks for.
    func plan(_ head: HTTPRequestHead, _ query: QueryParameters) -> (RequestPlan, RequestInfo) {
        let key: PlanKey? = PlanKey(head, query)
        if let key, let known: RequestPlan = plans.find(key), holds(known) {
            var info: RequestInfo = known.info
            if key.hasName { (info.path, info.name) = (head.path, key.name) }
            return (known, info)
        }
        let made = RequestPlan(key, head, query, self)
        if made.isReusable { plans.keep(made) }
        return (made, made.info)
    }

    /// Whether the token, roles, FlowSchemas and definition behind a permission are as they were.
    private func holds(_ plan: RequestPlan) -> Bool {
        guard let caller: RequestPlan.Caller = plan.caller, let permission = caller.permission
        else { return false }
        if let token = caller.token, !access.tokens.holds(token.standing, now: .now()) {
            return false
        }
        if case .whileRoles(let version) = permission, version != access.authorizer.rolesVersion {
            return false
        }
        return flowControl.isCurrent(caller.flow) && !plan.isOfReplacedKind
    }
}

extension RequestPlan {
    var isOfReplacedKind: Bool { target?.isCustom == true && info.kind !== target?.kind }
}
