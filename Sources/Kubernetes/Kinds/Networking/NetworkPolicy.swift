public import Objects

extension ResourceKind {
    public static let networkPolicy: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "NetworkPolicy", plural: "networkpolicies",
        shortNames: ["netpol"]
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
