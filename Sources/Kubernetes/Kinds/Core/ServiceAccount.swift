import Documents
public import Objects

extension ResourceKind {
    public static let serviceAccount: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "ServiceAccount", plural: "serviceaccounts",
        shortNames: ["sa"], subresources: [.token]
    ) { rules in
        rules.returnsDeletedObject = true
        rules.table = .serviceAccount
    }
}
