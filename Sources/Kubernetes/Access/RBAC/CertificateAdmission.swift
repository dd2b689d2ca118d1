import Basics
import Documents
import Identity
import Kinds
import Objects
import PKI
import Pipeline
import Views

/// Records who made a CertificateSigningRequest, and checks who approves or signs it.
struct CertificateAdmission: MutatingAdmission, ValidatingAdmission {
    let authorizer: ClusterAuthorizer

    func handles(_ request: AdmissionRequest) -> Bool {
        request.kind == .certificateSigningRequest && request.operation != .delete
    }

    func mutate(_ request: inout AdmissionRequest, _ session: AdmissionSession) {
        guard request.operation == .create else { return }
        let user = AuthenticationV1.UserInfo(request.user.json)
        var stamped = CertificatesV1.CertificateSigningRequest(request.object)
        stamped.spec.username = user.username
        stamped.spec.uid = user.uid
        stamped.spec.groups = user.groups
        stamped.spec.extra = user.extra
        request.object = stamped.json
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        let new = CertificatesV1.CertificateSigningRequest(request.object)
        let signer: String = new.spec.signerName
        guard let stored = request.old else { return try validateSubject(new.spec, request) }
        let old = CertificatesV1.CertificateSigningRequest(stored)
        let isApproval: Bool = request.subresource == .approval
        guard isApproval || new.status.json != old.status.json else { return }
        let verb: String = isApproval ? "approve" : "sign"
        for name in [signer, "\(signer.prefix { $0 != "/" })/*"] {
            let access = AccessRequest(
                verb: verb, group: request.kind.group, resource: "signers", name: name)
            if try await authorizer.allows(request.user, access) { return }
        }
        throw request.forbidden("the user may not \(verb) requests with signerName \"\(signer)\"")
    }

    private func validateSubject(
        _ spec: CertificatesV1.CertificateSigningRequestSpec, _ request: AdmissionRequest
    ) throws(APIError) {
        let parsed: SigningRequest
        do {
            parsed = try SigningRequest(pem: try Base64.decode(spec.request).get())
        } catch {
            let fault = FieldError(.invalid, "spec.request", "Invalid value: \(error)")
            throw .invalid(request.kind, request.name, [fault])
        }
        let nodeSigners: [String] = [
            "kubernetes.io/kubelet-serving", "kubernetes.io/kube-apiserver-client-kubelet",
        ]
        if request.user.nodeName != nil, nodeSigners.contains(spec.signerName),
            parsed.commonName != request.user.name
        {
            throw request.forbidden("a node may only ask for CN=\(request.user.name)")
        }
        if spec.signerName == "kubernetes.io/kube-apiserver-client",
            parsed.organizations.contains(UserInfo.mastersGroup)
        {
            throw request.forbidden("\(spec.signerName) does not sign for the group system:masters")
        }
    }
}
