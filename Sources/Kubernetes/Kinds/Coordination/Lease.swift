import Documents
public import Objects

extension ResourceKind {
    public static let lease: ResourceKind = ResourceKind(
        group: "coordination.k8s.io", version: "v1", kind: "Lease", plural: "leases"
    ) { rules in
        rules.requiresQualifiedFinalizers = false
        rules.createsOnUpdate = true
        rules.allowsUnconditionalUpdate = false
        rules.validate = { new in Validation.run(new) { $0.checkLease(new.json) } }
        rules.table = .lease
    }
}
