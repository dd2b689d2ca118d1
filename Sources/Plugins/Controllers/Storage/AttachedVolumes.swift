import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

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
        func listed(_ node: Object?) -> [JSON] {
            CoreV1.Node(node?.json ?? .null).status.volumesAttached.map(\.json)
        }
        let isNew: Bool = change.old?.uid != node.uid && view.count(.volumeAttachment) > 0
        if isNew || listed(node) != listed(change.old) { dirty.mark(node) }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let node: Object = context.view[key] else { return plan }
        var changed = CoreV1.Node(node)
        var listed = changed.status.volumesAttached.filter {
            !$0.name.hasPrefix("kubernetes.io/csi/")
        }
        for attachment in context.view.all(
            .volumeAttachment, index: VolumeRules.attachmentsByNode, key: node.name)
        where StorageV1.VolumeAttachment(attachment).status.attached && !attachment.isBeingDeleted {
            guard let name = VolumeAttacher.volumeName(of: attachment),
                let volume = context.view.object(.persistentVolume, "", name).flatMap(
                    CSIVolume.init)
            else { continue }
            var entry = CoreV1.AttachedVolume()
            entry.name = volume.uniqueName
            entry.devicePath = ""
            listed.append(entry)
        }
        changed.status.volumesAttached = listed
        plan.update(node, to: changed.json)
        return plan
    }
}
