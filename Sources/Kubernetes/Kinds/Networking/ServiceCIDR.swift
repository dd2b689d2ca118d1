public import Objects

extension ResourceKind {
    public static let serviceCIDR: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "ServiceCIDR", plural: "servicecidrs",
        isNamespaced: false, subresources: [.status])
}
