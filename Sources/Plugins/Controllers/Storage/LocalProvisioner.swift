import Basics
import Documents
import Kinds
import Objects
import Reconciling
import Views

/// Provisions a directory on the node that the scheduler selected for a claim.
/// It writes only the PersistentVolume: the agent creates and removes the directory.
struct LocalProvisioner: Reconciler {
    let component: String = "local-path-provisioner"

    var startKeys: [ObjectReference] {
        [ObjectReference(.storageClass, namespace: "", name: "local-path")]
    }

    var observedKinds: [ResourceKind]? { [.persistentVolumeClaim, .storageClass] }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .persistentVolumeClaim { dirty.mark(change.reference) }
        guard change.kind == .storageClass else { return }
        for claim in view.all(.persistentVolumeClaim, index: ClaimBinder.byVolume, key: "") {
            dirty.mark(claim)
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        let object: Object? = context.view[key]
        do throws(APIError) {
            if key.kind == .storageClass {
                if object == nil { plan.create(try makeClass(key.name, &context)) }
            } else if let object, !object.isBeingDeleted {
                try provision(object, &plan, &context)
            }
        } catch {
            plan.fail(error.message)
        }
        return plan
    }

    private func makeClass(
        _ name: String, _ context: inout ReconcileContext
    ) throws(APIError) -> Object {
        var made = StorageV1.StorageClass([
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
        ])
        made.metadata.name = name
        if ClaimBinder.defaultClass(in: context.view) == nil {
            made.metadata.annotations = ["storageclass.kubernetes.io/is-default-class": "true"]
        }
        made.provisioner = VolumeRules.localProvisioner
        made.volumeBindingMode = "WaitForFirstConsumer"
        return try context.make(.storageClass, made.json, namespace: "")
    }

    private func provision(
        _ object: Object, _ plan: inout Plan, _ context: inout ReconcileContext
    ) throws(APIError) {
        let view: ClusterView = context.view
        let storage = StorageV1.StorageClass(
            VolumeRules.storageClass(of: object, in: view)?.json ?? .null)
        guard storage.provisioner == VolumeRules.localProvisioner else { return }
        var claim = CoreV1.PersistentVolumeClaim(object)
        let name: String = "pvc-" + object.uid
        if let volume: Object = view.object(.persistentVolume, "", name) {
            return expand(volume, for: object, &plan)
        }
        guard claim.spec.volumeName.isEmpty,
            VolumeRules.reservedVolume(for: object, in: view) == nil
        else { return }
        let node: String? = object.annotation(VolumeRules.selectedNode)
        if let feature: String = unsupportedFeature(claim.spec, storage, hasNode: node != nil) {
            let message: String = "\(storage.provisioner) does not support \(feature)"
            return plan.record(EventRecord(.warning, "ProvisioningFailed", message, about: object))
        }
        guard let node else { return }
        guard let directory = view.object(.node, "", node)?.annotation(VolumeRules.localPath) else {
            // The scheduler then selects another node.
            claim.metadata.annotations[VolumeRules.selectedNode] = nil
            return plan.update(object, to: claim.json)
        }
        var volume = CoreV1.PersistentVolume(["apiVersion": "v1", "kind": "PersistentVolume"])
        volume.metadata.name = name
        volume.metadata.annotations = [
            VolumeLifecycle.provisionedBy: storage.provisioner, VolumeRules.selectedNode: node,
            VolumeLifecycle.use: "unused",
        ]
        volume.spec.capacity["storage"] = claim.spec.resources.requests["storage"]
        volume.spec.accessModes = claim.spec.accessModes
        volume.spec.storageClassName = storage.metadata.name
        volume.spec.persistentVolumeReclaimPolicy = storage.reclaimPolicy ?? "Delete"
        volume.spec.local.path = directory + "/" + name
        // A label, because kube-scheduler ignores matchFields in a volume's affinity.
        let label: String = "kubernetes.io/hostname"
        let host: String = view.object(.node, "", node)?.label(label) ?? node
        let onNode: JSON = ["key": .string(label), "operator": "In", "values": [.string(host)]]
        volume.spec.nodeAffinity.required.nodeSelectorTerms = [
            .init(["matchExpressions": [onNode]])
        ]
        let reserved: Object = VolumeRules.reserving(
            Object(kind: .persistentVolume, json: volume.json), for: object)
        plan.require(object)
        plan.create(try context.make(.persistentVolume, reserved.json, namespace: ""))
        let message: String = "Provisioned the volume \(name) on \(node)"
        plan.record(EventRecord(.normal, "ProvisioningSucceeded", message, about: object))
    }

    /// A directory has no size limit, so only the recorded capacity changes.
    private func expand(_ volume: Object, for claim: Object, _ plan: inout Plan) {
        guard VolumeRules.request(of: claim) > VolumeRules.capacity(of: volume) else { return }
        var (larger, updated) = (
            CoreV1.PersistentVolume(volume), CoreV1.PersistentVolumeClaim(claim)
        )
        larger.spec.capacity["storage"] = updated.spec.resources.requests["storage"]
        updated.status.capacity = larger.spec.capacity
        plan.update(volume, to: larger.json)
        plan.update(claim, to: updated.json)
    }

    private func unsupportedFeature(
        _ claim: CoreV1.PersistentVolumeClaimSpec, _ storage: StorageV1.StorageClass, hasNode: Bool
    ) -> String? {
        if claim.volumeMode == "Block" { return "volumeMode Block" }
        if claim.selector.exists { return "a selector" }
        if claim.dataSourceRef.exists { return "a data source" }
        if claim.volumeAttributesClassName?.isEmpty == false { return "volume attributes classes" }
        if !storage.mountOptions.isEmpty { return "mountOptions" }
        if !storage.parameters.isEmpty { return "parameters" }
        if !hasNode, storage.volumeBindingMode == "Immediate" {
            return "volumeBindingMode Immediate"
        }
        return claim.accessModes.first { $0.hasSuffix("Many") }
    }
}
