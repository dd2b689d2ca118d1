import Documents
import Kinds
import Objects
import Reconciling
import Views

extension Object {
    /// The selector of a workload, budget or Service as a `LabelSelector` object.
    var workloadSelector: JSON? {
        // All have the field, but in the two oldest kinds it holds only the labels.
        let selector = AppsV1.ReplicaSet(self).spec.selector.ifPresent?.json
        return kind == .replicationController || kind == .service
            ? ["matchLabels": selector ?? [:]] : selector
    }

    /// The pod template of a workload. All have it where a ReplicaSet has.
    var workloadTemplate: JSON {
        AppsV1.ReplicaSet(self).spec.template.ifPresent?.json ?? [:]
    }
}

extension ClusterView {
    func controller(of object: Object) -> Object? {
        guard let reference = object.controllerOwner, let owner = self.object(uid: reference.uid),
            owner.namespace.isEmpty || owner.namespace == object.namespace
        else { return nil }
        return owner
    }

    /// Anyone can name an owner's UID, so only objects in its namespace count.
    func controlled(_ kind: ResourceKind, by owner: Object) -> [Object] {
        let namespace: String = owner.namespace
        return controlled(kind, byUID: owner.uid).filter { $0.namespace == namespace }
    }
}

extension DirtyKeys {
    /// Marks the workloads of one kind that control the changed object or may adopt it.
    mutating func markOwners(
        _ kind: ResourceKind, of change: Change, in view: borrowing ClusterView
    ) {
        guard view.count(kind) > 0 else { return }
        let (before, after) = (change.old?.controllerOwner, change.new?.controllerOwner)
        for case let owner? in [before == after ? nil : before, after] where owner.kind == kind.kind
        {
            mark(ObjectReference(kind, namespace: change.latest.namespace, name: owner.name))
        }
        guard let new = change.new, after == nil, !new.isBeingDeleted else { return }
        if let old = change.old, old.uid == new.uid, before == nil, old.labels == new.labels {
            return
        }
        for owner in view.all(kind, selecting: new) { mark(owner) }
    }
}
