import Basics
import Documents
import HTTP
import Objects
import RBAC

/// Reviews, which are answered and not stored.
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
}
