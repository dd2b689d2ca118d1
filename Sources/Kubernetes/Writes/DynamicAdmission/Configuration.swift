import Documents
import Kinds
import Objects
import Views

enum Mutator: Sendable {
    case policy(PolicyBinding)
    case webhook(Webhook)
}

/// The compiled webhooks and bound policies, in the order in which they run.
final class Configuration: Sendable {
    static let kinds: [ResourceKind] = [
        .mutatingAdmissionPolicy, .mutatingAdmissionPolicyBinding, .mutatingWebhookConfiguration,
        .validatingAdmissionPolicy, .validatingAdmissionPolicyBinding,
        .validatingWebhookConfiguration,
    ]

    /// Of the object cache.
    let version: UInt64
    /// What it was compiled from.
    let objects: [Object]
    let mutators: [Mutator]
    let validatingPolicies: [PolicyBinding]
    let validatingWebhooks: [Webhook]
    /// By spec.
    private let policies: [JSON: Policy]
    private let webhooks: [JSON: Webhook]

    var isEmpty: Bool {
        mutators.isEmpty && validatingPolicies.isEmpty && validatingWebhooks.isEmpty
    }

    /// The objects of each kind are sorted by name.
    init(_ objects: [Object], version: UInt64, reusing previous: Configuration?) {
        var policies: [JSON: Policy] = [:]
        var known: [JSON: Webhook] = [:]
        func webhooks(_ kind: ResourceKind) -> [Webhook] {
            objects.filter { $0.kind == kind }
                .flatMap { AdmissionRegistrationV1.MutatingWebhookConfiguration($0).webhooks }
                .map { spec in
                    let webhook: Webhook = previous?.webhooks[spec.json] ?? Webhook(spec)
                    known[spec.json] = webhook
                    return webhook
                }
        }
        func bound(_ kind: ResourceKind, by bindingKind: ResourceKind) -> [PolicyBinding] {
            let bindings: [String: [Object]] = Dictionary(
                grouping: objects.filter { $0.kind == bindingKind },
                by: { PolicyBinding.Spec($0.spec).policyName })
            var result: [PolicyBinding] = []
            for object in objects where object.kind == kind {
                guard let own: [Object] = bindings[object.name] else { continue }
                let policy: Policy = previous?.policies[object.spec] ?? Policy(spec: object.spec)
                policies[object.spec] = policy
                result += own.map { PolicyBinding($0, policy) }
            }
            return result
        }
        let mutating: [PolicyBinding] = bound(
            .mutatingAdmissionPolicy, by: .mutatingAdmissionPolicyBinding)
        mutators =
            mutating.map(Mutator.policy)
            + webhooks(.mutatingWebhookConfiguration).map(Mutator.webhook)
        validatingPolicies = bound(
            .validatingAdmissionPolicy, by: .validatingAdmissionPolicyBinding)
        validatingWebhooks = webhooks(.validatingWebhookConfiguration)
        self.policies = policies
        self.webhooks = known
        self.version = version
        self.objects = objects
    }
}
