import Kinds
import Objects
import Views

extension Examination {
    /// From admission webhooks and aggregated APIs to their backends.
    func checkExtensions() {
        let refusals = found.indices.filter { found[$0].reason == "PodsRefused" }
        for object in living(.mutatingWebhookConfiguration)
            + living(.validatingWebhookConfiguration)
        {
            // Both kinds have these fields.
            for webhook in AdmissionRegistrationV1.ValidatingWebhookConfiguration(object).webhooks {
                guard let service = webhook.clientConfig.service.ifPresent, !webhook.rules.isEmpty
                else { continue }
                let blocks = webhook.failurePolicy != "Ignore"
                let effect = blocks ? "are refused" : "pass unchecked"
                let backend = Backend(
                    service: ObjectID(.service, service.namespace, service.name),
                    port: "\(service.port ?? 443)",
                    evidence: "the writes that the webhook \(webhook.name) matches \(effect)",
                    fault: blocks ? .cluster : .tenant)
                guard let cause = check(backend, of: ObjectID(object)) else { continue }
                let quoted = "webhook \"\(webhook.name)\""
                for refusal in refusals
                where found[refusal].evidence.contains(where: { $0.contains(quoted) }) {
                    blame(refusal, on: cause)
                }
            }
        }
        for object in living(.apiService) {
            let id = ObjectID(object)
            guard let service = APIRegistrationV1.APIService(object).spec.service.ifPresent else {
                continue
            }
            let backend = Backend(
                service: ObjectID(.service, service.namespace, service.name),
                port: "\(service.port ?? 443)", evidence: "requests for that API fail")
            let cause = check(backend, of: id)
            guard let condition = object.condition("Available", is: "False"),
                hasPassed(120, since: condition.lastTransitionTime)
            else { continue }
            report(
                Finding(
                    "APIUnavailable", id, "is not available", evidence: [condition.message],
                    next: "check the pods behind \(backend.service.place)",
                    related: [backend.service]),
                under: cause)
        }
    }
}
