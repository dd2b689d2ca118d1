import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling

/// Lists the attached CSI volumes in a Node's `status.volumesAttached`, for which a kubelet waits.
struct AttachedVolumes: Reconciler {
    let component: String = "attached-volumes-controller"

    var indexes: [ResourceKind: [ObjectIndex]] {
        [.volumeAttachment: [VolumeRules.attachmentsByNode]]
    }

    var observedKinds: [ResourceKind]? { [.node, .volumeAttachment] }

    func attribution(for kind: ResourceKind) -> Attribution { .account("attachdetach-controller") }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .volumeAttachment {
            return dirty.mark(ObjectReference(.node, namespace: "", name: change.latest.podNode))
        }
        guard change.kind == .node, let node: Object = change.new else { return }
        let listed: JSON? = node.status["volumesAttached"]
        let isNew: Bool = change.old?.uid != node.uid && view.count(.volumeAttachment) > 0
        if isNew || listed != change.old?.status["volumesAttached"] { dirty.mark(node) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let node: Object = context.view[key] else { return plan }
        var listed: [JSON] = (node.status["volumesAttached"]?.elements ?? []).filter {
            $0["name"]?.stringValue?.hasPrefix("kubernetes.io/csi/") != true
        }
        for attachment in context.view.all(
            .volumeAttachment, index: VolumeRules.attachmentsByNode, key: node.name)
        where attachment.status["attached"] == true && !attachment.isBeingDeleted {
            let name: String = VolumeAttacher.volumeName(of: attachment)
            guard
                let volume = context.view.object(.persistentVolume, "", name).flatMap(
                    CSIVolume.init)
            else { continue }
            listed.append(["name": .string(volume.uniqueName), "devicePath": ""])
        }
        var json: JSON = node.json
        json.set(listed.isEmpty ? nil : .array(listed), at: "status", "volumesAttached")
        plan.update(node, to: json)
        return plan
    }
}
