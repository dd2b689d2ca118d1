import Basics
import CustomSchemas
import Documents
import Kinds
import ObjectCache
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
    static let empty: Configuration = Configuration([:])

    /// One object with what is compiled from it. Configurations share it until the object changes.
    private final class Source: Sendable {
        let object: Object
        let name: String
        let policyName: String
        let webhooks: [(spec: JSON, compiled: Webhook)]
        private let policy: Lazy<Policy>
        private let binding: Locked<PolicyBinding?> = Locked(nil)

        init(_ object: Object, replacing old: Source?) {
            self.object = object
            name = object.name
            policyName = PolicyBinding.Spec(object.spec).policyName
            policy = old.flatMap { $0.object.spec == object.spec ? $0.policy : nil } ?? Lazy()
            let known = [JSON: Webhook](old?.webhooks ?? []) { first, _ in first }
            webhooks = AdmissionRegistrationV1.MutatingWebhookConfiguration(object).webhooks.map {
                ($0.json, known[$0.json] ?? Webhook($0))
            }
        }

        /// This binding of that policy.
        func bound(to source: Source) -> PolicyBinding {
            let policy: Policy = source.policy.value { Policy(spec: source.object.spec) }
            if let known = binding.withLock({ $0 }), known.policy === policy { return known }
            let made = PolicyBinding(object, policy)
            binding.withLock { $0 = made }
            return made
        }
    }

    let mutators: [Mutator]
    let validatingPolicies: [PolicyBinding]
    let validatingWebhooks: [Webhook]
    private let sources: [BytesKey: Source]

    var isEmpty: Bool {
        mutators.isEmpty && validatingPolicies.isEmpty && validatingWebhooks.isEmpty
    }

    private init(_ sources: [BytesKey: Source]) {
        let byKind: [ResourceKind: [Source]] = Dictionary(
            grouping: sources.values.sorted { $0.name < $1.name }, by: { $0.object.kind })
        func webhooks(_ kind: ResourceKind) -> [Webhook] {
            byKind[kind, default: []].flatMap { $0.webhooks }.map { $0.compiled }
        }
        func bound(_ kind: ResourceKind, by bindingKind: ResourceKind) -> [PolicyBinding] {
            let bindings: [String: [Source]] = Dictionary(
                grouping: byKind[bindingKind, default: []], by: { $0.policyName })
            return byKind[kind, default: []].flatMap { policy in
                bindings[policy.name, default: []].map { $0.bound(to: policy) }
            }
        }
        let mutating: [PolicyBinding] = bound(
            .mutatingAdmissionPolicy, by: .mutatingAdmissionPolicyBinding)
        mutators =
            mutating.map(Mutator.policy)
            + webhooks(.mutatingWebhookConfiguration).map(Mutator.webhook)
        validatingPolicies = bound(
            .validatingAdmissionPolicy, by: .validatingAdmissionPolicyBinding)
        validatingWebhooks = webhooks(.validatingWebhookConfiguration)
        self.sources = sources
    }

    func holds(_ key: Bytes) -> Bool { sources[BytesKey(key)] != nil }

    /// With these objects replaced, or removed for nil. Nothing else is compiled again.
    func applying(_ changes: [(key: Bytes, value: Object?)]) -> Configuration {
        var changed: [BytesKey: Source] = sources
        for (key, object) in changes {
            changed[BytesKey(key)] = object.map { Source($0, replacing: sources[BytesKey(key)]) }
        }
        return Configuration(changed)
    }
}
