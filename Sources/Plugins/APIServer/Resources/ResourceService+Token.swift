import Basics
import Documents
import Objects
import RBAC
import Tokens
import Views

/// Token requests, which are answered and not stored.
extension ResourceService {
    /// Admission asks for this odd life, which tells its token from one that a user has declared.
    private static let defaultPodTokenSeconds: Int64 = 3607

    func issueToken(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let (body, warnings) = try await admittedBody(
            context, .token, apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest")
        var request = AuthenticationV1.TokenRequest(body)
        let isExtended: Bool = extends(request.spec)
        request.json = try await access.tokens.request(
            request.json, namespace: context.namespace, name: context.info.name,
            by: context.identity.info, now: .now(), isExtended: isExtended)
        if try context.isDryRun() { request.json.set("", at: "status", "token") }
        return APIResponse(status: 201, json: request.json).warning(warnings)
    }

    /// Another audience might not notice the end of the pod, so its token is never extended.
    private func extends(_ spec: AuthenticationV1.TokenRequestSpec) -> Bool {
        spec.expirationSeconds == Self.defaultPodTokenSeconds && spec.boundObjectRef.kind == "Pod"
            && spec.audiences.allSatisfy(access.tokens.trust.issuers.contains)
    }
}
