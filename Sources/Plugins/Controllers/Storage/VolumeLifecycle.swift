import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import ViewRules
import Views

/// Sets the phase of volumes that are not bound, and keeps bound ones from being deleted.
/// A released volume is deleted by whoever provisioned it.
struct VolumeLifecycle: Reconciler {
    static let provisionedBy: String = "pv.kubernetes.io/provisioned-by"

    let component: String = "volume-lifecycle-controller"

    var indexes: [ResourceKind: [ObjectIndex]] { [.persistentVolume: [VolumeRules.volumeIndex]] }

    var observedKinds: [ResourceKind]? { [.persistentVolume, .persistentVolumeClaim] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .persistentVolume { dirty.mark(change.reference) }
        guard change.kind == .persistentVolumeClaim else { return }
        let key: String = "\(change.latest.namespace)/\(change.latest.name)"
        for volume in view.all(.persistentVolume, index: VolumeRules.volumeIndex, key: key) {
            dirty.mark(volume)
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object: Object = context.view[key] else { return plan }
        var volume = CoreV1.PersistentVolume(object)
        let holder: CoreV1.ObjectReference = volume.spec.claimRef
        let claim = context.view.object(.persistentVolumeClaim, holder.namespace, holder.name)
        let chosen: String = claim.map { CoreV1.PersistentVolumeClaim($0).spec.volumeName } ?? ""
        let isDisposable: Bool =
            object.annotation(Self.provisionedBy) != nil
            && volume.spec.persistentVolumeReclaimPolicy == "Delete"
        let isSpare: Bool = !chosen.isEmpty && chosen != object.name
        if holder.uid.isEmpty {
            volume.enter("Available")
        } else if claim?.uid != holder.uid || (isSpare && isDisposable) {
            let failure = reclaimFailure(volume)
            if let failure, volume.status.phase != "Failed" {
                plan.record(EventRecord(.warning, failure.reason, failure.message, about: object))
            }
            volume.enter(failure == nil ? "Released" : "Failed", message: failure?.message ?? "")
        } else if isSpare {
            volume.spec.claimRef.uid = ""
            if object.annotation(VolumeRules.boundByController) != nil {
                volume.spec.claimRef = .absent
                volume.metadata.annotations[VolumeRules.boundByController] = nil
            }
        }
        let isBound: Bool = volume.status.phase == "Bound"
        volume.metadata.protect(with: "kubernetes.io/pv-protection", isInUse: isBound)
        plan.update(object, to: volume.json)
        return plan
    }

    private func reclaimFailure(
        _ volume: CoreV1.PersistentVolume
    ) -> (reason: String, message: String)? {
        let hasDeleter: Bool =
            volume.metadata.annotations[Self.provisionedBy] != nil || volume.spec.json["csi"] != nil
        switch volume.spec.persistentVolumeReclaimPolicy {
        case "Recycle":
            return ("VolumeFailedRecycle", "The Recycle policy is not supported; the data is kept")
        case "Delete" where !hasDeleter:
            return ("VolumeFailedDelete", "No provisioner owns this volume; the data is kept")
        default: return nil
        }
    }
}

extension CoreV1.PersistentVolume {
    mutating func enter(_ phase: String, message: String = "") {
        guard status.phase != phase else { return }
        status.phase = phase
        status.message = message
    }
}
