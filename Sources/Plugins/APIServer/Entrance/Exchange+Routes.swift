import HTTP
import Identity
import Objects
import PortRoutes

/// What the stages do for a request that another module serves.
extension Exchange {
    func caller(of route: PortRoute) async throws(APIError) -> UserInfo {
        switch route.authentication {
        case .certificate: return Identity(request.head.peer).info
        case .optional: return (try? await server.authenticate(request.head)) ?? .anonymous
        case .required:
            let user: UserInfo = try await server.identify(request.head)
            guard user != .anonymous else { throw .unauthorized }
            return user
        }
    }

    func waitForDecision(of route: PortRoute) async throws(APIError) {
        defer { audit?.setDecision(isAllowed: isDecided, reason: "") }
        isDecided = false
        try await route.authorize(user)
        isDecided = true
    }

    func waitForResponse(of route: PortRoute) async {
        skipResourceStages()
        if request.head.peer != nil, request.head.method == "GET" { monitorCredential() }
        await offLoop { await route.serve(request, user, writer()) }
        status = usedWriter?.status ?? 500
    }
}
