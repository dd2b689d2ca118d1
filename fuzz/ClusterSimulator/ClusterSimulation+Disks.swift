import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Reconciling
import Sandbox

/// The CSI driver's provisioner and attacher.
extension ClusterSimulation {
    /// Does what is due, and again every second. That makes up for any write that fails.
    func serveDisks() async {
        let driver = WriteOptions(
            user: UserInfo(name: "disk-driver", groups: [UserInfo.mastersGroup]),
            fieldManager: "disks")
        let disks: JSON = .string(Manifests.diskClass.name)
        for claim in view.all(.persistentVolumeClaim)
        where claim.spec["storageClassName"] == disks && !claim.isBeingDeleted {
            let disk: Object = Manifests.disk(for: claim)
            guard view[ObjectReference(disk)] == nil else { continue }
            try? await sandbox.put(disk.json, disk.kind, as: driver)
        }
        let attachments: [Object] = view.all(.volumeAttachment)
        for attachment in attachments where attachment.status["attached"] != true {
            _ = try? await sandbox.pipeline.update(
                .volumeAttachment, namespace: "", name: attachment.name, subresource: .status,
                driver
            ) {
                var json: JSON = $0.json
                json.set(true, at: "status", "attached")
                return json
            }
        }
        let attached: [String] = attachments.compactMap {
            $0.spec.path("source", "persistentVolumeName")?.stringValue
        }
        for disk in view.all(.persistentVolume)
        where disk.spec["csi"] != nil && !disk.isBeingDeleted && !attached.contains(disk.name) {
            let holder: String = disk.spec.path("claimRef", "uid")?.stringValue ?? ""
            guard view.object(uid: holder) == nil else { continue }
            _ = try? await sandbox.pipeline.delete(
                disk.kind, namespace: "", name: disk.name, DeleteOptions(), driver)
        }
        timeline.after(1_000) { [unowned self] in await serveDisks() }
    }
}
