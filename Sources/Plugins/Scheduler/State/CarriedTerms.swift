/// The distinct affinity terms of placed pods, by the namespace of those pods.
///
/// A pod is matched against the terms of its own namespace, and against a limited number from each
/// other namespace.
struct CarriedTerms: Sendable {
    /// Terms of one namespace that can select pods of others. Beyond this none of them does.
    static let foreignMax: Int = 1000

    private struct Group: Sendable {
        /// Each term is under the first trait of its selector.
        var index: TraitIndex<AffinityTerm> = TraitIndex()
        var count: Int = 0
    }

    private var local: [String: Group] = [:]
    private var foreign: [String: Group] = [:]

    /// Whether the namespace's terms have stopped applying to pods of other namespaces.
    func isConfined(_ namespace: String) -> Bool {
        foreign[namespace]?.count ?? 0 > Self.foreignMax
    }

    mutating func set(_ term: AffinityTerm, isPresent: Bool) {
        func update(_ groups: inout [String: Group]) {
            var group: Group = groups.removeValue(forKey: term.namespace) ?? Group()
            group.index.set(term, under: term.selector.traits[0], isPresent: isPresent)
            group.count += isPresent ? 1 : -1
            if group.count > 0 { groups[term.namespace] = group }
        }
        if term.isLocal { update(&local) } else { update(&foreign) }
    }

    /// The terms that may select the pod.
    func candidates(for pod: Footprint) -> [AffinityTerm] {
        var groups: [Group] = local[pod.namespace].map { [$0] } ?? []
        for (namespace, group) in foreign
        where namespace == pod.namespace || group.count <= Self.foreignMax {
            groups.append(group)
        }
        if groups.isEmpty { return [] }
        let traits: [Trait] = pod.traits
        return groups.flatMap { group in traits.flatMap { group.index[$0] } }
    }
}
