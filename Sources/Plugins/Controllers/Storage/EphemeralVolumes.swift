import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Creates a claim for each `ephemeral` volume. The pod owns it, so it is deleted with the pod.
struct EphemeralVolumes: Reconciler {
    let component: String = "ephemeral-volume-controller"

    var observedKinds: [ResourceKind]? { [.persistentVolumeClaim, .pod] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .pod, let pod: Object = change.new, change.old?.uid != pod.uid {
            if VolumeRules.claims(of: pod).contains(where: \.isEphemeral) { dirty.mark(pod) }
        } else if change.kind == .persistentVolumeClaim, change.isDeletion {
            for pod in ClaimProtection.users(of: change.latest, in: view) { dirty.mark(pod) }
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let pod: Object = context.view[key], !pod.isBeingDeleted else { return plan }
        for volume in CoreV1.Pod(pod).spec.volumes where volume.ephemeral.exists {
            let name: String = "\(pod.name)-\(volume.name)"
            // The scheduler and the agent report a claim that belongs to someone else.
            if context.view.object(.persistentVolumeClaim, pod.namespace, name) != nil { continue }
            let template = volume.ephemeral.volumeClaimTemplate
            var claim = CoreV1.PersistentVolumeClaim([
                "apiVersion": "v1", "kind": "PersistentVolumeClaim",
            ])
            claim.metadata.name = name
            claim.metadata.labels = template.metadata.labels
            claim.metadata.annotations = template.metadata.annotations
            claim.metadata.ownerReferences = [.init(OwnerReference(controller: pod).json)]
            claim.spec = template.spec
            do throws(APIError) {
                plan.create(
                    try context.make(.persistentVolumeClaim, claim.json, namespace: pod.namespace))
            } catch {
                let message: String = "ephemeral volume \(volume.name): \(error.message)"
                plan.record(EventRecord(.warning, "FailedBinding", message, about: pod))
                plan.fail(message)
            }
        }
        return plan
    }
}
