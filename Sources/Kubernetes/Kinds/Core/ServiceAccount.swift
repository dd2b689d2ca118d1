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
        rules.table = .nameAndAge
    }
}

private func keepOnlySecretNames(_ account: inout JSON) {
    account.updateEach("secrets") { secret in secret = secret["name"].map { ["name": $0] } ?? [:] }
}
