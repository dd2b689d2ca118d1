public import Objects

extension ResourceKind {
    public static let statefulSet: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "StatefulSet", plural: "statefulsets",
        shortNames: ["sts"], categories: ["all"], subresources: [.scale, .status]
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
