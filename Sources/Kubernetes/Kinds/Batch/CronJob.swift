public import Objects

extension ResourceKind {
    public static let cronJob: ResourceKind = ResourceKind(
        group: "batch", version: "v1", kind: "CronJob", plural: "cronjobs", shortNames: ["cj"],
        categories: ["all"], subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
