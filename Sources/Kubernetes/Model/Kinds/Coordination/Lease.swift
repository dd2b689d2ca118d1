import Documents
public import Objects

extension ResourceKind {
    public static let lease: ResourceKind = ResourceKind(
        group: "coordination.k8s.io", version: "v1", kind: "Lease", plural: "leases"
    ) { rules in
        rules.requiresQualifiedFinalizers = false
        rules.createsOnUpdate = true
        rules.allowsUnconditionalUpdate = false
        rules.validate = { lease in
            lease["spec"]["leaseDurationSeconds"].atLeast(1)
            lease["spec"].notNegative("leaseTransitions")
        }
        rules.table = .lease
    }
}

extension TablePrinter {
    static let lease = TablePrinter(
        [.name, TableColumn("Holder", "Who holds the lease."), .age]
    ) { object, now in
        [name(object), text(object["spec"]?["holderIdentity"]?.stringValue), age(object, now)]
    }
}
