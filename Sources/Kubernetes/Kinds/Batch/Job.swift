public import Objects

extension ResourceKind {
    public static let job: ResourceKind = ResourceKind(
        group: "batch", version: "v1", kind: "Job", plural: "jobs", categories: ["all"],
        subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.orphansByDefault = true
    }
}
