import Documents
public import Objects

extension ResourceKind {
    public static let deployment: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "Deployment", plural: "deployments",
        shortNames: ["deploy"], categories: ["all"], subresources: [.scale, .status]
    ) { rules in
        rules.generationFields = [["spec"], ["metadata", "annotations"]]
        rules.defaults = { $0.update("spec", applyDefaults) }
        rules.prepareUpdate = { deployment, update in
            if update.subresource == .status {
                deployment.set(update.old.path("metadata", "labels"), at: "metadata", "labels")
            } else {
                Defaults.keepStoredHostPorts(&deployment, old: update.old)
            }
        }
        rules.validate = { validate($0["spec"]) }
        rules.validateUpdate = { $0["spec"].immutable(["selector"], $1.old["spec"]) }
        rules.validateStatus = { $0["status"].checkReplicaStatus(old: $1.old["status"]) }
        rules.warnAboutPodSpec(at: "spec", "template", "spec")
        rules.table = .deployment
    }
}

private func applyDefaults(_ spec: inout JSON) {
    spec.fill(["replicas": 1, "revisionHistoryLimit": 10, "progressDeadlineSeconds": 600])
    spec.update("strategy") { strategy in
        strategy.fill(["type": "RollingUpdate"])
        guard strategy["type"] == "RollingUpdate" else { return }
        strategy.update("rollingUpdate") { $0.fill(["maxUnavailable": "25%", "maxSurge": "25%"]) }
    }
    spec.update("template", Defaults.applyPodTemplate)
}

private func validate(_ spec: Field) {
    spec.checkReplicatedSpec()
    spec.notNegative("revisionHistoryLimit", "progressDeadlineSeconds")
    if let deadline: Field = spec["progressDeadlineSeconds"].present,
        deadline.number <= spec["minReadySeconds"].number
    {
        deadline.invalid("must be greater than minReadySeconds")
    }
    let strategy: Field = spec["strategy"]
    let rolling: Field = strategy["rollingUpdate"]
    switch strategy["type"].text {
    case "Recreate": rolling.forbid("may not be specified when strategy `type` is 'Recreate'")
    case "RollingUpdate":
        rolling["maxUnavailable"].checkShare()
        rolling["maxSurge"].checkShare(mayExceedWhole: true)
        if rolling["maxUnavailable"].isZeroShare, rolling["maxSurge"].isZeroShare {
            rolling["maxUnavailable"].invalid("may not be 0 when `maxSurge` is 0")
        }
    default: strategy.holding(strategy["type"].json).unsupported(["Recreate", "RollingUpdate"])
    }
}

extension TablePrinter {
    static let deployment = TablePrinter(
        [
            .name, TableColumn("Ready", "Ready pods of those wanted."),
            TableColumn("Up-to-date", "Pods that have the newest template."),
            TableColumn("Available", "Pods that have been ready for long enough."), .age,
            .containers, .images, .selector,
        ]
    ) { object, now in
        let status = object["status"]
        let ready = status?["readyReplicas"]?.intValue ?? 0
        let wanted = object["spec"]?["replicas"]?.intValue ?? 0
        return [
            name(object), .string("\(ready)/\(wanted)"), number(status?["updatedReplicas"]),
            number(status?["availableReplicas"]), age(object, now),
        ] + containers(object) + [selector(object)]
    }
}
