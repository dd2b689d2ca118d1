import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

extension ObjectIndex {
    /// Workloads, budgets and Services by one label that their selector requires.
    static let selector: ObjectIndex = ObjectIndex { cached in
        guard let selector: JSON = cached.object?.workloadSelector else { return [] }
        let keys = labelKeys(cached.namespace, MetaV1.LabelSelector(selector).storedMatchLabels)
        // The longest is the most likely to be unique.
        let key: String? = keys.max { ($0.utf8.count, $0) < ($1.utf8.count, $1) }
        if key == nil, cached.kind == .service { return [] }
        return [key ?? cached.namespace]
    }

    /// Objects without a controller, by each of their labels.
    static let orphanLabel: ObjectIndex = ObjectIndex { cached in
        cached.controllerUID == nil ? labelKeys(cached.namespace, cached.labels) : []
    }

    fileprivate static func labelKeys(_ namespace: String, _ labels: JSON?) -> [String] {
        labels?.objectValue?.map { "\(namespace)/\($0.key)=\($0.value.stringValue ?? "")" } ?? []
    }
}

extension ClusterView {
    static let podSelectionIndexes: [ResourceKind: [ObjectIndex]] = [.pod: [.label]]

    /// What a controller of this kind needs to adopt pods.
    static func adoptionIndexes(_ kind: ResourceKind) -> [ResourceKind: [ObjectIndex]] {
        [kind: [.selector], .pod: [.orphanLabel]]
    }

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
        return entries(.pod, index: best.index, key: best.key)
            .filter { $0.namespace == namespace && selector.matches(labels: $0.labels) }.decoded
    }

    /// The objects of a kind whose selector matches `object`.
    func all(_ kind: ResourceKind, selecting object: Object) -> [Object] {
        let namespace: String = object.namespace
        guard count(kind, in: namespace) > 0 else { return [] }
        let keys = ObjectIndex.labelKeys(namespace, AnyKind(object).metadata.storedLabels)
        return (keys + [namespace]).flatMap { entries(kind, index: .selector, key: $0) }.decoded
            .filter { LabelSelector(stored: $0.workloadSelector).matches(object) }
    }

    /// The objects without a controller that the workload's selector matches.
    func orphans(_ kind: ResourceKind, selectedBy owner: Object) -> [Object] {
        let selector = MetaV1.LabelSelector(owner.workloadSelector ?? .null)
        let matcher = LabelSelector(stored: selector.json)
        func size(_ key: String) -> Int { count(.pod, index: .orphanLabel, key: key) }
        let keys: [String] = ObjectIndex.labelKeys(owner.namespace, selector.storedMatchLabels)
        guard kind == .pod, let rarest: String = keys.min(by: { size($0) < size($1) }) else {
            return orphans(kind, in: owner.namespace).filter { matcher.matches($0) }
        }
        return entries(.pod, index: .orphanLabel, key: rarest)
            .filter { matcher.matches(labels: $0.labels) }.decoded
    }
}

extension [CachedObject] {
    /// The objects, sorted by name.
    var decoded: [Object] { sorted { $0.name < $1.name }.compactMap(\.object) }
}
