package import Pipeline

extension ClusterAuthorizer {
    /// Adds the admission plugins that depend on the writer's permissions.
    package func register(in chain: inout AdmissionChain) {
        let certificates = CertificateAdmission(authorizer: self)
        chain.mutators.append(certificates)
        chain.validators.append(certificates)
        chain.validators.append(EscalationCheck(authorizer: self))
        chain.validators.append(ClaimStatusAccess(authorizer: self))
    }
}
