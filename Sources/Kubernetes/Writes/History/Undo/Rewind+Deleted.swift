import Basics
import CustomResources
import Documents
import Identity
import Kinds
import Objects
import Store
import Views

/// Which deleted objects come back.
extension Rewind {
    func restore(_ object: Object, at base: Int64, needsOwner: Bool = false) async throws(APIError)
    {
        let name = ObjectName(object)
        if object.kind == .endpoints {
            let service = ObjectName(.service, namespace: name.namespace, name: name.name)
            if try await self.object(service, at: base)?.spec["selector"] != nil { return }
        }
        guard object.kind != .node else { return plan.leaveOut(name, "its agent registers it") }
        // No controller can make a claim's data again, but that of a pod ends with the pod.
        let owner: OwnerReference? = object.controllerOwner
        let holdsData: Bool = object.kind == .persistentVolumeClaim && owner?.kind != "Pod"
        let isDependent: Bool = needsOwner || (owner != nil && !holdsData)
        guard !skips(name) else { return }
        if let reason: String = try await obstacle(to: object, at: base) {
            return plan.leaveOut(name, reason)
        }
        var item = Restoration.Item(object: retyped(object), revision: base)
        (item.needsOwner, item.isAsked) = (isDependent, !needsOwner)
        try plan.hold(object)
        returning.append(item)
        if object.kind == .namespace { restoredNamespaces.insert(object.name) }
        if object.kind == .customResourceDefinition {
            definitions[object.name] = ResourceKind.unregistered(object)
        }
    }

    /// Why an object cannot be created now. Its definition is restored with it if it can be.
    private func obstacle(to object: Object, at base: Int64) async throws(APIError) -> String? {
        if object.kind.isNamespaced, !restoredNamespaces.contains(object.namespace) {
            let home = ObjectName(.namespace, namespace: "", name: object.namespace)
            if obstacles.index(forKey: home.key) == nil {
                let found: Object? = try await self.object(home, at: past.newest)
                let reason: String = found == nil ? "was deleted too" : "is being deleted"
                obstacles.updateValue(
                    found?.isBeingDeleted == false ? nil : "\(home) \(reason)", forKey: home.key)
            }
            if let reason: String = obstacles[home.key] ?? nil { return reason }
        }
        let plural: String = object.kind.qualifiedPlural
        guard object.kind.custom != nil, definitions[plural] == nil else { return nil }
        let definition = ObjectName(.customResourceDefinition, namespace: "", name: plural)
        if let known: String? = obstacles[definition.key] { return known }
        var reason: String?
        if let current: Object = try await self.object(definition, at: past.newest) {
            if !Kinds.all.contains(object.kind) { reason = "its definition is not established" }
            if current.isBeingDeleted { reason = "its definition is still being deleted" }
        } else {
            try await restoreDefinition(definition, at: base)
            if definitions[plural] == nil { reason = "its definition is gone; undo crd/\(plural)" }
        }
        obstacles.updateValue(reason, forKey: definition.key)
        return reason
    }

    private func restoreDefinition(_ name: ObjectName, at base: Int64) async throws(APIError) {
        guard try await sight.reach(name) != nil,
            try await request.authorizer.allows(request.user, name.access("create")), takes(name),
            let definition: Object = try await object(name, at: base)
        else { return }
        try await sight.require(name, at: base)
        try await restore(definition, at: base)
        plan.notes.append("\(name) is restored for these objects, without any others that it had")
    }

    /// Drops what should not run again, and the dependents whose owners do not come back.
    func withoutOrphans(_ items: [Restoration.Item]) async throws(APIError) -> [Restoration.Item] {
        let last: [String: Object] = try await lastVersions(of: items)
        var kept: [Restoration.Item] = []
        for var item in items {
            let final: Object = last[item.object.uid] ?? item.object
            if Self.hasFinished(final) {
                if item.isAsked {
                    plan.leaveOut(ObjectName(final), "it had finished and is not run again")
                }
                continue
            }
            // A claim that was bound later has data too.
            if final.kind == .persistentVolumeClaim, final.revision > item.revision {
                item.object.spec = final.spec
                item.object.status = final.status
                item.revision = final.revision
            }
            kept.append(item)
        }
        var owners: Set<String> = Set(kept.filter { !$0.needsOwner }.map(\.object.uid))
        func comes(_ item: Restoration.Item) -> Bool {
            !item.needsOwner || item.object.ownerReferences.contains { owners.contains($0.uid) }
        }
        // Each round reaches one generation further.
        for _ in 0..<16 {
            let known: Int = owners.count
            owners.formUnion(kept.filter(comes).map(\.object.uid))
            if owners.count == known { break }
        }
        let routine: [ResourceKind] = [.replicaSet, .controllerRevision, .resourceClaim]
        for item in kept where item.isAsked && !comes(item) && !routine.contains(item.object.kind) {
            plan.leaveOut(ObjectName(item.object), "it belongs to a controller")
        }
        return kept.filter(comes)
    }

    /// By UID, how the Jobs, pods and unbound claims among the items were when they were deleted.
    private func lastVersions(
        of items: [Restoration.Item]
    ) async throws(APIError) -> [String: Object] {
        let open: [Restoration.Item] = items.filter { item in
            guard item.stored == nil else { return false }
            return item.object.kind == .persistentVolumeClaim
                ? item.object.status["phase"] == "Pending"
                : [.job, .pod].contains(item.object.kind) && !Self.hasFinished(item.object)
        }
        guard let start: Int64 = open.map(\.revision).min() else { return [:] }
        let wanted: [Bytes: Object] = Dictionary(open.map { ($0.object.key, $0.object) }) { $1 }
        var found: [String: Object] = [:]
        try await past.deletions(in: .prefix(Bytes("/registry/".utf8)), after: start) {
            event throws(APIError) in
            guard let then: Object = wanted[event.keyValue.key],
                let last: Object = try Past.decode(event.previous, then.kind), last.uid == then.uid,
                // Deleting a pod ends its containers, which does not mean that it was done.
                last.kind != .pod || (last.deletionGracePeriodSeconds == nil)
            else { return }
            found[last.uid] = last
        }
        return found
    }

    private static func hasFinished(_ object: Object) -> Bool {
        let ends: [String] = ["Succeeded", "Complete", "Failed"]
        if object.kind == .pod { return ends.contains(CoreV1.Pod(object).status.phase) }
        guard object.kind == .job else { return false }
        return BatchV1.Job(object).status.conditions.contains {
            $0.status == "True" && ends.contains($0.type)
        }
    }

    // MARK: - Claims

    /// Cancels the deletion of a claim that is still in use, or of a volume that is still bound.
    func rescue(
        _ target: Object, over current: Object, at base: Int64, needsOwner: Bool = false
    ) async throws(APIError) {
        if let reason: String = try await obstacle(to: current, at: base) {
            return plan.leaveOut(ObjectName(current), "\(reason); \(Restoration.retainAdvice)")
        }
        var item = Restoration.Item(object: target, revision: base, stored: current)
        (item.needsOwner, item.isAsked) = (needsOwner, !needsOwner)
        returning.append(item)
    }

    /// A StatefulSet or the next deployment makes an empty claim in place of a deleted one.
    func replaceClaim(_ now: Object, with then: Object, at base: Int64) async throws(APIError) {
        let name = ObjectName(now)
        guard then.status["phase"] == "Bound", then.spec["volumeName"] != now.spec["volumeName"],
            now.controllerOwner?.kind != "Pod"
        else {
            if now.isBeingDeleted { try await revert(Reversal(now), at: base) }
            return
        }
        guard prunes else {
            return plan.leaveOut(
                name, "it was created again; --prune replaces it with the earlier one and its data")
        }
        guard !skips(name) else { return }
        let pods = ObjectName(.pod, namespace: name.namespace, name: "")
        try await sight.require(pods, at: past.newest)
        var item = Restoration.Item(object: then, revision: base, stored: now)
        let range: KeyRange = ResourceKind.pod.prefix(namespace: name.namespace)
        for value in try await past.values(range, at: past.newest, keysOnly: true) {
            guard let place = ObjectName(key: value.key),
                let pod: Object = try await object(place, at: past.newest), !Self.hasFinished(pod),
                pod.spec["volumes"]?.elements.contains(where: {
                    $0.path("persistentVolumeClaim", "claimName")?.stringValue == name.name
                }) == true
            else { continue }
            guard pod.controllerOwner != nil else {
                return plan.leaveOut(name, "\(place) uses the newer claim; delete that pod first")
            }
            try plan.hold(pod)
            item.users.append(pod)
        }
        for object in [then, now] { try plan.hold(object) }
        returning.append(item)
    }
}
