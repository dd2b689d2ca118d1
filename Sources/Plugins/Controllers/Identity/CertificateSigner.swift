import Identity
import PKI

/// The built-in signers of CertificateSigningRequests, and what each of them signs.
enum CertificateSigner: String {
    case client = "kubernetes.io/kube-apiserver-client"
    case nodeClient = "kubernetes.io/kube-apiserver-client-kubelet"
    case nodeServing = "kubernetes.io/kubelet-serving"

    /// Why this signer does not sign the request; nil if it does.
    func objection(to request: SigningRequest, usages: [String]) -> String? {
        let purpose: String = self == .nodeServing ? "server auth" : "client auth"
        guard Set(usages).subtracting(["digital signature", "key encipherment"]) == [purpose] else {
            return
                "usages must be \(purpose), and optionally digital signature and key encipherment"
        }
        let subject = UserInfo(name: request.commonName, groups: request.organizations)
        if self == .client { return subject.isMaster ? "system:masters is not signed for" : nil }
        guard subject.nodeName != nil, subject.groups.count == 1 else {
            return "the subject must be O=system:nodes, CN=system:node:NAME"
        }
        if self == .nodeClient {
            return request.hasAlternativeNames ? "alternative names are not allowed" : nil
        }
        let namesHosts: Bool = request.hasAlternativeNames && request.namesOnlyHosts
        return namesHosts
            ? nil : "alternative names are required, and must be DNS names or addresses"
    }
}
