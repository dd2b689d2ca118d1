import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Binds a claim and a volume in one commit, or hands the claim to its provisioner.
struct ClaimBinder: Reconciler {
    private static let completed: String = "pv.kubernetes.io/bind-completed"
    private static let sizeBeforeResize: String = "volume.alpha.kubernetes.io/pre-resize-capacity"
    /// Claims by their volume's name; those without one are under the empty key.
    static let byVolume: ObjectIndex = ObjectIndex { cached in
        cached.object.map { [CoreV1.PersistentVolumeClaim($0).spec.volumeName] } ?? []
    }

    let component: String = "persistentvolume-controller"
    let provisionsLocally: Bool

    var indexes: [ResourceKind: [ObjectIndex]] {
        [.persistentVolume: [VolumeRules.volumeIndex], .persistentVolumeClaim: [Self.byVolume]]
    }

    /// The newest class that is marked as the default.
    static func defaultClass(in view: ClusterView) -> String? {
        let marked: [Object] = view.all(.storageClass).filter { object in
            ["", "beta."].contains {
                object.annotation("storageclass.\($0)kubernetes.io/is-default-class") == "true"
            }
        }
        func created(_ object: Object) -> Int64 { object.creationTimestamp?.seconds ?? 0 }
        return marked.min { created($0) > created($1) }?.name
    }

    var observedKinds: [ResourceKind]? {
        [.persistentVolume, .persistentVolumeClaim, .storageClass]
    }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        var volumeNames: [String] = []
        switch change.kind {
        case .persistentVolumeClaim: dirty.mark(change.reference)
        case .storageClass: volumeNames = [""]
        case .persistentVolume:
            let holder = CoreV1.PersistentVolume(change.latest).spec.claimRef
            volumeNames = holder.exists ? [change.latest.name] : [change.latest.name, ""]
            if let claim = view.object(.persistentVolumeClaim, holder.namespace, holder.name) {
                dirty.mark(claim)
            }
        default: break
        }
        for name in volumeNames {
            for claim in view.all(.persistentVolumeClaim, index: Self.byVolume, key: name) {
                dirty.mark(claim)
            }
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        guard let claim: Object = context.view[key] else { return Plan() }
        let name: String = CoreV1.PersistentVolumeClaim(claim).spec.volumeName
        let wasBound: Bool = claim.annotation(Self.completed) != nil
        if name.isEmpty {
            // Another volume would pass off empty storage as the claim's data.
            if wasBound { return lose(claim, "ClaimLost", "The claim no longer names its volume") }
            return claim.isBeingDeleted ? Plan() : find(for: claim, context.view)
        }
        guard let volume: Object = context.view.object(.persistentVolume, "", name) else {
            return wasBound ? lose(claim, "ClaimLost", "The volume \(name) is gone") : Plan()
        }
        if VolumeRules.isReserved(volume, for: claim) { return bind(claim, to: volume) }
        if CoreV1.PersistentVolume(volume).spec.claimRef.exists {
            let message: String = "The volume \(name) is bound to another claim"
            return wasBound
                ? lose(claim, "ClaimMisbound", message)
                : report(claim, .warning, "FailedBinding", message)
        }
        if !wasBound, let problem: String = VolumeRules.mismatch(volume, claim) {
            return report(claim, .warning, "VolumeMismatch", "Cannot bind to \(name): \(problem)")
        }
        return bind(claim, to: volume)
    }

    private func find(for claim: Object, _ view: ClusterView) -> Plan {
        if let volume: Object = VolumeRules.reservedVolume(for: claim, in: view) {
            return bind(claim, to: volume)
        }
        let storageClass: Object? = VolumeRules.storageClass(of: claim, in: view)
        if !VolumeRules.waitsForConsumer(storageClass) {
            if let volume: Object = VolumeRules.freeVolumes(for: claim, in: view).first {
                return bind(claim, to: volume)
            }
        } else if claim.annotation(VolumeRules.selectedNode) == nil {
            return awaitConsumer(of: claim, view)
        }
        var plan = Plan()
        var changed = CoreV1.PersistentVolumeClaim(claim)
        let className: String? = VolumeRules.className(of: claim)
        if let storageClass {
            let provisioner: String = StorageV1.StorageClass(storageClass).provisioner
            if provisionsLocally, provisioner == VolumeRules.localProvisioner { return plan }
            if provisioner == VolumeRules.noProvisioner {
                return report(claim, .normal, "FailedBinding", "No free volume suits the claim")
            }
            for domain in ["volume.kubernetes.io", "volume.beta.kubernetes.io"] {
                changed.metadata.annotations[domain + "/storage-provisioner"] = provisioner
            }
            plan = report(
                claim, .normal, "ExternalProvisioning", "Waiting for a volume from \(provisioner)")
        } else if className == nil, let name: String = Self.defaultClass(in: view) {
            changed.spec.storageClassName = name
        } else if let className, !className.isEmpty {
            return report(
                claim, .warning, "ProvisioningFailed", "StorageClass \"\(className)\" not found")
        } else {
            return report(claim, .normal, "FailedBinding", "No free volume suits the claim")
        }
        plan.update(claim, to: changed.json)
        return plan
    }

    private func awaitConsumer(of claim: Object, _ view: ClusterView) -> Plan {
        let users: [Object] = ClaimProtection.users(of: claim, in: view)
        guard let pod: Object = users.first(where: { $0.podIsActive && $0.podNode.isEmpty }) else {
            return report(
                claim, .normal, "WaitForFirstConsumer", "Waiting for a pod that uses the claim")
        }
        return report(
            claim, .normal, "WaitForPodScheduled", "Waiting for pod \(pod.name) to get a node")
    }

    private func bind(_ claim: Object, to volume: Object) -> Plan {
        var taken = CoreV1.PersistentVolume(VolumeRules.reserving(volume, for: claim))
        taken.enter("Bound", message: SwapHolds.message(for: volume))
        var bound = CoreV1.PersistentVolumeClaim(claim)
        if bound.spec.volumeName.isEmpty {
            bound.spec.volumeName = volume.name
            bound.metadata.annotations[VolumeRules.boundByController] = "yes"
        }
        bound.metadata.annotations[Self.completed] = "yes"
        bound.status.accessModes = taken.spec.accessModes
        // After binding, these belong to whoever resizes or modifies the volume.
        if bound.status.phase != "Bound" {
            bound.status.phase = "Bound"
            bound.status.capacity = taken.spec.capacity
            // The file system has yet to grow into the volume.
            if let size: String = volume.annotation(Self.sizeBeforeResize),
                Quantity(JSON.string(size)) != nil
            {
                bound.status.capacity["storage"] = .string(size)
            }
            bound.status.currentVolumeAttributesClassName = taken.spec.volumeAttributesClassName
        }
        var plan = Plan()
        plan.require(volume)
        plan.require(claim)
        plan.update(volume, to: taken.json)
        plan.update(claim, to: bound.json)
        return plan
    }

    private func lose(_ claim: Object, _ reason: String, _ message: String) -> Plan {
        var lost = CoreV1.PersistentVolumeClaim(claim)
        guard lost.status.phase != "Lost" else { return Plan() }
        lost.status.phase = "Lost"
        lost.status.accessModes = []
        lost.status.capacity = JSONObject()
        lost.status.currentVolumeAttributesClassName = nil
        var plan: Plan = report(claim, .warning, reason, message)
        plan.update(claim, to: lost.json)
        return plan
    }

    private func report(
        _ claim: Object, _ kind: EventRecord.Kind, _ reason: String, _ message: String
    ) -> Plan {
        var plan = Plan()
        plan.record(EventRecord(kind, reason, message, about: claim))
        return plan
    }
}
