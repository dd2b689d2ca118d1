public import Basics
import Documents
import Kinds
import ObjectCache
public import Objects
public import Reconciling

/// Deletes what has lost its owners, and carries out foreground and orphaning deletions.
///
/// The view's index of owners is the graph; it is of one revision, so an owner that is not in it
/// does not exist, and the commit checks that this is still so.
public struct GarbageCollector: Reconciler {
    static let orphanFinalizer = "orphan"
    static let foregroundFinalizer = "foregroundDeletion"
    /// Dependents changed by one plan.
    static let burst = 500
    /// Bytes of dependents rewritten by one plan, about.
    static let burstBytesMax = 4 << 20

    public let component = "garbage-collector-controller"
    /// The owner references last found in order. Replicas arrive together and share them.
    private var verified: (revision: Int64, namespace: String, references: JSON)?

    private let aggregated: AggregatedObjects?

    public init() { aggregated = nil }

    init(aggregated: AggregatedObjects?) { self.aggregated = aggregated }

    public func observes(_ kind: ResourceKind) -> Bool { kind != .event }

    public mutating func observe(
        _ change: Change, in view: borrowing ClusterView, now: WallTime, dirty: inout DirtyKeys
    ) {
        let old = change.old
        // After a new list, a deletion and a creation under the same name arrive as one change.
        if let old, old.uid != change.new?.uid {
            if !ClusterMutant.isOn(.dependentsForgotten) {
                markDependents(of: old, in: view, &dirty)
            }
            markOwners(of: old, in: view, &dirty)
            if let new = change.new { dirty.mark(new) }
        }
        guard let new = change.new else { return }
        let references: JSON? = new.metadata["ownerReferences"]
        if old?.metadata["ownerReferences"] != references {
            if let old { markOwners(of: old, in: view, &dirty) }
            if let references, !hasLiveOwners(new, references, view) { dirty.mark(new) }
        }
        if references != nil, Self.collects(new) { dirty.mark(new) }
        if Self.collects(new), old.map(Self.collects) != true {
            dirty.mark(new)
            markDependents(of: new, in: view, &dirty)
        }
    }

    /// Such an object needs nothing until one of its owners changes, which marks it.
    private mutating func hasLiveOwners(
        _ object: Object, _ references: JSON, _ view: ClusterView
    ) -> Bool {
        let question = (view.revision, object.namespace, references)
        if let verified, verified == question { return true }
        let owners: [OwnerReference] = object.ownerReferences
        let ownership = Ownership(of: object, in: view)
        guard ownership.solid.count == owners.count, ownership.misplaced.isEmpty,
            owners.allSatisfy({ view.object(uid: $0.uid)?.isBeingDeleted == false })
        else { return false }
        verified = question
        return true
    }

    private func markDependents(of owner: Object, in view: ClusterView, _ dirty: inout DirtyKeys) {
        let keys: [ObjectReference] = view.dependentEntries(ofUID: owner.uid).map {
            ObjectReference($0.kind, namespace: $0.namespace, name: $0.name)
        }
        for key in keys.sorted() { dirty.mark(key) }
    }

    /// Owners that wait for their dependents may be done.
    private func markOwners(
        of object: Object, in view: borrowing ClusterView, _ dirty: inout DirtyKeys
    ) {
        for reference in object.ownerReferences {
            if let owner = view.object(uid: reference.uid), owner.isBeingDeleted {
                dirty.mark(owner)
            }
        }
    }

    /// Whether the object's deletion waits for this controller.
    static func collects(_ object: Object) -> Bool {
        guard object.isBeingDeleted else { return false }
        let finalizers = object.finalizers
        return finalizers.contains(orphanFinalizer) || finalizers.contains(foregroundFinalizer)
    }

    static func waitsForDependents(_ object: Object) -> Bool {
        object.isBeingDeleted && object.finalizers.contains(foregroundFinalizer)
    }

    public mutating func reconcile(
        _ key: ObjectReference, _ context: inout ReconcileContext
    ) -> Plan {
        guard let object = context.view[key], !object.uid.isEmpty else { return Plan() }
        if object.isBeingDeleted {
            if object.finalizers.contains(Self.orphanFinalizer) {
                return orphanDependents(of: object, context.view)
            }
            if object.finalizers.contains(Self.foregroundFinalizer) {
                return finishForeground(object, context.view)
            }
            return Plan()
        }
        guard !object.ownerReferences.isEmpty else { return Plan() }
        return Self.collect(object, Ownership(of: object, in: context.view), context)
    }

    /// Takes the owner out of its dependents, and then the finalizer off the owner.
    private func orphanDependents(of owner: Object, _ view: ClusterView) -> Plan {
        var plan = Plan()
        let dependents = view.dependentEntries(ofUID: owner.uid).sorted { $0.precedes($1) }
        var done = 0
        for cached in dependents.prefix(Self.burst) where plan.byteCount < Self.burstBytesMax {
            done += 1
            guard let dependent: Object = cached.object else { continue }
            var changed = dependent
            changed.ownerReferences = dependent.ownerReferences.filter { $0.uid != owner.uid }
            plan.update(dependent, to: changed.json)
        }
        if done < dependents.count {
            plan.require(owner)
            plan.requeue(afterMilliseconds: 1)
        } else if aggregated?.holdsUp(owner: owner.uid, blockingOnly: false, in: view) == true {
            plan.require(owner)
            plan.requeue(afterMilliseconds: AggregatedObjects.pollMilliseconds)
        } else {
            removeFinalizer(Self.orphanFinalizer, from: owner, &plan)
        }
        return plan
    }

    /// Lets the owner go once no dependent that blocks it is left.
    private func finishForeground(_ owner: Object, _ view: ClusterView) -> Plan {
        var plan = Plan()
        let isBlocked = view.dependentEntries(ofUID: owner.uid).contains { dependent in
            (dependent.object?.ownerReferences ?? []).contains {
                $0.uid == owner.uid && $0.blocksOwnerDeletion
            }
        }
        guard !isBlocked else { return plan }
        if aggregated?.holdsUp(owner: owner.uid, blockingOnly: true, in: view) == true {
            plan.requeue(afterMilliseconds: AggregatedObjects.pollMilliseconds)
        } else {
            removeFinalizer(Self.foregroundFinalizer, from: owner, &plan)
        }
        return plan
    }

    private func removeFinalizer(_ name: String, from object: Object, _ plan: inout Plan) {
        var changed = object
        changed.finalizers = object.finalizers.filter { $0 != name }
        plan.update(object, to: changed.json)
    }

    static func collect(
        _ object: Object, _ ownership: Ownership, _ context: ReconcileContext
    ) -> Plan {
        var plan = Plan()
        for reference in ownership.misplaced {
            plan.record(
                EventRecord(
                    .warning, "OwnerRefInvalidNamespace",
                    "ownerRef [\(reference.apiVersion)/\(reference.kind), namespace: "
                        + "\(object.namespace), name: \(reference.name), uid: \(reference.uid)] "
                        + "does not exist in namespace \"\(object.namespace)\"", about: object))
        }
        if !ownership.solid.isEmpty,
            !(ClusterMutant.isOn(.oneOwnerDecides) && !ownership.dangling.isEmpty)
        {
            let gone = Set((ownership.dangling + ownership.waiting).map(\.uid))
            guard !gone.isEmpty else { return plan }
            var changed = object
            changed.ownerReferences = object.ownerReferences.filter { !gone.contains($0.uid) }
            plan.update(object, to: changed.json)
            ownership.guardAbsence(&plan)
            return plan
        }
        var options = DeleteOptions()
        options.preconditionUID = object.uid
        var target = object
        let dependents = context.view.dependentEntries(ofUID: object.uid)
        if !ownership.waiting.isEmpty, !dependents.isEmpty {
            // A dependent that waits for this object in turn would wait for ever.
            if dependents.contains(where: { $0.object.map(Self.waitsForDependents) == true }) {
                target.ownerReferences = object.ownerReferences.map {
                    var reference = $0
                    reference.blocksOwnerDeletion = false
                    return reference
                }
            }
            options.propagation = .foreground
        } else if object.finalizers.contains(Self.orphanFinalizer) {
            options.propagation = .orphan
        } else if object.finalizers.contains(Self.foregroundFinalizer) {
            options.propagation = .foreground
        } else {
            options.propagation = .background
        }
        plan.delete(target, options, now: context.now)
        ownership.guardAbsence(&plan)
        return plan
    }
}
