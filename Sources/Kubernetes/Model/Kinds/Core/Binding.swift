import Documents
public import Objects

extension ResourceKind {
    public static let binding: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Binding", plural: "bindings", verbs: ["create"],
        storage: .computed
    ) { rules in
        rules.validate = { binding in
            binding["target"]["kind"].oneOf(["Node", ""])
            binding["target"]["name"].require()
        }
    }
}
