public import Objects

extension ResourceKind {
    public static let replicationController: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ReplicationController", plural: "replicationcontrollers",
        shortNames: ["rc"], categories: ["all"], subresources: [.scale, .status],
        storagePath: "controllers"
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.orphansByDefault = true
    }
}
