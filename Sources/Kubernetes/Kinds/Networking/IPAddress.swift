public import Objects

extension ResourceKind {
    public static let ipAddress: ResourceKind = ResourceKind(
        group: "networking.k8s.io", version: "v1", kind: "IPAddress", plural: "ipaddresses",
        shortNames: ["ip"], isNamespaced: false)
}
