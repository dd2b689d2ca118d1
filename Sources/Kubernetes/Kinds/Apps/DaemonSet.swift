public import Objects

extension ResourceKind {
    public static let daemonSet: ResourceKind = ResourceKind(
        group: "apps", version: "v1", kind: "DaemonSet", plural: "daemonsets", shortNames: ["ds"],
        categories: ["all"], subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
