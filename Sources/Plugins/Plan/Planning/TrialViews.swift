import Basics
import Diagnosis
import Documents
import GatewayKinds
import History
import Kinds
import Objects
import Sandbox
import Store

/// Shows a trial's cluster to the rules of `Diagnosis`, with what the sandbox does not hold.
struct TrialViews {
    /// A sandbox would call them.
    static let webhookKinds: [ResourceKind] = [
        .mutatingWebhookConfiguration, .validatingWebhookConfiguration,
    ]
    /// Routes lead across namespaces, so these count outside the reach too.
    private static let routingKinds: [ResourceKind] =
        [.service, .secret, .ingress] + GatewayAPI.kinds

    let question: PlanQuestion
    let reach: Reach

    /// The objects among these that are of one of the kinds.
    static func decode(_ stored: [PlanQuestion.Stored], _ kinds: [ResourceKind]) -> [Object] {
        kinds.flatMap { kind -> [Object] in
            let range = kind.prefix()
            return stored.filter { range.contains($0.key) }.compactMap {
                (try? StoredValue($0.value).decode()).map { Object(kind: kind, json: $0) }
            }
        }
    }

    func before(_ sandbox: Sandbox, at now: WallTime) -> DiagnosisView {
        var view = DiagnosisView(now: now)
        view.hidesSecretValues = true
        for kind in DiagnosisView.kinds {
            let registered = Kinds.all.first { GatewayAPI.standIn(for: $0) == kind } ?? kind
            let inside = sandbox.all(registered).filter { reach.contains($0.namespace) }
            if Self.webhookKinds.contains(kind) {
                view.load(kind, Self.decode(question.objects, [kind]))
            } else if let namespaces = reach.namespaces, kind.isNamespaced {
                if Self.routingKinds.contains(kind) {
                    view.load(kind, Self.decode(question.objects, [kind]))
                }
                let parts = Dictionary(grouping: inside, by: \.namespace)
                for namespace in namespaces {
                    view.load(kind, in: namespace, parts[namespace] ?? [])
                }
            } else {
                view.load(kind, inside)
            }
        }
        return view
    }

    func after(_ sandbox: Sandbox, at now: WallTime) -> DiagnosisView {
        var view = before(sandbox, at: now)
        for webhook in Self.decode(question.changes, Self.webhookKinds) { view.insert(webhook) }
        for webhook in Self.decode(question.deletions, Self.webhookKinds) {
            view.remove(ObjectID(webhook))
        }
        return view
    }
}
