public import Objects

extension ResourceKind {
    public static let podDisruptionBudget: ResourceKind = ResourceKind(
        group: "policy", version: "v1", kind: "PodDisruptionBudget", plural: "poddisruptionbudgets",
        shortNames: ["pdb"], subresources: [.status]
    ) { rules in
        rules.generationFields = [["spec"]]
        rules.requiresQualifiedFinalizers = false
        rules.allowsUnconditionalUpdate = false
        rules.name = NameRules.pathSegment
    }
}
