import Basics
import Documents
import Kinds
import Objects
import Views

/// Keeps the garbage collector from taking, after an undo, what was there before the change.
extension Rewinder {
    /// Call it when all other writes are known.
    func keepSurvivors() {
        // While an answer is only guessed, the caller might search a namespace for nothing.
        guard unanswered.isEmpty else { return }
        var successors: [String: String] = [:]
        var removedAt: [String: Int64] = [:]
        var owners: [String: Set<String>] = [:]
        func search(for owner: Object) {
            let home = ObjectName(.namespace, namespace: "", name: owner.namespace)
            // Of the cluster's objects, only an operator's are worth a search of all namespaces.
            guard owner.kind.isNamespaced || owner.kind.custom != nil,
                !restoredContainers.contains(home)
            else { return }
            owners[owner.namespace, default: []].insert(owner.uid)
        }
        for subject in rewind.subjects {
            // What a pod owns ends with it.
            guard let then: Object = subject.then, then.uid != subject.now?.uid, then.kind != .pod
            else { continue }
            let written: Object? = outcome.write(to: subject.name)?.object
            guard let heir: Object = written ?? (subject.isState ? subject.now : nil),
                !heir.isBeingDeleted
            else { continue }
            successors[then.uid] = heir.uid
            search(for: then)
        }
        // What a claim owns outlasts a swap of its volume, and the undo of that swap.
        for subject in rewind.subjects where subject.name.kind == .persistentVolumeClaim {
            guard case .replace(let new, let old)? = outcome.write(to: subject.name) else {
                continue
            }
            var isSwap: Bool = rewind.newVolumes[subject.name] != nil
            if case .action(let end, _) = subject.role { isSwap = end?.uid == old.uid }
            guard isSwap else { continue }
            successors[old.uid] = new.uid
            search(for: old)
        }
        for subject in removals {
            guard let now: Object = subject.now else { continue }
            removedAt[now.uid] = subject.revision
            search(for: now)
        }
        for (namespace, uids) in owners.sorted(by: { $0.key < $1.key }) {
            for dependent in dependents(of: uids, in: namespace) {
                relink(dependent, successors: successors, removedAt: removedAt)
            }
        }
        for growth in growths where growth.changesMembers { keepClaims(of: growth) }
        returnOrphans()
    }

    private func returnOrphans() {
        for (orphan, owner, old) in rewind.orphans {
            guard case .create(let heir)? = outcome.write(to: owner) else { continue }
            let name = ObjectName(orphan)
            guard may("update", name), !old.isController || orphan.controllerOwner == nil else {
                outcome.addRemainder(name, "does not return to its owner \(owner)")
                continue
            }
            var link: OwnerReference = old
            link.uid = heir.uid
            changeOwners(of: orphan) { $0.filter { $0.uid != heir.uid } + [link] }
        }
    }

    /// An object that has not been collected yet follows its restored owner. One that is older
    /// than its removed owners returns to its earlier ones.
    private func relink(_ stored: Object, successors: [String: String], removedAt: [String: Int64])
    {
        changeOwners(of: stored) { (present: [OwnerReference]) in
            var owners: [OwnerReference] = present
            if owners.allSatisfy({ removedAt[$0.uid] != nil || isGone($0, of: stored) }),
                !owners.contains(where: { successors[$0.uid] != nil }),
                let revision: Int64 = owners.compactMap({ removedAt[$0.uid] }).min(),
                let then: Object = object(ObjectName(stored), at: revision), then.uid == stored.uid
            {
                owners = then.ownerReferences.filter {
                    successors[$0.uid] != nil || (removedAt[$0.uid] == nil && !isGone($0, of: then))
                }
            }
            for index in owners.indices {
                let heir: String? = successors[owners[index].uid]
                if let heir, !owners.contains(where: { $0.uid == heir }) {
                    owners[index].uid = heir
                }
            }
            return owners
        }
    }

    private func isGone(_ owner: OwnerReference, of dependent: Object) -> Bool {
        guard let name = ObjectName(owner, of: dependent) else { return false }
        let found: Object? = object(name)
        return found?.uid != owner.uid || found?.isBeingDeleted == true
    }

    /// A scale-down gives a member's claims to its pod, with which they would still go.
    private func keepClaims(of growth: Growth) {
        guard !growth.set.asStatefulSet.spec.volumeClaimTemplates.isEmpty else { return }
        for claim in list(.persistentVolumeClaim, in: growth.set.namespace)
        where growth.adds(ObjectName(claim)) && claim.controllerOwner?.kind == "Pod" {
            changeOwners(of: claim) { $0.filter { !$0.isController } }
        }
    }

    private func changeOwners(of stored: Object, _ change: ([OwnerReference]) -> [OwnerReference]) {
        let name = ObjectName(stored)
        var (target, old): (Object, Object) = (stored, stored)
        switch outcome.write(to: name) {
        case .update(let new, let over)?: (target, old) = (new, over)
        case nil: break
        default: return
        }
        guard !stored.isBeingDeleted, !rewind.excludes(name) else { return }
        let owners: [OwnerReference] = change(target.ownerReferences)
        guard owners != target.ownerReferences else { return }
        guard may("update", name), may("list", name) else {
            guard !Self.routineKinds.contains(name.kind) else { return }
            return outcome.notes.append(
                "\(shown(stored)) will be deleted with its owner, and you may not update it")
        }
        target.ownerReferences = owners
        outcome.add(.update(target, over: old), identity: Bytes(stored.uid.utf8))
    }
}
