import Basics
import Documents
import Identity
import Kinds
import Objects
import Rewinding
import Views

extension HistoryRequest {
    /// Keeps a webhook or policy from blocking the undo that repairs it, for a user who could
    /// delete it anyway.
    ///
    /// One that the undo removes does not apply, and one that it reverts applies as reverted. The
    /// failure of such a webhook is ignored, as is that of one whose Service is in a namespace in
    /// which the undo restores or reverts something.
    func admissionOverrides(for writes: [Outcome.Write], _ past: Past) async throws(APIError)
        -> [Bytes: Object?]
    {
        let webhookKinds: [ResourceKind] = [
            .mutatingWebhookConfiguration, .validatingWebhookConfiguration,
        ]
        let policyKinds: [ResourceKind] = [
            .mutatingAdmissionPolicy, .mutatingAdmissionPolicyBinding, .validatingAdmissionPolicy,
            .validatingAdmissionPolicyBinding,
        ]
        var wanted: [ObjectName: Object?] = [:]
        var repaired: Set<String> = []
        for write in writes {
            var object: Object? = write.object
            if case .delete = write {
                object = nil
            } else {
                repaired.insert(write.object.namespace)
            }
            guard (webhookKinds + policyKinds).contains(write.object.kind) else { continue }
            object?.ignoreFailures { _ in true }
            wanted.updateValue(object, forKey: ObjectName(write.object))
        }
        for kind in webhookKinds {
            for stored in try await past.objects(kind, in: "")
            where wanted.index(forKey: ObjectName(stored)) == nil {
                var lenient: Object = stored
                lenient.ignoreFailures { $0.exists && repaired.contains($0.namespace) }
                if lenient != stored { wanted.updateValue(lenient, forKey: ObjectName(stored)) }
            }
        }
        var overrides: [Bytes: Object?] = [:]
        for (name, object) in wanted where try await caller.may(name.access("delete")) {
            overrides.updateValue(object, forKey: name.key)
        }
        return overrides
    }
}

extension Object {
    /// For both kinds of webhook configuration, which have these fields in common.
    fileprivate mutating func ignoreFailures(
        ofService matches: (AdmissionRegistrationV1.ServiceReference) -> Bool
    ) {
        var configuration = AdmissionRegistrationV1.ValidatingWebhookConfiguration(self)
        configuration.webhooks = configuration.webhooks.map {
            var webhook = $0
            if matches(webhook.clientConfig.service) { webhook.failurePolicy = "Ignore" }
            return webhook
        }
        json = configuration.json
    }
}
