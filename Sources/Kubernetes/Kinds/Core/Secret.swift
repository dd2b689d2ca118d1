import Documents
public import Objects

extension ResourceKind {
    public static let secret: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Secret", plural: "secrets"
    ) { rules in
        rules.validateCreate = { new in Validation.run(new) { $0.checkSecret(new.json, old: nil) } }
        rules.validateUpdate = { new, update in
            Validation.run(new) { $0.checkSecret(new.json, old: update.old) }
        }
        rules.defaults = Defaults.applySecret
        rules.selectableFields = ["type"]
        rules.table = .secret
    }
}
