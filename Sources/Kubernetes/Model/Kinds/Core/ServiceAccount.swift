import Documents
public import Objects

extension ResourceKind {
    public static let serviceAccount: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ServiceAccount", plural: "serviceaccounts",
        shortNames: ["sa"], subresources: [.token]
    ) { rules in
        rules.returnsDeletedObject = true
        rules.prepareCreate = { account, _ in keepOnlySecretNames(&account) }
        rules.prepareUpdate = { account, _ in keepOnlySecretNames(&account) }
        rules.warnings = { account, _ in
            Field.warnings(in: account) {
                let key: String = "kubernetes.io/enforce-mountable-secrets"
                $0["metadata"]["annotations"][key: key].present?
                    .warn("is deprecated; keep Secrets that a pod must not use in other namespaces")
            }
        }
        rules.table = .nameAndAge
    }
}

private func keepOnlySecretNames(_ account: inout JSON) {
    account.updateEach("secrets") { secret in secret = secret["name"].map { ["name": $0] } ?? [:] }
}
