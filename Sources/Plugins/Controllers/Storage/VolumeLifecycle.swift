import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Sets the phase of volumes that are not bound, and keeps bound ones from being deleted.
/// A released volume is deleted by whoever provisioned it.
struct VolumeLifecycle: Reconciler {
    static let provisionedBy: String = "pv.kubernetes.io/provisioned-by"
    /// On a local volume: `unused` until a pod has started with it, then `used`. Its agent creates
    /// a missing directory only before that.
    static let use: String = "martlet.io/volume-use"

    let component: String = "volume-lifecycle-controller"

    var indexes: [ResourceKind: [ObjectIndex]] { [.persistentVolume: [VolumeRules.volumeIndex]] }

    var observedKinds: [ResourceKind]? {
        [.persistentVolume, .persistentVolumeClaim, .pod, .node]
    }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        var claims: [String] = []
        switch change.kind {
        case .persistentVolume: dirty.mark(change.reference)
        case .persistentVolumeClaim: claims = [change.latest.name]
        case .pod where view.count(.persistentVolume) > 0:
            guard let pod: Object = change.new else { return }
            claims = VolumeRules.claims(of: pod).map(\.name)
            if claims.isEmpty || !Self.hasStarted(pod) { return }
        case .node where change.new == nil:
            for volume in view.all(.persistentVolume) where volume.isBeingDeleted {
                dirty.mark(volume)
            }
        default: break
        }
        for name in claims {
            let key: String = "\(change.latest.namespace)/\(name)"
            for volume in view.all(.persistentVolume, index: VolumeRules.volumeIndex, key: key) {
                dirty.mark(volume)
            }
        }
    }

    private static func hasStarted(_ pod: Object) -> Bool {
        let status: CoreV1.PodStatus = CoreV1.Pod(pod).status
        return (status.initContainerStatuses + status.containerStatuses).contains {
            !$0.containerID.isEmpty
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object: Object = context.view[key] else { return plan }
        var volume = CoreV1.PersistentVolume(object)
        let holder: CoreV1.ObjectReference = volume.spec.claimRef
        let claim = context.view.object(.persistentVolumeClaim, holder.namespace, holder.name)
        let chosen = claim.flatMap { CoreV1.PersistentVolumeClaim($0).spec.volumeName.ifPresent }
        let isDisposable: Bool =
            object.annotation(Self.provisionedBy) != nil
            && volume.spec.persistentVolumeReclaimPolicy == "Delete"
        let isSpare: Bool = chosen != nil && chosen != object.name
        if holder.uid.isEmpty {
            volume.enter("Available")
        } else if claim?.uid != holder.uid || (isSpare && isDisposable)
            || ClusterMutant.isOn(.boundVolumeReleased) && claim?.isBeingDeleted == true
        {
            if claim == nil, !["Released", "Failed"].contains(volume.status.phase) {
                // The view also lacks a claim whose stored value cannot be decoded.
                plan.requireAbsent(
                    ObjectReference(
                        .persistentVolumeClaim, namespace: holder.namespace, name: holder.name))
            }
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
        let isLocal: Bool = object.annotation(Self.provisionedBy) == VolumeRules.localProvisioner
        if isLocal, isBound, object.annotation(Self.use) != "used", let claim,
            ClaimProtection.users(of: claim, in: context.view).contains(where: Self.hasStarted)
        {
            volume.metadata.annotations[Self.use] = "used"
        }
        // The agent has to see the volume to delete its directory, and then takes the finalizer.
        let node: String? = object.annotation(VolumeRules.selectedNode)
        let awaitsAgent: Bool =
            isLocal && isDisposable && volume.status.phase == "Released"
            && node.flatMap { context.view.object(.node, "", $0) } != nil
        volume.metadata.protect(
            with: "kubernetes.io/pv-protection", isInUse: isBound || awaitsAgent)
        plan.update(object, to: volume.json)
        return plan
    }

    private func reclaimFailure(
        _ volume: CoreV1.PersistentVolume
    ) -> (reason: String, message: String)? {
        let hasDeleter: Bool =
            volume.metadata.annotations[Self.provisionedBy] != nil || volume.spec.csi.exists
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
