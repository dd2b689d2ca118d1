import Basics
import Documents
import HTTP
import Objects
import RBAC
import Tokens

/// Reviews and token requests, which are answered and not stored.
extension ResourceService {
    func review(_ context: RequestContext) async throws(APIError) -> APIResponse {
        // A review has no table form.
        let choices = (context.request.head.headers["accept"] ?? "").split(separator: ",")
        if !choices.isEmpty, choices.allSatisfy({ $0.contains("as=Table") }) {
            throw .notAcceptable(Representation.Media.allCases.map(\.rawValue))
        }
        let (body, warnings) = try context.decodeBody()
        let answer: JSON = try await access.review(
            context.kind, body, namespace: context.namespace, by: context.identity.info)
        return APIResponse(status: 201, json: answer).warning(warnings)
    }

    func issueToken(_ context: RequestContext) async throws(APIError) -> APIResponse {
        let (body, warnings) = try await admittedBody(
            context, .token, apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest")
        var answer: JSON = try await access.tokens.request(
            body, namespace: context.namespace, name: context.info.name, by: context.identity.info,
            now: .now())
        if try context.isDryRun() { answer.set("", at: "status", "token") }
        return APIResponse(status: 201, json: answer).warning(warnings)
    }
}
