package import Objects

/// What is known beyond the subjects of an undo: owners, volumes, definitions and permissions.
///
/// What has not been looked up is unknown, and never taken for absent.
package struct Surroundings: Sendable {
    package enum Question: Sendable, Hashable {
        /// The object at a revision or, for nil, now.
        case object(ObjectName, at: Int64?)
        /// The object as it was when it was last removed, if the history has that.
        case removed(ObjectName)
        /// The present objects of a kind in a namespace or, for an empty one, in the cluster.
        case list(ResourceKind, namespace: String)
        /// The present objects there that name one of these UIDs as an owner, of the kinds for
        /// which `Rewind.keepsOwned` holds.
        case dependents(owners: Set<String>, namespace: String)
        /// Whether the user may do this.
        case permission(verb: String, ObjectName)
    }

    package enum Answer: Sendable {
        case objects([Object])
        case isAllowed(Bool)
    }

    package var answers: [Question: Answer] = [:]
    private var whole: (then: [ObjectName: Object], now: [ObjectName: Object])?

    /// Nothing is known yet.
    package init() {}

    /// Two whole states, and a user who may do all that `answers` does not forbid.
    package init(then: [Object], now: [Object]) {
        whole = (
            Dictionary(then.map { (ObjectName($0), $0) }) { $1 },
            Dictionary(now.map { (ObjectName($0), $0) }) { $1 }
        )
    }

    func answer(_ question: Question) -> Answer? {
        if let known: Answer = answers[question] { return known }
        guard let whole else { return nil }
        switch question {
        case .object(let name, let revision):
            let found: Object? = revision == nil ? whole.now[name] : whole.then[name]
            return .objects(found.map { [$0] } ?? [])
        case .removed: return .objects([])
        case .list(let kind, let namespace):
            let found: [Object] = whole.now.values.filter {
                $0.kind == kind && (namespace.isEmpty || $0.namespace == namespace)
            }
            return .objects(found.sorted { ($0.namespace, $0.name) < ($1.namespace, $1.name) })
        case .dependents(let owners, let namespace):
            let found: [Object] = whole.now.values.filter {
                Rewind.keepsOwned($0.kind) && (namespace.isEmpty || $0.namespace == namespace)
                    && $0.ownerReferences.contains { owners.contains($0.uid) }
            }
            return .objects(found.sorted { $0.key.lexicographicallyPrecedes($1.key) })
        case .permission: return .isAllowed(true)
        }
    }
}
