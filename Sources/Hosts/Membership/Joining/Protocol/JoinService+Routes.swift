import Basics
import Credentials
import Documents
public import HTTP
import HostFiles
import Identity
import Objects
public import PortRoutes
import Store

extension JoinService {
    /// A joining host is not yet a user of the API. Its token or proof is in the body.
    private static let openRoutes: [JoinRoute] = [
        .authority, .successors, .prove, .describe, .register,
    ]

    /// The route of a join request; nil for any other.
    public func route(for head: HTTPRequestHead) -> PortRoute? {
        guard head.method == "POST", head.path.hasPrefix(JoinRoute.prefix),
            let name = JoinRoute(rawValue: String(head.path.dropFirst(JoinRoute.prefix.count)))
        else { return nil }
        var route = PortRoute(bodyBytesMax: 64 << 10) { request, _, writer in
            let headers: HTTPHeaders = ["content-type": "application/json"]
            do {
                let body: Bytes = try await self.answer(name, request.body)
                writer.respond(status: 200, headers: headers, body: body)
            } catch {
                let message: String = (error as? StoreError)?.message ?? "\(error)"
                let failure: APIError = error as? APIError ?? rejection(503, message)
                writer.respond(status: failure.code, headers: headers, body: failure.status.bytes())
            }
        }
        let isAdmin: Bool = head.peer?.organizations.contains(UserInfo.mastersGroup) == true
        route.authorize = { _ throws(APIError) in
            guard isAdmin || Self.openRoutes.contains(name) else {
                throw rejection(403, "this request needs a certificate of system:masters")
            }
        }
        return route
    }
}
