import Documents
public import Objects

extension ResourceKind {
    public static let replicaSet: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "ReplicaSet", plural: "replicasets", shortNames: ["rs"],
        categories: ["all"], subresources: [.scale, .status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.defaults = { set in
            set.update("spec") { spec in
                spec.fill(["replicas": 1])
                spec.update("template", Defaults.applyPodTemplate)
            }
        }
        rules.prepareCreate = { set, _ in set["status"] = ["replicas": 0] }
        rules.validate = { $0["spec"].checkReplicatedSpec() }
        rules.validateUpdate = { $0["spec"].immutable(["selector"], $1.old["spec"]) }
        rules.validateStatus = { $0["status"].checkReplicaStatus(old: $1.old["status"]) }
        rules.warnAboutPodSpec(at: "spec", "template", "spec")
        rules.selectableFields = [SelectableField("status.replicas", absent: "0")]
        rules.table = .replicaSet
    }
}

extension TablePrinter {
    static let replicaSet = TablePrinter(
        [
            .name, TableColumn("Desired", "Pods wanted.", type: "integer"),
            TableColumn("Current", "Pods that exist.", type: "integer"),
            TableColumn("Ready", "Pods that are ready.", type: "integer"), .age, .containers,
            .images, .selector,
        ]
    ) { object, now in
        let status = object["status"]
        return [
            name(object), number(object["spec"]?["replicas"]), number(status?["replicas"]),
            number(status?["readyReplicas"]), age(object, now),
        ] + containers(object) + [selector(object)]
    }
}
