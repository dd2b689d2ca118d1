import Basics
import Documents
import Kinds
import Objects
import Views

/// Keeps an undo from destroying a volume's data by way of a controller.
extension Rewinder {
    /// An object with data that the garbage collector would delete, and the writes that cause it.
    private typealias Danger = (holder: Object, causes: [Object], isDirect: Bool)

    private static let generationsMax: Int = 32

    /// Leaves out the parts of an update that are impossible for a volume, or would delete one.
    func keepData(_ target: inout Object, _ now: Object, at revision: Int64) {
        let name = ObjectName(now)
        if now.kind == .persistentVolumeClaim, target.spec != now.spec,
            rejection(of: target, over: now) != nil
        {
            let isSize = target.asClaim.spec.resources.json != now.asClaim.spec.resources.json
            target.spec = now.spec
            outcome.addRemainder(
                name, isSize ? "keeps its size: a volume cannot shrink" : "keeps its spec")
        }
        if now.kind == .persistentVolume, !rewind.prunes, Self.policy(target) == "Delete",
            target.spec != now.spec, !staysBound(target)
        {
            target.asVolume.spec.persistentVolumeReclaimPolicy = Self.policy(now)
            target.asVolume.spec.claimRef = now.asVolume.spec.claimRef
            noteSpared(now)
            outcome.addRemainder(
                name,
                "keeps its reclaim policy and claim, or it would be deleted; --prune allows it"
            )
        }
        guard now.kind == .statefulSet, !RewindMutant.isOn(.scaleDownDeletesClaims) else { return }
        keepReplicas(&target, now, at: revision)
        if !Growth(now, from: nil).deletesScaled { keepClaimsOfSurplusPods(&target, at: revision) }
    }

    private func keepReplicas(_ target: inout Object, _ now: Object, at revision: Int64) {
        let name = ObjectName(now)
        let growth = Growth(target, from: now)
        guard growth.deletesScaled, growth.changesMembers else { return }
        let claims: [Object] = list(.persistentVolumeClaim, in: now.namespace).filter {
            growth.removes(ObjectName($0))
        }
        guard let (first, end) = firstToKeep(of: claims, at: revision) else {
            for claim in claims {
                outcome.notes.append("\(shown(claim)) is deleted when \(name) is scaled down")
            }
            return
        }
        target.asStatefulSet.spec.replicas = now.asStatefulSet.spec.replicas
        target.asStatefulSet.spec.ordinals = now.asStatefulSet.spec.ordinals
        outcome.addRemainder(
            name, "keeps its replicas: scaling down would delete \(shown(first))\(end)")
    }

    /// A StatefulSet that gets the policy back applies it to the pods that it still has to remove.
    func keepClaimsOfSurplusPods(_ set: inout Object, at revision: Int64) {
        let growth = Growth(set, from: nil)
        guard growth.deletesScaled else { return }
        let claims: [Object] = list(.persistentVolumeClaim, in: set.namespace).filter { claim in
            !claim.isBeingDeleted
                && growth.surplusPod(of: ObjectName(claim)).flatMap { object($0) } != nil
        }
        guard let (lost, end) = firstToKeep(of: claims, at: revision) else { return }
        set.asStatefulSet.spec.persistentVolumeClaimRetentionPolicy.whenScaled = "Retain"
        outcome.addRemainder(
            ObjectName(set), "has whenScaled: Retain, or \(shown(lost)) would be deleted\(end)")
    }

    /// A claim that must not be deleted, and the end of a sentence that says why. Pruning is for
    /// what is newer than the revision.
    private func firstToKeep(of claims: [Object], at revision: Int64) -> (Object, String)? {
        if let older = claims.first(where: {
            continues($0, from: object(ObjectName($0), at: revision))
        }) {
            return (older, ", which it had then too")
        }
        for claim in claims { noteSpared(claim) }
        return claims.first { !mayLose($0) }.map { ($0, remedy($0)) }
    }

    /// False if the volume would count as released after the update.
    private func staysBound(_ target: Object) -> Bool {
        guard let holder = target.namedClaim, let uid = holder.uid else { return true }
        let claim = object(holder.name)
        return claim?.uid == uid && claim?.isBeingDeleted == false
    }

    /// Follows the owners of claims to the objects that are removed or replaced. Such a claim is
    /// set free or, where its controller could take it back first, the write is left out.
    func protectData() {
        let removedAt: [String: Int64] = Dictionary(
            removals.compactMap { subject in subject.now.map { ($0.uid, subject.revision) } }
        ) { $1 }
        func goes(_ danger: Danger) -> Bool {
            guard mayLose(danger.holder) else { return false }
            // Pruning is for what is newer.
            return danger.causes.allSatisfy { cause in
                guard let revision: Int64 = removedAt[cause.uid] else { return false }
                return !continues(
                    danger.holder, from: object(ObjectName(danger.holder), at: revision))
            }
        }
        var spared: Set<String> = []
        for danger in dangers() where !goes(danger) {
            noteSpared(danger.holder)
            if danger.isDirect, rewind.isOneCommit, may("update", ObjectName(danger.holder)) {
                continue
            }
            for cause in danger.causes where spared.insert(cause.uid).inserted {
                let isPrunable: Bool =
                    !rewind.prunes && !isExcluded(danger.holder) && removedAt[cause.uid] != nil
                outcome.leaveOut(
                    ObjectName(cause),
                    "\(shown(danger.holder)) would be deleted with it"
                        + (isPrunable ? "; --prune removes both" : ""))
                outcome.notes.removeAll { $0.hasPrefix("\(ObjectName(cause)) is replaced") }
            }
        }
        removals.removeAll { ($0.now?.uid).map(spared.contains) == true }
        returns.removeAll { ($0.replaced?.uid).map(spared.contains) == true }
        for danger in dangers() {
            let (name, cause) = (ObjectName(danger.holder), ObjectName(danger.causes[0]))
            if goes(danger) {
                outcome.notes.append("\(shown(danger.holder)) is deleted with \(cause)")
                continue
            }
            var (freed, stored): (Object, Object) = (danger.holder, danger.holder)
            if case .update(let new, let old)? = outcome.write(to: name) {
                (freed, stored) = (new, old)
            }
            freed.meta.ownerReferences = []
            outcome.add(.update(freed, over: stored), identity: Bytes(stored.uid.utf8))
            let stays: String = stored.holdsData ? "keeps its data" : "stays"
            outcome.notes.append("\(name) \(stays), and no longer belongs to \(cause)")
        }
    }

    private func dangers() -> [Danger] {
        let doomed: [Object] = removals.compactMap(\.now) + returns.compactMap(\.replaced)
        let byUID: [String: Object] = Dictionary(doomed.map { ($0.uid, $0) }) { $1 }
        let namespaces: Set<String> = Set(doomed.map(\.namespace))
        // Only an object of the cluster can own one of the cluster, or of any namespace.
        var holders: [Object] =
            namespaces.contains("")
            ? [ResourceKind.persistentVolumeClaim, .persistentVolume, .namespace]
                .flatMap { list($0, in: "") }
            : namespaces.sorted().flatMap { list(.persistentVolumeClaim, in: $0) }
        let listed: Set<String> = Set(holders.map(\.uid))
        holders += (namespaces.contains("") ? [""] : namespaces.sorted())
            .flatMap(excludedObjects).filter { !listed.contains($0.uid) }
        var known: [String: [Object]?] = [:]
        // Nil if an owner stays.
        func causes(_ dependent: Object, depth: Int) -> [Object]? {
            if let found: [Object]? = known[dependent.uid] { return found }
            guard !dependent.ownerReferences.isEmpty, depth < Self.generationsMax else {
                return nil
            }
            // Objects that own each other keep each other.
            known.updateValue(nil, forKey: dependent.uid)
            var result: [Object] = []
            for owner in dependent.ownerReferences {
                var found: [Object]? = byUID[owner.uid].map { [$0] }
                if found == nil, let name = ObjectName(owner, of: dependent) {
                    let living: Object? = object(name).flatMap { $0.uid == owner.uid ? $0 : nil }
                    if let living { found = causes(living, depth: depth + 1) } else { found = [] }
                }
                guard let found else { return nil }
                result += found.filter { new in !result.contains { $0.uid == new.uid } }
            }
            known.updateValue(result, forKey: dependent.uid)
            return result
        }
        return holders.compactMap { (holder: Object) -> Danger? in
            // The data of a pod's ephemeral volume ends with the pod.
            guard byUID[holder.uid] == nil, !holder.isBeingDeleted,
                holder.controllerOwner?.kind != "Pod" || isExcluded(holder),
                let found: [Object] = causes(holder, depth: 0), !found.isEmpty
            else { return nil }
            return (holder, found, holder.ownerReferences.allSatisfy { byUID[$0.uid] != nil })
        }
    }

    /// A removed claim stays, and its volume too, for as long as a pod uses it.
    func nameClaimsInUse() {
        for claim in removals.map(\.name) where claim.kind == .persistentVolumeClaim {
            let staying = users(of: claim).first { pod in
                !pod.isBeingDeleted && !removals.contains { $0.name == ObjectName(pod) }
            }
            guard let staying else { continue }
            outcome.notes.append("\(claim) stays Terminating until \(shown(staying)) has ended")
        }
    }

    /// The object's name, for a user who may know it.
    func shown(_ holder: Object) -> String {
        let name = ObjectName(holder)
        return may("list", name) ? name.description : "a \(holder.kind.kind)"
    }
}

extension Rewinder.Return {
    var replaced: Object? { if case .replace(let stored, _) = way { stored } else { nil } }
}
