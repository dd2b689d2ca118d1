import Basics
import Documents
import Kinds
import Objects
import Views

/// The writes that create objects again, with their owners and volumes.
///
/// Restored objects get new UIDs, so tokens that were bound to the old ones stay invalid.
extension Rewinder {
    static let trashNote: String = "its data returns if it is still in the node's trash"
    static let bindingKeys: [String] = [
        "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
        "volume.kubernetes.io/selected-node",
    ]

    func writeReturns() {
        for item in returns where !item.object.uid.isEmpty {
            uids[item.object.uid] = item.object.uid
            if case .revive = item.way { continue }
            let uid: String = Names.uid(using: &random)
            uids[item.object.uid] = uid
            // A replaced dependent still names the owner that is replaced too.
            if let stored: Object = item.replaced, !stored.isStorage { uids[stored.uid] = uid }
        }
        // A claim brings its volume along.
        for item in returns where item.object.kind != .persistentVolume { write(item) }
        for item in returns
        where item.object.kind == .persistentVolume
            && outcome.write(to: ObjectName(item.object)) == nil
        {
            // Reserved by name, it would go to the next claim, even if its directory is lost.
            if let claim: ObjectName = item.object.namedClaim?.name, rewind.excludes(claim),
                case .create = item.way
            {
                outcome.leaveOut(ObjectName(item.object), "its claim is excluded")
            } else {
                write(item)
            }
        }
    }

    private func write(_ item: Return) {
        var object: Object = item.object
        let name = ObjectName(object)
        findOwners(of: &object)
        if case .revive(let stored) = item.way {
            object.metadata = renamed(object.metadata)
            outcome.add(.revive(object, over: stored), identity: item.identity)
            outcome.notes.append("\(name) is no longer being deleted, and keeps its data")
            return reviveVolume(of: stored)
        }
        if let stored: Object = item.replaced, let volume: Object = volume(of: stored),
            !Self.goesToTrash(volume), Self.policy(volume) != "Retain"
        {
            return outcome.leaveOut(
                name, "the newer claim's data would be lost; \(Rewind.retainAdvice)")
        }
        if let new: NewVolume = rewind.newVolumes[name] {
            attach(new, to: &object, item)
        } else if object.kind == .persistentVolumeClaim,
            let reason: String = reattachVolume(&object, at: item.revision)
        {
            lose(item.object, reason)
            guard item.replaced == nil else {
                return outcome.leaveOut(name, "its earlier volume cannot be restored")
            }
            outcome.notes.append("\(name) comes back unbound: \(reason)")
        }
        clearRuntimeState(&object, at: item.revision, keepsStatus: item.keepsStatus)
        if object.kind == .endpoints, item.replaced == nil { entailLock(&object) }
        if item.keepsStatus {
            object.status = renamed(object.status)
            outcome.withStatus.insert(name)
        }
        if !RewindMutant.isOn(.ownersKeepOldUID) { object.metadata = renamed(object.metadata) }
        object.meta.uid = uids[item.object.uid] ?? Names.uid(using: &random)
        if AnyKind(object.json).spec != nil { object.spec = renamed(object.spec) }
        guard case .replace(let stored, let users) = item.way else {
            return outcome.add(.create(object), identity: item.identity)
        }
        outcome.add(.replace(object, over: stored), identity: item.identity)
        for pod in users {
            outcome.add(.delete(pod), identity: Bytes(pod.uid.utf8))
            outcome.notes.append("\(ObjectName(pod)) is replaced, to get the earlier volume")
        }
    }

    private func reviveVolume(of claim: Object) {
        guard let volume: Object = volume(of: claim), volume.isBeingDeleted else { return }
        let name = ObjectName(volume)
        if mayWrite(name, over: volume) {
            outcome.add(.revive(volume, over: volume), identity: [])
        } else {
            outcome.leaveOut(name, "it is being deleted too, which an administrator can undo")
        }
    }

    func volume(of claim: Object) -> Object? {
        guard let name = claim.namedVolume, let volume = object(name) else { return nil }
        return volume.namedClaim?.uid == claim.uid ? volume : nil
    }

    func mayWrite(_ name: ObjectName, over stored: Object?) -> Bool {
        guard let stored else { return may("create", name) }
        return may("update", name) && (!stored.isBeingDeleted || may("create", name))
    }

    /// An object whose owner is gone would be collected at once.
    private func findOwners(of dependent: inout Object) {
        var kept: [OwnerReference] = []
        for owner in dependent.ownerReferences {
            if uids[owner.uid] == nil, let name = ObjectName(owner, of: dependent),
                let found: Object = object(name), !found.isBeingDeleted
            {
                switch outcome.write(to: name) {
                case .delete?: break
                default: uids[owner.uid] = found.uid
                }
            }
            if uids[owner.uid] != nil {
                kept.append(owner)
            } else {
                outcome.notes.append(
                    "\(ObjectName(dependent)) no longer belongs to the deleted \(owner.kind) "
                        + owner.name)
            }
        }
        dependent.ownerReferences = kept
    }

    static func policy(_ volume: Object) -> String {
        volume.asVolume.spec.persistentVolumeReclaimPolicy
    }

    static func goesToTrash(_ volume: Object) -> Bool {
        volume.annotation("pv.kubernetes.io/provisioned-by") == "martlet.io/local-path"
            && policy(volume) == "Delete"
    }

    private func clearRuntimeState(_ object: inout Object, at revision: Int64, keepsStatus: Bool) {
        let name = ObjectName(object)
        object.meta.managedFields.removeAll { $0.subresource == "status" && !keepsStatus }
        object.finalizers.removeAll { $0 == "foregroundDeletion" || $0 == "orphan" }
        if object.kind == .pod {
            if !object.namesItsNode { object.asPod.spec.nodeName = "" }
            object.asPod.spec.ephemeralContainers = []
            guard !rewind.isCopy else { return }
            outcome.notes.append(
                "\(name) starts again; its logs and local files cannot be restored")
        } else if object.kind == .job {
            let fate: String = keepsStatus ? "returns as finished" : "runs again from the start"
            outcome.notes.append("\(name) \(fate)")
        } else if object.kind == .persistentVolume {
            // Reserved by name alone, it would go to a later claim of that name.
            if object.namedClaim != nil, !wasReleased(object, policy: "Retain", at: revision) {
                object.asVolume.spec.claimRef.uid = ""
            }
            let lost: String = "data that was deleted with the volume cannot be restored"
            outcome.notes.append("\(name): \(Self.goesToTrash(object) ? Self.trashNote : lost)")
        } else if object.kind == .serviceAccount, !rewind.isCopy {
            outcome.notes.append("service account tokens issued before the deletion stay invalid")
        } else if object.kind == .clusterRole, object.name.hasPrefix("martlet:access:") {
            outcome.notes.append(
                "a revoked kubeconfig stays invalid; `martlet access grant` makes a new one")
        } else if object.isAccountToken {
            var secret = CoreV1.Secret(object)
            secret.data["token"] = nil
            object.json = secret.json
        }
    }

    /// Replaces old UIDs wherever they occur: in owner references, labels and selectors.
    private func renamed(_ json: JSON) -> JSON {
        switch json {
        case .string(let text) where text.utf8.count == 36: return .string(uids[text] ?? text)
        case .array(let items): return .array(items.map(renamed))
        case .object(let object):
            let members: [JSONObject.Member] = object.map {
                JSONObject.Member(key: $0.key, value: renamed($0.value))
            }
            return .object(JSONObject(uniqueMembers: members))
        default: return json
        }
    }
}
