public import Objects

extension ResourceKind {
    public static let limitRange: ResourceKind = ResourceKind(
        group: "", version: "v1", kind: "LimitRange", plural: "limitranges", shortNames: ["limits"]
    ) { rules in
        rules.createsOnUpdate = true
    }
}
