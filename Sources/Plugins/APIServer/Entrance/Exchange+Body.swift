import Basics
import Fairness
import HTTP
import History
import Identity
import Objects
import PortRoutes

/// The stages that decide from a request's head whether its body is read.
extension Exchange {
    /// After a body that took longer, credentials and permission are checked again.
    private static let decisionMilliseconds: UInt64 = 1000

    /// Nil if the request ended with its head.
    func expectedBody() -> IncomingBody? {
        if request.head.isHTTP2 ? stream.isBodyless : request.head.endsRequest { return nil }
        let bytesMax: Int = isRestore ? HistoryRequest.restoreBytesMax : Limits.apiBodyBytesMax
        return IncomingBody(
            request.head, stream, bytesMax: portRoute?.bodyBytesMax ?? bytesMax, payer: payer)
    }

    private var isRestore: Bool {
        request.head.path == HistoryRequest.restorePath
            && request.head.peer?.organizations.contains(UserInfo.mastersGroup) == true
    }

    /// Ask for it before impersonation, by which one user could have any number of accounts.
    var payer: IncomingBody.Payer {
        let (pools, user): (BodyPools, UserInfo) = (server.bodyPools, self.user)
        guard user != .anonymous else { return (pools.strangers, request.head.remoteAddress ?? "") }
        return (isRestore ? pools.restores : pools.users, user.tenant)
    }

    func screen() throws(APIError) -> Step {
        guard portRoute == nil else { return .wait }
        guard body != nil else { return .next }
        if info.isHistoryCall {
            try HistoryRequest.check(method: request.head.method, path: info.path, user: user)
        }
        return authorize()
    }

    /// A decision may cost a call to a webhook, so it needs a seat. Waiting for the body must not
    /// hold one.
    func waitForScreening() async throws(APIError) {
        if let portRoute { return try await waitForDecision(of: portRoute) }
        claim = server.flowControl.claim(user, action)
        if let claim { try await server.flowControl.wait(for: claim) }
        try await waitForDecision()
        if let claim { server.flowControl.release(claim) }
        isDecided = true
    }

    func readBody() -> Step {
        guard let body else { return .next }
        bodyAsked = .now()
        body.read(sendingContinue: request.head.expectsContinue) { [self] outcome in
            switch outcome {
            case .success(let bytes):
                // These ignore their bodies, and can last for as long as the client likes.
                let isIgnored: Bool =
                    info.verb == "watch" || info.verb == "list" || info.subresource == "log"
                if isIgnored { body.release() } else { request.body = bytes }
                proceed()
            case .failure(let error):
                hasWaited = true
                guard let loop = stream.workQueue else { return proceed(after: error) }
                loop.run { self.proceed(after: error) }
            }
        }
        return .handedOver
    }

    /// Otherwise a request could be opened now, and completed after its access has ended.
    func recheck() -> Step {
        guard let bodyAsked else { return .next }
        let age: UInt64 = MonotonicTime.now().milliseconds(since: bodyAsked)
        return age < Self.decisionMilliseconds ? .next : .wait
    }

    func waitForRecheck() async throws(APIError) {
        try requireService()
        if let peer = request.head.peer, entrance.services.isRevoked(peer) { throw .unauthorized }
        try await identify()
        if let portRoute { return try await waitForDecision(of: portRoute) }
        try await waitForImpersonation()
        isDecided = false
    }
}
