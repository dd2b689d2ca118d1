import Documents
public import Objects

extension ResourceKind {
    public static let configMap: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ConfigMap", plural: "configmaps", shortNames: ["cm"]
    ) { rules in
        rules.validateCreate = { new in
            Validation.run(new) { $0.checkConfigMap(new.json, old: nil) }
        }
        rules.validateUpdate = { new, update in
            Validation.run(new) { $0.checkConfigMap(new.json, old: update.old) }
        }
        rules.table = .configMap
    }
}
