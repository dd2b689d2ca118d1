import Basics
import CEL
import Documents
import Kinds
import Objects
import Pipeline
import Streams
import Views

/// One webhook of a configuration, and the AdmissionReview protocol.
final class Webhook: Sendable {
    typealias Answer = Result<AdmissionV1.AdmissionResponse, WebhookFailure>

    let name: String
    let matcher: RequestMatcher
    let conditions: [AdmissionExpression]
    let usedVariables: Set<String>
    let failsOpen: Bool
    let isReinvocable: Bool
    private let endpoint: WebhookEndpoint
    private let timeoutSeconds: Int64
    private let reviewVersion: String

    /// A validating webhook has a subset of these fields.
    init(_ webhook: AdmissionRegistrationV1.MutatingWebhook) {
        name = webhook.name
        matcher = RequestMatcher(webhook.json, webhookRules: webhook.rules.map { $0.json })
        let environment: CELEnvironment = .admission()
        conditions = webhook.matchConditions.map {
            AdmissionExpression($0.expression, in: environment)
        }
        usedVariables = Set(conditions.flatMap { $0.usedVariables })
        failsOpen = webhook.failurePolicy == "Ignore"
        isReinvocable = webhook.reinvocationPolicy == "IfNeeded"
        endpoint = WebhookEndpoint(clientConfig: webhook.clientConfig.json)
        timeoutSeconds = webhook.timeoutSeconds ?? 10
        reviewVersion =
            webhook.admissionReviewVersions.first { $0 == "v1" || $0 == "v1beta1" } ?? "v1"
    }

    /// Returns the `response` of a well-formed review.
    func call(_ request: JSON, mayPatch: Bool, using backends: BackendClient) async -> Answer {
        var random = BufferedRandom()
        var review: JSON = [
            "kind": "AdmissionReview", "apiVersion": .string("admission.k8s.io/" + reviewVersion),
            "request": request,
        ]
        review.set(.string(Names.uid(using: &random)), at: "request", "uid")
        do {
            let answer: JSON = try await endpoint.post(
                review, using: backends, timeoutSeconds: timeoutSeconds)
            guard let fault: String = fault(in: answer, to: review, mayPatch: mayPatch) else {
                return .success(AdmissionV1.AdmissionReview(answer).response)
            }
            return .failure(WebhookFailure("invalid response: " + fault))
        } catch {
            return .failure(error)
        }
    }

    private func fault(in answer: JSON, to review: JSON, mayPatch: Bool) -> String? {
        let response = AdmissionV1.AdmissionReview(answer).response
        guard var members: JSONObject = response.json.objectValue else {
            return "the review has no response"
        }
        // Untyped: a view would read a value of the wrong type as an absent one.
        members.removeAll { $0.value.isNull || $0.value == "" }
        if let allowed = members["allowed"], allowed.boolValue == nil {
            return "allowed is not a boolean"
        }
        if let patch = members["patch"], patch.stringValue == nil {
            return "patch is not Base64 text"
        }

        guard reviewVersion == "v1" else { return nil }
        let (sent, received) = (AnyKind(review), AnyKind(answer))
        guard received.kind == sent.kind, received.apiVersion == sent.apiVersion else {
            return "expected an AdmissionReview of admission.k8s.io/v1"
        }
        guard response.uid == AdmissionV1.AdmissionReview(review).request.uid else {
            return "uid is not that of the request"
        }
        guard !response.patch.isEmpty else { return nil }
        guard mayPatch else { return "a validating webhook cannot return a patch" }
        return response.patchType == "JSONPatch" ? nil : "patchType must be JSONPatch"
    }

    func denial(_ status: MetaV1.Status) -> APIError {
        let cause: String = status.message.ifPresent ?? status.reason
        let ending: String = cause.isEmpty ? " without explanation" : ": " + cause
        return APIError(
            code: (400...599).contains(status.code) ? Int(status.code) : 400, reason: status.reason,
            message: "admission webhook \"\(name)\" denied the request" + ending,
            details: status.details.json.objectValue.map(JSON.object))
    }
}
