import Documents
public import Objects

extension ResourceKind {
    public static let deployment: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "Deployment", plural: "deployments",
        shortNames: ["deploy"], categories: ["all"], subresources: [.scale, .status]
    ) { rules in
        rules.generationFields = [["spec"], ["metadata", "annotations"]]
        rules.validateCreate = { new in
            Validation.run(new) { $0.checkDeployment(new.json, old: nil) }
        }
        rules.validateUpdate = { new, update in
            Validation.run(new) { $0.checkDeployment(new.json, old: update.old) }
        }
        rules.validateStatus = { new, _ in Validation.run(new) { $0.checkStatus(new.json) } }
        rules.defaults = { $0.update("spec", Defaults.applyDeploymentSpec) }
        rules.prepareUpdate = { new, update in
            if update.subresource == .status {
                new.set(update.old.path("metadata", "labels"), at: "metadata", "labels")
            }
        }
        rules.table = .deployment
    }
}
