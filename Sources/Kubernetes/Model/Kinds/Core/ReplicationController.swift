import Documents
public import Objects

extension ResourceKind {
    public static let replicationController: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ReplicationController", plural: "replicationcontrollers",
        shortNames: ["rc"], categories: ["all"], subresources: [.scale, .status],
        storagePath: "controllers"
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.orphansByDefault = true
        rules.defaults = { controller in
            let labels: JSON? = controller.path("spec", "template", "metadata", "labels")
            controller.updatePresent("metadata") { $0["labels"] = $0["labels"] ?? labels }
            controller.update("spec") { spec in
                spec.fill(["replicas": 1])
                spec["selector"] = spec["selector"] ?? labels
                spec.updatePresent("template", Defaults.applyPodTemplate)
            }
        }
        rules.prepareCreate = { controller, _ in controller["status"] = ["replicas": 0] }
        rules.validate = { controller in
            let spec: Field = controller["spec"]
            spec.notNegative("replicas", "minReadySeconds")
            spec["selector"].require()
            guard let template: Field = spec["template"].requirePresent() else { return }
            spec.checkTemplateMatches(["matchLabels": spec["selector"].json])
            template.checkPodTemplate()
            template.checkRunsForever()
        }
        rules.validateStatus = { $0["status"].checkReplicaStatus(old: $1.old["status"]) }
        rules.warnAboutPodSpec(at: "spec", "template", "spec")
        rules.selectableFields = [SelectableField("status.replicas", absent: "0")]
        rules.table = TablePrinter(TablePrinter.replicaSet.columns) { controller, now in
            var set: JSON = controller
            set.set(
                ["matchLabels": controller.path("spec", "selector") ?? [:]], at: "spec", "selector")
            return TablePrinter.replicaSet.cells(set, now: now)
        }
    }
}
