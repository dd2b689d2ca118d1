import Documents
public import Objects

extension ResourceKind {
    public static let replicaSet: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "ReplicaSet", plural: "replicasets", shortNames: ["rs"],
        categories: ["all"], subresources: [.scale, .status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.validateCreate = { new in
            Validation.run(new) { $0.checkReplicaSet(new.json, old: nil) }
        }
        rules.validateUpdate = { new, update in
            Validation.run(new) { $0.checkReplicaSet(new.json, old: update.old) }
        }
        rules.validateStatus = { new, _ in Validation.run(new) { $0.checkStatus(new.json) } }
        rules.defaults = { new in
            new.update("spec") { spec in
                Defaults.set(&spec, "replicas", 1)
                spec.update("template", Defaults.applyPodTemplate)
            }
        }
        rules.prepareCreate = { new, _ in new["status"] = ["replicas": 0] }
        rules.selectableFields = [SelectableField("status.replicas", absent: "0")]
        rules.table = .replicaSet
    }
}
