package import Objects

/// The weakest Pod Security level that keeps a pod from taking over its node.
package enum BaselineLevel {
    package static let label: String = SecurityStandard.labelPrefix + "enforce"
    package static let name: String = SecurityStandard.Level.baseline.rawValue

    /// The kinds that hold the template of a pod.
    package static var workloads: [ResourceKind] {
        PodSecurity.workloads.sorted { $0.plural < $1.plural }
    }

    /// What a pod or a workload's template violates; nil if it complies.
    package static func violation(by object: Object) -> String? {
        SecurityStandard(.enforce, [label: name])
            .report(PodSecurity.pod(in: object.json, of: object.kind))
    }
}
