public import Documents
import Views

/// The nodes that a pod or a volume is restricted to.
public struct NodeAffinity: Sendable, Hashable {
    private var selector: [String: String] = [:]
    /// Alternatives; nil for no restriction.
    private let terms: [NodeTerm]?

    /// From a `NodeSelector`. An absent one matches every node.
    public init(selector: JSON?) {
        terms = CoreV1.NodeSelector(selector ?? .null).ifPresent?.nodeSelectorTerms.map {
            NodeTerm($0.json)
        }
    }

    /// From `nodeSelector` and the required node affinity.
    public init(podSpec: JSON) {
        let spec = CoreV1.PodSpec(podSpec)
        let affinity: CoreV1.NodeAffinity = spec.affinity.nodeAffinity
        self.init(selector: affinity.requiredDuringSchedulingIgnoredDuringExecution.json)
        selector = spec.nodeSelector
    }

    public var matchesEverything: Bool { selector.isEmpty && terms == nil }

    /// The only nodes that can match, if every term names its nodes.
    public var nodeNames: Set<String>? {
        guard let terms else { return nil }
        let names: [[String]] = terms.compactMap(\.nodeNames)
        return names.count == terms.count ? Set(names.joined()) : nil
    }

    public func matches(name: String, labels: [String: String]) -> Bool {
        selector.allSatisfy { labels[$0.key] == $0.value }
            && terms?.contains { $0.matches(name: name, labels: labels) } ?? true
    }
}
