import Documents
import HTTP
import History
import Identity
import Objects
import RBAC

extension APIServer {
    /// Waits until a history call may start; nil for other requests. Any user can make these
    /// calls, and each may hold tens of megabytes until its client has read the answer.
    func historyTurn(
        _ request: HTTPRequest, _ info: RequestInfo, _ user: UserInfo
    ) async throws(APIError) -> TenantTurns.Turn? {
        guard info.isHistoryCall else { return nil }
        try HistoryRequest.check(method: request.head.method, path: info.path, user: user)
        // A node may read what its pods need now, not what those objects once held.
        guard user.nodeName == nil else { throw .forbidden("a node may not use \(info.path)") }
        return try await historyTurns.begin(user)
    }

    /// History, diff, undo and atomic apply.
    func history(
        _ request: HTTPRequest, _ info: RequestInfo, _ query: QueryParameters,
        _ identity: Identity, _ touched: TouchedObjects?
    ) async throws(APIError) -> APIResponse {
        // A namespace must not be restored without its custom resources.
        await refreshDiscovery()
        var call = HistoryRequest(
            pipeline: service.pipeline, authorizer: access.authorizer, user: identity.info,
            touched: touched, query: { query[$0] })
        call.planner = options.planner
        call.volumeBackups = options.volumeBackups
        call.nodeQueries = tunnels
        call.recentPast = recentPast
        call.index = historyIndex
        call.memory = options.memory
        var response = APIResponse(
            body: try await call.respond(
                method: request.head.method, path: info.path, body: request.body
            ).bytes())
        response.body.append(0x0a)
        response.isPaced = true
        return response
    }
}

extension RequestInfo {
    var isHistoryCall: Bool { target == .path && path.hasPrefix(HistoryRequest.pathPrefix) }
}
