public import Objects

extension ResourceKind {
    public static let podTemplate: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "PodTemplate", plural: "podtemplates"
    ) { rules in
        rules.generationFields = [["template"]]
        rules.returnsDeletedObject = true
    }
}
