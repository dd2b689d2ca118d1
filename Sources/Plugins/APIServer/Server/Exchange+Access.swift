import Audit
import Basics
import Fairness
import HTTP
import Identity
import Objects
import Pipeline
import PortRoutes
import RBAC
import Store
import Tokens

/// The stages that let a request in.
extension Exchange {
    func authenticate() throws(APIError) -> Step {
        try requireService()
        guard plan.caller != nil else { return .wait }
        vouch()
        return .next
    }

    /// Call it before impersonation, by which one user could have any number of accounts.
    private func vouch() {
        // A certificate's connection has been charged since its handshake.
        guard request.head.peer == nil else { return }
        stream.pass?.vouch { [user, server] in server.connections.tariff(for: user) }
    }

    func requireService() throws(APIError) {
        guard server.options.isOutOfService(), !info.isMonitoring else { return }
        if portRoute == nil || portRoute?.authentication == .required {
            throw APIError(.outOfService)
        }
    }

    func waitForUser() async throws(APIError) {
        do throws(APIError) {
            try await identify()
        } catch {
            audit?.begin(authenticated ?? UserInfo(name: "", groups: []), action)
            throw error
        }
        guard user != .anonymous else { return }
        vouch()
        body?.charge(to: payer)
    }

    func identify() async throws(APIError) {
        if let portRoute { return authenticated = try await caller(of: portRoute) }
        authenticated = try await server.identify(request.head)
        if let external = server.options.externalAccess, user == .anonymous,
            !external.allowsAnonymous(path: request.head.path)
        {
            throw .unauthorized
        }
    }

    func auditArrival() -> Step {
        audit?.begin(user, action)
        audit?.noteLateToken(server.access.tokens)
        return writeAudit()
    }

    func waitForImpersonation() async throws(APIError) {
        guard let wanted: UserInfo = request.head.headers.impersonatedUser else { return }
        do throws(APIError) {
            authenticated = try await server.access.impersonate(wanted, by: user)
        } catch {
            guard error.code == 403, let way = try await constrainedImpersonation(of: wanted) else {
                throw error
            }
            authenticated = way.user
            audit?.record?.setImpersonationConstraint(way.verb)
        }
        audit?.setImpersonated(user)
    }

    private func constrainedImpersonation(of wanted: UserInfo) async throws(APIError)
        -> ConstrainedImpersonation?
    {
        // These calls act on objects that their path does not name, so no constraint could hold.
        guard !info.isHistoryCall,
            info.path != AccessGrant.path
        else { return nil }
        var create: AccessRequest = action
        create.verb = "create"
        return try await server.access.constrainedImpersonation(
            of: wanted, by: user, for: action.isInteractive ? [action, create] : [action])
    }

    func takeSeat() -> Step {
        guard portRoute == nil else { return .next }
        // The queue may take long enough for a permission to end.
        defer { if claim?.isSeated == false { isDecided = false } }
        guard let caller: RequestPlan.Caller = plan.caller else {
            claim = server.flowControl.claim(user, action)
            return .wait
        }
        claim = server.flowControl.claim(caller.flow)
        return claim?.isSeated == false ? .wait : .next
    }

    func authorize() -> Step {
        if isDecided { return .next }
        // These calls authorize each object that they read or write.
        if info.isHistoryCall { return .next }
        // The plan does not say which binding allows this name, as an audit event does.
        if plan.caller?.permission != nil, !hasWaited, audit?.record == nil { return .next }
        let asked: AccessRequest = action
        guard !asked.isInteractive,
            let reason: String = server.access.authorizer.cachedReason(user, asked)
        else { return .wait }
        audit?.setDecision(isAllowed: true, reason: reason)
        return .next
    }

    func waitForDecision() async throws(APIError) {
        var checked: AccessRequest = action
        var decision: AccessDecision = try await server.access.authorizer.decide(user, checked)
        if decision.verdict == .allow, checked.isInteractive {
            checked.verb = "create"
            decision = try await server.access.authorizer.decide(user, checked)
        }
        let isAllowed: Bool = try decision.isAllowed()
        audit?.setDecision(isAllowed: isAllowed, reason: decision.reason)
        if isAllowed { return }
        var refusal: APIError = checked.refusal(user)
        if !decision.reason.isEmpty { refusal.message += ": " + decision.reason }
        throw refusal
    }

    func auditStart() -> Step {
        if plan.isStream { audit?.startStream() }
        return writeAudit()
    }

    /// A stream needs a seat to start, but does not keep it. Nor does a history call, which waits
    /// for its tenant's turn instead.
    func takeTurn() -> Step {
        if plan.isStream || info.isHistoryCall, let claim { server.flowControl.release(claim) }
        return info.isHistoryCall ? .wait : .next
    }

    /// The request goes on when its events so far are in the file.
    func writeAudit() -> Step {
        guard let audit, audit.hasEvents else { return .next }
        hasWaited = true
        audit.write { [self] in
            guard let loop: any WorkQueue = stream.workQueue else { return proceed() }
            loop.run { self.proceed() }
        }
        return .handedOver
    }
}
