package import Pipeline

/// The admission plugins that can be turned off, by kube-apiserver's names.
package enum AdmissionSwitch: String, Sendable, CaseIterable {
    case namespaceLifecycle = "NamespaceLifecycle"
    case limitRanger = "LimitRanger"
    case serviceAccount = "ServiceAccount"
    case priority = "Priority"
    case defaultTolerationSeconds = "DefaultTolerationSeconds"
    case runtimeClass = "RuntimeClass"
    case storageObjectInUseProtection = "StorageObjectInUseProtection"
    case podSecurity = "PodSecurity"
    case persistentVolumeClaimResize = "PersistentVolumeClaimResize"

    /// The other plugins of kube-apiserver whose work is always done.
    package static let alwaysOn: Set<String> = [
        "DefaultStorageClass", "DefaultIngressClass", "NodeRestriction", "ResourceQuota",
        "MutatingAdmissionWebhook", "ValidatingAdmissionWebhook", "MutatingAdmissionPolicy",
        "ValidatingAdmissionPolicy", "CertificateApproval", "CertificateSigning",
        "CertificateSubjectRestriction",
    ]

    /// The types that do its work, as docs/reference/admission.md names them.
    private var typeNames: [String] {
        switch self {
        case .namespaceLifecycle, .limitRanger, .podSecurity: [rawValue]
        case .serviceAccount: ["ServiceAccountAdmission", "SecretReferences"]
        case .priority: ["PodPriority", "SingleDefaultPriority"]
        case .defaultTolerationSeconds: ["DefaultTolerations"]
        case .runtimeClass: ["RuntimeClassAdmission"]
        case .storageObjectInUseProtection: ["StorageProtection"]
        case .persistentVolumeClaimResize: ["ClaimResize"]
        }
    }

    /// Takes the plugin out of the chain, and leaves the others in their order.
    package func turnOff(in chain: inout AdmissionChain) {
        chain.mutators.removeAll { typeNames.contains("\(type(of: $0))") }
        chain.validators.removeAll { typeNames.contains("\(type(of: $0))") }
    }
}
