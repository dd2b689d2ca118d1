public import Objects

extension ResourceKind {
    public static let endpoints: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "Endpoints", plural: "endpoints", shortNames: ["ep"],
        storagePath: "services/endpoints"
    ) { rules in
        rules.createsOnUpdate = true
    }
}
