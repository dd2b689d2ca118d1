public import Documents
import Objects
import Views

/// A node selector term: requirements on labels and on the node's name, all of which must hold.
public struct NodeTerm: Sendable, Hashable {
    private static let operators: [String: LabelSelector.Requirement.Operator] = [
        "In": .isIn, "NotIn": .notIn, "Exists": .exists, "DoesNotExist": .doesNotExist,
        "Gt": .greaterThan, "Lt": .lessThan,
    ]

    private let labels: LabelSelector
    private let fields: LabelSelector

    /// From a `NodeSelectorTerm`. One with an unknown operator matches no node.
    public init(_ json: JSON) {
        let term = CoreV1.NodeSelectorTerm(json)
        labels = Self.selector(term.matchExpressions)
        fields = Self.selector(term.matchFields)
    }

    private static func selector(_ rules: [CoreV1.NodeSelectorRequirement]) -> LabelSelector {
        var selector = LabelSelector()
        for rule in rules {
            guard let relation = operators[rule.operator] else { return .nothing }
            selector.requirements.append(
                LabelSelector.Requirement(key: rule.key, operator: relation, values: rule.values))
        }
        return selector
    }

    var nodeNames: [String]? { fields.requirements.first { $0.operator == .isIn }?.values }

    /// An empty term matches no node.
    public func matches(name: String, labels nodeLabels: [String: String]) -> Bool {
        if labels.isEverything, fields.isEverything { return false }
        return labels.matches { nodeLabels[$0] } && !fields.selectsNothing
            && fields.requirements.allSatisfy { $0.key == "metadata.name" && $0.matches(name) }
    }
}
