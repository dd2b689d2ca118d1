import Documents
import Objects
import Pipeline
import Streams

/// Converts custom resources between versions with ConversionReview requests.
struct ConversionWebhook: Sendable {
    private static let timeoutSeconds: Int64 = 30
    /// A longer list is split, because webhook frameworks limit the size of a request.
    private static let reviewBytes: Int = 1 << 20

    private let endpoint: WebhookEndpoint
    private let reviewVersion: String
    private let backends: BackendClient?

    /// Nil unless the strategy is `Webhook`.
    init?(_ conversion: JSON?, backends: BackendClient?) {
        guard conversion?["strategy"] == "Webhook", let webhook: JSON = conversion?["webhook"]
        else { return nil }
        endpoint = WebhookEndpoint(clientConfig: webhook["clientConfig"] ?? .null)
        let offered: [String] = webhook.texts("conversionReviewVersions")
        reviewVersion = offered.first { $0 == "v1" || $0 == "v1beta1" } ?? "v1"
        self.backends = backends
    }

    func convert(_ objects: [JSON], to apiVersion: String) async throws(APIError) -> [JSON] {
        var results: [JSON] = []
        var bytes: Int = 0
        for (index, object) in objects.enumerated() {
            bytes += object.bytes().count
            guard bytes >= Self.reviewBytes || index == objects.count - 1 else { continue }
            do {
                results += try await review(Array(objects[results.count...index]), apiVersion)
            } catch {
                let source: String = "\(object.text("apiVersion")), Kind=\(object.text("kind"))"
                throw .internalError("conversion webhook for \(source) failed: \(error)")
            }
            bytes = 0
        }
        return results
    }

    private func review(
        _ objects: [JSON], _ apiVersion: String
    ) async throws(WebhookFailure) -> [JSON] {
        guard let backends else { throw WebhookFailure("this process cannot call webhooks") }
        var random = SystemRandomNumberGenerator()
        let uid: JSON = .string(Names.uid(using: &random))
        let request: JSON = [
            "uid": uid, "desiredAPIVersion": .string(apiVersion), "objects": .array(objects),
        ]
        let review: JSON = [
            "kind": "ConversionReview",
            "apiVersion": .string("apiextensions.k8s.io/" + reviewVersion), "request": request,
        ]
        let answer: JSON = try await endpoint.post(
            review, using: backends, timeoutSeconds: Self.timeoutSeconds)
        guard let response: JSON = answer["response"],
            reviewVersion != "v1" || response["uid"] == uid
        else { throw WebhookFailure("the response is missing or has another request's uid") }
        guard response.path("result", "status") == "Success" else {
            let message: String? = response.path("result", "message")?.stringValue
            throw WebhookFailure(message ?? "response.result.status is not Success")
        }
        var converted: [JSON] = response["convertedObjects"]?.elements ?? []
        guard converted.count == objects.count else {
            throw WebhookFailure("returned \(converted.count) objects, expected \(objects.count)")
        }
        for index in converted.indices {
            guard converted[index].text("apiVersion") == apiVersion,
                converted[index]["kind"] == objects[index]["kind"]
            else { throw WebhookFailure("returned an object of the wrong version or kind") }
            converted[index]["metadata"] = try Self.metadata(
                converted[index]["metadata"] ?? [:], original: objects[index]["metadata"] ?? [:])
        }
        return converted
    }

    /// A webhook may change only labels and annotations.
    private static func metadata(_ given: JSON, original: JSON) throws(WebhookFailure) -> JSON {
        for key in ["name", "namespace", "uid"] where given.text(key) != original.text(key) {
            throw WebhookFailure("changed metadata.\(key)")
        }
        var result: JSON = original
        for key in ["labels", "annotations"] { result[key] = given[key] }
        if result == original { return result }
        do {
            _ = try RequestBody.conformMetadata(&result, isPartial: false)
        } catch {
            throw WebhookFailure("returned invalid metadata: \(error)")
        }
        let errors: [FieldError] = ValidatedField.errors(in: result) {
            $0["labels"].checkLabels()
            $0["annotations"].checkAnnotations()
        }
        guard let error: FieldError = errors.first else { return result }
        throw WebhookFailure("returned invalid metadata: \(error.description)")
    }
}
