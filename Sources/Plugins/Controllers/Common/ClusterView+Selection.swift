import Informers
import Kinds
import ObjectCache
import Objects

extension ClusterView {
    static let podSelectionIndexes: [ResourceKind: [ObjectIndex]] = [.pod: [.label]]

    /// Reads the smallest of the namespace and the selector's exact labels.
    func pods(in namespace: String, matching selector: LabelSelector) -> [Object] {
        var best: (index: ObjectIndex, key: String) = (.namespace, namespace)
        for requirement in selector.requirements where requirement.operator == .equals {
            let key: String = "\(requirement.key)=\(requirement.values.first ?? "")"
            if count(.pod, index: .label, key: key) < count(.pod, index: best.index, key: best.key)
            {
                best = (.label, key)
            }
        }
        return all(.pod, index: best.index, key: best.key).filter {
            $0.namespace == namespace && selector.matches(object: $0.json)
        }
    }
}
