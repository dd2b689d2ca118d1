import Basics
import Documents
import Kinds
import ObjectCache
import Objects
import Reconciling

/// Decides on ownership where an owner or a dependent is in an aggregated API.
struct AggregatedGraph {
    private static let writesMax: Int = 500

    let shared: AggregatedObjects
    let inventories: [String: AggregatedInventory]
    let context: ReconcileContext

    private var view: ClusterView { context.view }

    init(_ shared: AggregatedObjects, _ context: ReconcileContext) {
        self.shared = shared
        inventories = shared.inventories
        self.context = context
    }

    /// Deletes or releases the stored objects whose aggregated owners are going or gone.
    func plan(for objects: [Object]) -> Plan {
        var plan = Plan()
        for object in objects {
            guard plan.writes.count < Self.writesMax,
                plan.byteCount < GarbageCollector.burstBytesMax
            else { break }
            let kept: [OwnerReference] = object.ownerReferences.filter {
                remote($0)?.orphansDependents != true
            }
            if kept.count < object.ownerReferences.count {
                var released: Object = object
                released.ownerReferences = kept
                plan.update(object, to: released.json)
            } else if !object.isBeingDeleted {
                let owners: Ownership = ownership(kept, from: object.namespace)
                guard !owners.dangling.isEmpty || !owners.waiting.isEmpty else { continue }
                plan.append(GarbageCollector.collect(object, owners, context))
            }
        }
        return plan
    }

    /// What the objects of one API need.
    func writes(for inventory: AggregatedInventory) -> [RemoteWrite] {
        let writes: [RemoteWrite] = inventory.objects.values.compactMap(write)
        return Array(writes.sorted { $0.request.target < $1.request.target }.prefix(Self.writesMax))
    }

    private func write(for object: RemoteObject) -> RemoteWrite? {
        let kept: [OwnerReference] = object.owners.filter { !orphansDependents($0) }
        if kept.count < object.owners.count {
            return patch(object, "ownerReferences", kept.map(\.json))
        }
        if object.isBeingDeleted { return finishDeletion(of: object) }
        // Pods go first: what they use must outlast them.
        if let namespace: Object = view.object(.namespace, "", object.namespace),
            namespace.isBeingDeleted, view.count(.pod, in: object.namespace) == 0
        {
            var write: RemoteWrite = delete(object, propagation: "Background")
            write.premises = [Ownership.Premise(key: namespace.key, revision: namespace.revision)]
            return write
        }
        // The other server need not validate references, and half of one shows no owner to be gone.
        guard !object.owners.contains(where: { $0.name.isEmpty || $0.uid.isEmpty }) else {
            return nil
        }
        let owners: Ownership = ownership(object.owners, from: object.namespace)
        guard !owners.dangling.isEmpty || !owners.waiting.isEmpty else { return nil }
        var write: RemoteWrite =
            owners.solid.isEmpty
            ? delete(object, propagation: propagation(for: object, owners))
            : patch(object, "ownerReferences", owners.solid.map(\.json))
        write.premises = owners.premises
        return write
    }

    private func propagation(for object: RemoteObject, _ owners: Ownership) -> String {
        let local: [Object] = view.dependents(ofUID: object.uid)
        let others: [RemoteObject] = inventories.values.flatMap { $0.dependents(of: object.uid) }
        if !owners.waiting.isEmpty, !local.isEmpty || !others.isEmpty {
            // A dependent that waits for this object in turn would wait for ever.
            let isCycle: Bool =
                local.contains(where: GarbageCollector.waitsForDependents)
                || others.contains(where: \.waitsForDependents)
            return isCycle ? "Background" : "Foreground"
        }
        if object.finalizers.contains(GarbageCollector.orphanFinalizer) { return "Orphan" }
        return object.finalizers.contains(GarbageCollector.foregroundFinalizer)
            ? "Foreground" : "Background"
    }

    /// Takes the collector's finalizer off once no dependent holds it.
    private func finishDeletion(of object: RemoteObject) -> RemoteWrite? {
        guard object.orphansDependents || object.waitsForDependents else { return nil }
        let blockingOnly: Bool = !object.orphansDependents
        let isHeld: Bool = view.dependents(ofUID: object.uid).contains { dependent in
            dependent.ownerReferences.contains {
                $0.uid == object.uid && ($0.blocksOwnerDeletion || !blockingOnly)
            }
        }
        guard !isHeld, !shared.holdsUp(owner: object.uid, blockingOnly: blockingOnly, in: view)
        else { return nil }
        let done: String =
            blockingOnly ? GarbageCollector.foregroundFinalizer : GarbageCollector.orphanFinalizer
        return patch(
            object, "finalizers", object.finalizers.filter { $0 != done }.map { .string($0) })
    }

    // MARK: Owners

    private func remote(_ reference: OwnerReference) -> RemoteObject? {
        inventories[reference.apiVersion]?.objects[reference.uid]
    }

    private func orphansDependents(_ reference: OwnerReference) -> Bool {
        guard let owner: Object = view.object(uid: reference.uid) else {
            return remote(reference)?.orphansDependents == true
        }
        return owner.isBeingDeleted && owner.finalizers.contains(GarbageCollector.orphanFinalizer)
    }

    private func ownership(_ references: [OwnerReference], from namespace: String) -> Ownership {
        Ownership(references, from: namespace, in: view) { reference in
            let place = OwnerPlace(reference, from: namespace)
            if inventories[reference.apiVersion]?.missing.contains(place) == true {
                return .dangling
            }
            return remote(reference)?.waitsForDependents == true ? .waiting : .solid
        }
    }

    // MARK: Requests

    private func patch(_ object: RemoteObject, _ field: String, _ items: [JSON]) -> RemoteWrite {
        var metadata: JSON = [
            "uid": .string(object.uid), "resourceVersion": .string(object.revision),
        ]
        metadata[field] = .array(items)
        return RemoteWrite(
            request: AggregatedRequest(
                method: "PATCH", target: object.path, body: ["metadata": metadata]),
            namespace: object.namespace)
    }

    private func delete(_ object: RemoteObject, propagation: String) -> RemoteWrite {
        var preconditions: JSON = ["uid": .string(object.uid)]
        if !object.revision.isEmpty { preconditions["resourceVersion"] = .string(object.revision) }
        let options: JSON = [
            "apiVersion": "v1", "kind": "DeleteOptions", "preconditions": preconditions,
            "propagationPolicy": .string(propagation),
        ]
        return RemoteWrite(
            request: AggregatedRequest(method: "DELETE", target: object.path, body: options),
            namespace: object.namespace)
    }
}
