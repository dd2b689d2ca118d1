import Documents
public import Objects

extension ResourceKind {
    public static let node: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Node", plural: "nodes", shortNames: ["no"],
        isNamespaced: false, subresources: [.status], storagePath: "minions"
    ) { rules in
        rules.validate = { new in Validation.run(new) { $0.checkNode(new.json) } }
        rules.keepsStatusOnCreate = true
        rules.defaults = { node in
            if node.path("status", "allocatable") == nil {
                node.set(node.path("status", "capacity"), at: "status", "allocatable")
            }
        }
        rules.selectableFields = [SelectableField("spec.unschedulable", absent: "false")]
        rules.table = .node
    }
}
