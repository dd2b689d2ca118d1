import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling
import Views

/// Keeps a deleted VolumeAttributesClass until no volume or claim names it.
struct AttributesClassProtection: Reconciler {
    private static let byClass: ObjectIndex = ObjectIndex { $0.object.map(classes) ?? [] }

    let component: String = "volumeattributesclass-protection-controller"

    var indexes: [ResourceKind: [ObjectIndex]] {
        [.persistentVolume: [Self.byClass], .persistentVolumeClaim: [Self.byClass]]
    }

    var observedKinds: [ResourceKind]? {
        [.volumeAttributesClass, .persistentVolume, .persistentVolumeClaim]
    }

    /// A volume has the same field in its spec as a claim, and none of those in the status.
    private static func classes(of object: Object) -> [String] {
        let claim = CoreV1.PersistentVolumeClaim(object)
        let names: Set<String?> = [
            claim.spec.volumeAttributesClassName,
            claim.status.currentVolumeAttributesClassName,
            claim.status.modifyVolumeStatus.targetVolumeAttributesClassName,
        ]
        return names.compactMap { $0?.ifPresent }.sorted()
    }

    func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        if change.kind == .volumeAttributesClass { return dirty.mark(change.reference) }
        for name in change.old.map(Self.classes) ?? [] {
            dirty.mark(ObjectReference(.volumeAttributesClass, namespace: "", name: name))
        }
    }

    func reconcile(_ key: ObjectReference, _ context: inout ReconcileContext) -> Plan {
        var plan = Plan()
        guard let object: Object = context.view[key] else { return plan }
        var isInUse: Bool = false
        for kind: ResourceKind in [.persistentVolume, .persistentVolumeClaim]
        where object.isBeingDeleted {
            if !context.view.all(kind, index: Self.byClass, key: object.name).isEmpty {
                isInUse = true
            }
        }
        var metadata = MetaV1.ObjectMeta(object.metadata)
        metadata.protect(with: "kubernetes.io/vac-protection", isInUse: isInUse)
        var json: JSON = object.json
        json["metadata"] = metadata.json
        plan.update(object, to: json)
        return plan
    }
}
