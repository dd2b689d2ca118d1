public import Objects

extension ResourceKind {
    public static let certificateSigningRequest: ResourceKind = ResourceKind(
        group: "certificates.k8s.io", version: "v1", kind: "CertificateSigningRequest",
        plural: "certificatesigningrequests", shortNames: ["csr"], isNamespaced: false,
        subresources: [.approval, .status]
    ) { rules in
        rules.name = NameRules.pathSegment
    }
}
