import Documents
import Objects
import Views

/// Selects pods by namespace and labels.
struct PodSelector: Sendable, Hashable {
    var namespaces: [String]
    var namespaceSelector: LabelSelector = .nothing
    var labels: LabelSelector = .everything
    var ownerUID: String?

    func covers(_ namespace: String, _ namespaceLabels: [String: [String: String]]) -> Bool {
        namespaces.contains(namespace)
            || namespaceSelector.matches { namespaceLabels[namespace]?[$0] }
    }

    func matches(_ pod: Footprint, _ namespaceLabels: [String: [String: String]]) -> Bool {
        (ownerUID == nil || ownerUID == pod.ownerUID) && covers(pod.namespace, namespaceLabels)
            && labels.matches { pod.labels[$0] }
    }
}

/// One term of a pod's affinity or anti-affinity to other pods.
struct AffinityTerm: Sendable, Hashable {
    enum Effect: Sendable, Hashable {
        case requires, forbids
        /// Negative for anti-affinity.
        case prefers(weight: Int)
    }

    let effect: Effect
    let topologyKey: String
    let selector: PodSelector
    /// Of the pod that has the term.
    let namespace: String

    var isLocal: Bool {
        selector.namespaceSelector.selectsNothing && selector.namespaces == [namespace]
    }

    static func all(in affinity: CoreV1.Affinity, namespace: String) -> [AffinityTerm] {
        var result: [AffinityTerm] = []
        func add(_ term: CoreV1.PodAffinityTerm, _ effect: Effect) {
            let isLocal: Bool = term.namespaces.isEmpty && !term.namespaceSelector.exists
            let selector = PodSelector(
                namespaces: isLocal ? [namespace] : term.namespaces,
                namespaceSelector: term.namespaceSelector.parsed, labels: term.labelSelector.parsed)
            result.append(
                Self(
                    effect: effect, topologyKey: term.topologyKey, selector: selector,
                    namespace: namespace))
        }
        let repelled = CoreV1.PodAffinity(affinity.podAntiAffinity.json)
        for (terms, sign) in [(affinity.podAffinity, 1), (repelled, -1)] where terms.exists {
            for term in terms.requiredDuringSchedulingIgnoredDuringExecution {
                add(term, sign > 0 ? .requires : .forbids)
            }
            for term in terms.preferredDuringSchedulingIgnoredDuringExecution {
                let weight = Int(UInt8(clamping: term.weight))
                add(term.podAffinityTerm, .prefers(weight: sign * weight))
            }
        }
        return result
    }
}

extension MetaV1.LabelSelector {
    var parsed: Objects.LabelSelector { (try? Objects.LabelSelector(object: json)) ?? .nothing }
}
