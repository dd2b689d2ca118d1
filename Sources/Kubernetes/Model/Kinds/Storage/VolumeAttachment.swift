import Documents
public import Objects
import Views

extension ResourceKind {
    public static let volumeAttachment: ResourceKind = ResourceKind(
        group: "storage.k8s.io", version: "v1", kind: "VolumeAttachment",
        plural: "volumeattachments", isNamespaced: false, subresources: [.status]
    ) { rules in
        rules.allowsUnconditionalUpdate = false
        rules.returnsDeletedObject = true
        rules.defaults = {
            $0.updatePresent("spec") {
                $0.updatePresent("source") {
                    $0.updatePresent("inlineVolumeSpec", Defaults.applyPersistentVolumeSpec)
                }
            }
        }
        rules.prepareCreate = { attachment, _ in attachment["status"] = ["attached": false] }
        rules.validateCreate = { attachment in
            attachment["spec"]["attacher"].checkDriverName()
            attachment["spec"]["source"]["persistentVolumeName"].optional(NameRules.dnsSubdomain)
        }
        rules.validate = { validate($0["spec"]) }
        rules.validateUpdate = { $0.immutable(["spec"], $1.old) }
        rules.validateStatus = { attachment, _ in
            for error in attachment["status"].members(["attachError", "detachError"]) {
                error["message"].atMost(bytes: 1024)
                error.notNegative("errorCode")
            }
        }
        rules.table = TablePrinter(columns)
    }
}

private func validate(_ spec: Field) {
    spec["attacher"].require()
    spec["nodeName"].check(NameRules.dnsSubdomain)
    let source: Field = spec["source"]
    source.require()
    if source.count > 1 {
        source.forbidden("persistentVolumeName and inlineVolumeSpec exclude each other")
    }
    source["persistentVolumeName"].present?.require()
    guard let volume: Field = source["inlineVolumeSpec"].present else { return }
    volume["csi"].requirePresent()
    volume["accessModes"].checkAccessModes()
    volume.checkVolumeSource(isPersistent: true)
    for field in volume.members(["claimRef", "capacity", "nodeAffinity", "storageClassName"]) {
        field.forbidden("not allowed in an inline volume")
    }
}

private let columns: [Column<JSON>] = [
    .name, .value("Attacher", "The CSI driver.", at: "spec", "attacher"),
    .value("PV", "The volume.", at: "spec", "source", "persistentVolumeName"),
    .value("Node", "The node to attach it to.", at: "spec", "nodeName"),
    .value(
        "Attached", "Whether it is attached.", at: "status", "attached", type: "boolean",
        absent: false), .age,
]
