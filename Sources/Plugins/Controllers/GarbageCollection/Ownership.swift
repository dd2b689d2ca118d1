import Basics
import Kinds
import Objects
import Reconciling

/// The owners that an object names, sorted by what holds of them at the view's revision.
struct Ownership {
    /// What holds of an owner whose kind the view does not have.
    enum Verdict { case solid, dangling, waiting }

    /// A key's revision in the view; 0 if it is absent.
    struct Premise: Sendable, Equatable {
        let key: Bytes
        let revision: Int64
    }

    /// Owners that exist, or whose existence cannot be told.
    var solid: [OwnerReference] = []
    /// Owners that do not exist.
    var dangling: [OwnerReference] = []
    /// Owners that wait for their dependents to go first.
    var waiting: [OwnerReference] = []
    /// Owners that exist, but in a namespace where they own nothing here.
    var misplaced: [OwnerReference] = []
    private var absent: [ObjectReference] = []
    private var replaced: [Object] = []

    init(of object: Object, in view: ClusterView) {
        self.init(object.ownerReferences, from: object.namespace, in: view) { _ in .solid }
    }

    /// `namespace` is the dependent's, and empty if it has none.
    init(
        _ references: [OwnerReference], from namespace: String, in view: ClusterView,
        elsewhere: (OwnerReference) -> Verdict
    ) {
        for reference in references {
            guard let kind = Self.kind(of: reference, in: view), view.holds(kind) else {
                switch elsewhere(reference) {
                case .solid: solid.append(reference)
                case .dangling: dangling.append(reference)
                case .waiting: waiting.append(reference)
                }
                continue
            }
            if kind.isNamespaced, namespace.isEmpty {
                // Nowhere to look for it, so it can never be told absent.
                misplaced.append(reference)
                solid.append(reference)
                continue
            }
            let place = ObjectReference(
                kind, namespace: kind.isNamespaced ? namespace : "", name: reference.name)
            guard let owner = view[place] else {
                absent.append(place)
                dangling.append(reference)
                if view.object(uid: reference.uid) != nil { misplaced.append(reference) }
                continue
            }
            // The view has only the names of some kinds.
            if !owner.uid.isEmpty, owner.uid != reference.uid {
                replaced.append(owner)
                dangling.append(reference)
            } else if GarbageCollector.waitsForDependents(owner) {
                waiting.append(reference)
            } else {
                solid.append(reference)
            }
        }
    }

    /// Served versions of a group are the same objects.
    private static func kind(of reference: OwnerReference, in view: ClusterView) -> ResourceKind? {
        if let kind = Kinds.find(apiVersion: reference.apiVersion, kind: reference.kind) {
            return kind.storageKind
        }
        let group =
            reference.apiVersion.contains("/")
            ? String(reference.apiVersion.prefix { $0 != "/" }) : ""
        return view.kinds.first { $0.group == group && $0.kind == reference.kind }
    }

    /// What `guardAbsence` requires, for a write that is no commit.
    var premises: [Premise] {
        absent.map {
            Premise(key: $0.kind.key(namespace: $0.namespace, name: $0.name), revision: 0)
        }
            + replaced.map { Premise(key: $0.key, revision: $0.revision) }
    }

    /// The plan holds only while the owners that are missing stay so.
    func guardAbsence(_ plan: inout Plan) {
        guard !plan.isEmpty else { return }
        for place in absent { plan.requireAbsent(place) }
        for owner in replaced { plan.require(owner) }
    }
}
