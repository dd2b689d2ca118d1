import Basics
import Diagnosis
import Documents
import GatewayKinds
import History
import Kinds
import Objects
import Sandbox

/// Shows a trial's cluster to the rules of `Diagnosis`, with what the sandbox does not hold.
struct TrialViews {
    /// Routes lead across namespaces, so these count outside the reach too.
    private static let routingKinds: [ResourceKind] =
        [.service, .secret, .ingress] + GatewayAPI.kinds

    let question: PlanQuestion
    let reach: TrialReach

    func before(_ sandbox: Sandbox, at now: WallTime) -> DiagnosisView {
        var view = DiagnosisView(now: now)
        view.hidesSecretValues = true
        for kind in DiagnosisView.kinds {
            let registered = Kinds.all.first { GatewayAPI.standIn(for: $0) == kind } ?? kind
            let inside = sandbox.all(registered).filter { reach.contains($0.namespace) }
            if TrialReach.webhookKinds.contains(kind) {
                view.load(kind, PlanQuestion.decode(question.objects, [kind]))
            } else if let namespaces = reach.namespaces, kind.isNamespaced {
                if Self.routingKinds.contains(kind) {
                    view.load(kind, PlanQuestion.decode(question.objects, [kind]))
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
        for webhook in PlanQuestion.decode(question.changes, TrialReach.webhookKinds) {
            view.insert(webhook)
        }
        for webhook in PlanQuestion.decode(question.deletions, TrialReach.webhookKinds) {
            view.remove(ObjectID(webhook))
        }
        return view
    }
}
