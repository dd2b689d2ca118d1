public import Objects

extension ResourceKind {
    public static let endpointSlice: ResourceKind = ResourceKind(
        group: "discovery.k8s.io", version: "v1", kind: "EndpointSlice", plural: "endpointslices"
    ) { rules in
        rules.generationFields = [["endpoints"], ["ports"], ["metadata", "labels"]]
    }
}
