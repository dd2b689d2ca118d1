import HTTP
import History
import Objects
import RBAC

extension APIServer {
    /// History, diff, undo and atomic apply; nil for any other path.
    func history(
        _ request: HTTPRequest, _ info: RequestInfo, _ query: QueryParameters, _ identity: Identity
    ) async throws(APIError) -> APIResponse? {
        guard info.path.hasPrefix(HistoryRequest.pathPrefix) else { return nil }
        // A namespace must not be restored without its custom resources.
        await refreshDiscovery()
        let call = HistoryRequest(
            pipeline: service.pipeline, authorizer: access.authorizer, user: identity.info,
            query: { query[$0] })
        return APIResponse(
            json: try await call.respond(
                method: request.head.method, path: info.path, body: request.body))
    }
}
