import Basics
import Documents
import Kinds
import Objects
import Views

/// Which deleted objects come back.
extension Rewinder {
    /// Their controllers make them again, so their absence needs no note.
    static let routineKinds: [ResourceKind] = [
        .replicaSet, .controllerRevision, .resourceClaim,
    ]

    /// For a deleted object in the scope of a rewind or an action.
    func restore(_ subject: Subject) {
        guard let then: Object = subject.then else { return }
        if then.kind == .endpoints {
            let service = ObjectName(.service, namespace: then.namespace, name: then.name)
            if object(service, at: subject.revision)?.asService.spec.selector.isEmpty == false {
                return
            }
        }
        guard then.kind != .node else {
            return outcome.leaveOut(subject.name, "its agent registers it")
        }
        // It was already on its way out. Restored, it would stay for good, and give the deleted
        // data to the next claim of that name.
        if subject.isState, wasReleased(then, policy: "Delete", at: subject.revision) { return }
        // No controller can make a claim's data again, but that of a pod ends with the pod.
        let owner: OwnerReference? = then.controllerOwner
        let hasData: Bool = then.kind == .persistentVolumeClaim && owner?.kind != "Pod"
        if owner == nil || hasData { bringBack(subject) } else { waiting.append(subject) }
    }

    /// Whether it is a volume with this reclaim policy whose claim was gone at the revision.
    func wasReleased(_ volume: Object, policy: String, at revision: Int64) -> Bool {
        guard let holder = volume.namedClaim, let uid = holder.uid, Self.policy(volume) == policy
        else { return false }
        return object(holder.name, at: revision)?.uid != uid
    }

    func bringBack(_ subject: Subject) {
        guard var object: Object = subject.then else { return }
        let last: Object = subject.last ?? object
        let home = ObjectName(.namespace, namespace: "", name: object.namespace)
        // A Job that has outlived its time to live would only be collected again.
        let hasExpired: Bool =
            subject.isByComponent && !restoredContainers.contains(home)
            && BatchV1.Job(last).spec.ttlSecondsAfterFinished != nil
        if last.hasFinished, !subject.isNamed, last.kind == .pod || hasExpired {
            guard !subject.isDependent else { return }
            return outcome.leaveOut(subject.name, "it had finished and is not run again")
        }
        if let reason: String = obstacle(to: object, at: subject.revision) {
            return outcome.leaveOut(subject.name, reason)
        }
        var revision: Int64 = subject.revision
        // A claim that was bound later has data too.
        if last.kind == .persistentVolumeClaim, last.revision > revision,
            object.asClaim.status.phase == "Pending"
        {
            object.spec = last.spec
            object.status = last.status
            revision = last.revision
        }
        let keepsStatus: Bool = addLastState(to: &object, of: subject)
        if object.kind == .statefulSet { keepClaimsOfSurplusPods(&object, at: subject.revision) }
        let identity = Bytes("\(object.uid) \(object.revision)".utf8)
        returns.append(
            Return(
                object: object, revision: revision, way: .create, identity: identity,
                keepsStatus: keepsStatus))
        if object.holdsData, !object.isStorage { restoredContainers.insert(subject.name) }
        if object.kind == .statefulSet { growths.append(Growth(object, from: nil)) }
    }

    /// Why an object cannot be created now. Its definition is restored with it if it can be.
    private func obstacle(to new: Object, at revision: Int64) -> String? {
        let home = ObjectName(.namespace, namespace: "", name: new.namespace)
        if new.kind.isNamespaced, !restoredContainers.contains(home) {
            guard let found: Object = object(home) else { return "\(home) was deleted too" }
            if found.isBeingDeleted { return "\(home) is being deleted" }
        }
        guard new.kind.custom != nil else { return nil }
        let name = ObjectName(
            .customResourceDefinition, namespace: "", name: new.kind.qualifiedPlural)
        if restoredContainers.contains(name) { return nil }
        if let definition: Object = object(name) {
            if definition.isBeingDeleted { return "its definition is still being deleted" }
            return definition.hasCondition("Established")
                ? nil : "its definition is not established"
        }
        guard !refusedDefinitions.contains(name), !rewind.excludes(name), may("create", name),
            may("list", name) || may("get", name), let then: Object = object(name, at: revision)
        else { return "its definition is gone; undo crd/\(name.name)" }
        bringBack(Subject(name, .dependent, then: then, at: revision, now: nil))
        outcome.notes.append(
            "\(name) is restored for these objects, without any others that it had")
        return nil
    }

    /// Brings back what the garbage collector or a retention policy took with the objects that
    /// return, generation by generation.
    func returnDependents() {
        var byOwner: [String: [Int]] = [:]
        for (index, subject) in waiting.enumerated() {
            for owner in subject.then?.ownerReferences ?? [] {
                byOwner[owner.uid, default: []].append(index)
            }
        }
        var handled: Set<Int> = []
        var position: Int = 0
        while position < returns.count {
            for index in byOwner[returns[position].object.uid] ?? []
            where handled.insert(index).inserted {
                returnDependent(waiting[index])
            }
            position += 1
        }
        for (index, subject) in waiting.enumerated() where !handled.contains(index) {
            if subject.name.kind == .persistentVolumeClaim,
                let growth: Growth = growths.first(where: { $0.adds(subject.name) })
            {
                returnClaim(subject, of: growth)
            } else if let then: Object = subject.then, then.namedVolume != subject.now?.namedVolume,
                !rewind.excludes(subject.name), let reason: String = newInstallation(over: then)
            {
                lose(then, reason)
            } else if !subject.isDependent, !Self.routineKinds.contains(subject.name.kind) {
                outcome.leaveOut(subject.name, "it belongs to a controller")
            }
        }
    }

    private func returnDependent(_ subject: Subject) {
        let name: ObjectName = subject.name
        guard !rewind.excludes(name) else { return outcome.leaveOut(name, "it is excluded") }
        guard may("create", name) else {
            guard !Self.routineKinds.contains(name.kind) else { return }
            if subject.now == nil { lose(subject.then, "you may not create the claim") }
            return outcome.leaveOut(name, "it went with its owner, and you may not create it")
        }
        guard let now: Object = subject.now else { return bringBack(subject) }
        guard name.kind == .persistentVolumeClaim else { return }
        if now.uid != subject.then?.uid {
            replaceClaim(subject)
        } else if now.isBeingDeleted {
            // Its owner may by now be a pod that is gone.
            var target: Object = now
            target.meta.ownerReferences = subject.then?.meta.ownerReferences ?? []
            rescue(target, over: now, at: subject.revision)
        }
    }

    /// For a claim of a member that a StatefulSet gets back.
    private func returnClaim(_ subject: Subject, of growth: Growth) {
        let wasOwned: Bool = subject.then?.controllerOwner?.name == growth.set.name
        if growth.deletesScaled || wasOwned { return returnDependent(subject) }
        guard subject.now?.uid != subject.then?.uid else { return }
        if subject.now == nil, !rewind.excludes(subject.name) {
            lose(subject.then, "it was deleted separately, so undo that first")
        }
        outcome.leaveOut(
            subject.name,
            "it was deleted separately, so its pod starts without its data; undo that first")
    }

    // MARK: - Claims

    /// Cancels the deletion of a claim that is still in use, or of a volume that is still bound.
    func rescue(_ target: Object, over now: Object, at revision: Int64) {
        if let reason: String = obstacle(to: now, at: revision) {
            return outcome.leaveOut(ObjectName(now), "\(reason); \(Rewind.retainAdvice)")
        }
        let identity: Bytes = Outcome.identity(of: FieldChange.between(now.json, target.json))
        returns.append(
            Return(object: target, revision: revision, way: .revive(now), identity: identity))
    }

    /// The pods that have the claim's volume, or may yet get it.
    func users(of claim: ObjectName) -> [Object] {
        list(.pod, in: claim.namespace).filter {
            !$0.hasFinished && $0.claimNames.contains(claim.name)
        }
    }

    /// A StatefulSet or the next deployment makes an empty claim in place of a deleted one.
    func replaceClaim(_ subject: Subject) {
        guard let then: Object = subject.then, let now: Object = subject.now else { return }
        let name: ObjectName = subject.name
        guard then.asClaim.status.phase == "Bound", then.namedVolume != now.namedVolume,
            now.controllerOwner?.kind != "Pod"
        else {
            if now.isBeingDeleted { rescue(now, over: now, at: subject.revision) }
            return
        }
        if subject.isState, continues(now, from: then) {
            if now.isBeingDeleted { return rescue(now, over: now, at: subject.revision) }
            return outcome.leaveOut(name, "it has moved since, and keeps its node and its data")
        }
        func keepNewer(_ reason: String) {
            outcome.leaveOut(name, reason)
            // A plain rewind keeps whatever is newer. Every other undo has asked for this data.
            guard subject.isState, !rewind.prunes else { return lose(then, reason) }
            outcome.consequences.append("\(name) will not get its earlier data back")
            if now.isBeingDeleted { rescue(now, over: now, at: subject.revision) }
        }
        guard !isExcluded(now) else { return outcome.leaveOut(name, "its volume is excluded") }
        if let reason: String = newInstallation(over: then) { return keepNewer(reason) }
        guard rewind.prunes else {
            noteSpared(now)
            return keepNewer(
                now.namedVolume == nil
                    ? "it was created again; --prune replaces it with the earlier one and its data"
                    : "it was created again, and the new one has been in use; to choose between"
                        + " their data, see \(Rewind.pageOnNewerClaims)")
        }
        guard may("list", ObjectName(.pod, namespace: name.namespace, name: "")) else {
            return keepNewer("replacing it needs the permission to list pods")
        }
        let users: [Object] = users(of: name)
        if let pod: Object = users.first(where: { $0.controllerOwner == nil }) {
            return keepNewer("\(ObjectName(pod)) uses the newer claim; delete that pod first")
        }
        let identity = Bytes("\(then.uid) \(then.revision) \(now.uid)".utf8)
        returns.append(
            Return(
                object: then, revision: subject.revision, way: .replace(now, users: users),
                identity: identity))
    }
}
