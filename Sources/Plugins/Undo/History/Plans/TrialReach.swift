import Basics
import Documents
import Kinds
package import Objects
import Rewinding
import Store
import Views

/// The namespaces in which a trial lets things happen. The others only hold their places on nodes
/// and volumes, so that their trouble costs nothing.
package struct TrialReach: Sendable {
    package static let everything: TrialReach = TrialReach(namespaces: nil)
    /// A sandbox would call them, so a trial shows them only to the rules of `Diagnosis`.
    package static let webhookKinds: [ResourceKind] = [
        .mutatingWebhookConfiguration, .validatingWebhookConfiguration,
    ]

    /// What the scheduler reads, and what pods need in order to exist.
    private static let placeKinds: Set<ResourceKind> = [
        .pod, .persistentVolumeClaim, .resourceClaim, .podDisruptionBudget, .csiStorageCapacity,
        .lease, .serviceAccount,
    ]
    /// Kinds of the cluster whose writes do nothing to the workloads of other namespaces.
    private static let harmlessKinds: Set<ResourceKind> = [
        .clusterRole, .clusterRoleBinding, .customResourceDefinition, .persistentVolume,
        .mutatingWebhookConfiguration, .validatingWebhookConfiguration,
    ]

    /// Nil for all.
    package let namespaces: Set<String>?

    private init(namespaces: Set<String>?) { self.namespaces = namespaces }

    package init(_ question: PlanQuestion) {
        var homes: Set<String> = question.namespaces
        for stored in question.changes {
            let name = ObjectName(key: stored.key)
            if name.map({ Self.harmlessKinds.contains($0.kind) }) == true { continue }
            homes.insert(Self.home(stored.key))
        }
        for stored in question.deletions { homes.insert(Self.home(stored.key)) }
        for object in PlanQuestion.decode(question.changes, Self.webhookKinds) {
            let webhooks = AdmissionRegistrationV1.ValidatingWebhookConfiguration(object).webhooks
            homes.formUnion(webhooks.compactMap(\.clientConfig.service.ifPresent?.namespace))
        }
        namespaces = homes.contains("") ? nil : homes
    }

    package func contains(_ namespace: String) -> Bool {
        namespace.isEmpty || namespaces?.contains(namespace) ?? true
    }

    /// The object as a trial loads it, if at all.
    package func prepared(_ stored: PlanQuestion.Stored) -> PlanQuestion.Stored? {
        if namespaces == nil || contains(Self.home(stored.key)) { return stored }
        guard let kind: ResourceKind = ObjectName(key: stored.key)?.kind else { return nil }
        if kind == .namespace { return stored }
        guard Self.placeKinds.contains(kind), var json = try? StoredValue(stored.value).decode()
        else { return nil }
        // Its owners are not loaded, and it must not be collected for that.
        json.set(nil, at: "metadata", "ownerReferences")
        return (stored.key, StoredValue.encode(json))
    }

    /// Empty for an object of the cluster. Custom kinds are not registered before a trial.
    static func home(_ key: Bytes) -> String {
        if let name = ObjectName(key: key) { return name.home }
        let parts: [ArraySlice<UInt8>] = key.split(separator: UInt8(ascii: "/"))
        return parts.count == 5 ? String(decoding: parts[3], as: UTF8.self) : ""
    }
}
