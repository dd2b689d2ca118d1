public import Objects

extension ResourceKind {
    public static let ingress: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "Ingress", plural: "ingresses",
        shortNames: ["ing"], subresources: [.status], storagePath: "ingress"
    ) { rules in
        rules.generationFields = [["spec"]]
    }
}
