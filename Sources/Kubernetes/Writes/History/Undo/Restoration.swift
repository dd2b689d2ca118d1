import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Views

/// Plans the writes that create deleted objects again, with their owners and volumes.
///
/// Restored objects get new UIDs, so tokens that were bound to the old ones stay invalid.
struct Restoration {
    struct Item {
        var object: Object
        /// At which the object was as given.
        var revision: Int64
        /// What has its name now: the object itself while its deletion waits, or a newer claim.
        var stored: Object?
        /// The pods that have to start again because they use that newer claim.
        var users: [Object] = []
        /// It comes back only together with an owner.
        var needsOwner: Bool = false
        /// False if it was only found while looking for dependents.
        var isAsked: Bool = true
    }

    static let retainAdvice: String =
        "to keep the data of a volume that is not local, set its reclaim policy to Retain now"

    private let request: HistoryRequest
    private let past: Past
    private let plan: UndoPlan
    /// From old to new.
    private var uids: [String: String] = [:]

    init(_ request: HistoryRequest, _ past: Past, _ plan: UndoPlan) {
        (self.request, self.past, self.plan) = (request, past, plan)
    }

    mutating func add(_ items: [Item]) async throws(APIError) {
        for item in items where !item.object.uid.isEmpty {
            let isKept: Bool = item.stored?.uid == item.object.uid
            uids[item.object.uid] = isKept ? item.object.uid : StagedCommit.newUID()
        }
        // A claim brings its volume along.
        let volumes: [Item] = items.filter { $0.object.kind == .persistentVolume }
        for item in items.filter({ $0.object.kind != .persistentVolume }) + volumes
        where !plan.has(ObjectName(item.object)) {
            try await add(item)
        }
    }

    private mutating func add(_ item: Item) async throws(APIError) {
        var object: Object = try await item.object.presented(as: item.object.kind)
        let identity = Bytes("\(object.uid) \(object.revision) \(item.stored?.uid ?? "")".utf8)
        try await findOwners(of: &object)
        if let stored: Object = item.stored, stored.uid == object.uid {
            object.metadata = renamed(object.metadata)
            return try await revive(object, over: stored)
        }
        if let stored: Object = item.stored, try await wouldLoseData(of: stored) {
            return plan.leaveOut(
                ObjectName(stored), "the newer claim's data would be lost; \(Self.retainAdvice)")
        }
        if object.kind == .persistentVolumeClaim,
            try await !reattachVolume(&object, at: item.revision)
        {
            guard item.stored == nil else {
                return plan.leaveOut(ObjectName(object), "its earlier volume cannot be restored")
            }
            plan.notes.append(
                "\(ObjectName(object)) comes back unbound: the data of a deleted volume cannot be "
                    + "restored")
        }
        clearRuntimeState(&object)
        object.metadata = renamed(object.metadata)
        if object.json["spec"] != nil { object.spec = renamed(object.spec) }
        guard let stored: Object = item.stored else {
            return plan.add(.create(object), identity: identity)
        }
        plan.add(.replace(object, over: stored), identity: identity)
        for pod in item.users {
            plan.add(.delete(pod), identity: Bytes(pod.uid.utf8))
            plan.notes.append("\(ObjectName(pod)) is replaced, to get the earlier volume")
        }
    }

    /// Cancels the deletion of a claim or volume, and of a claim's volume with it.
    private func revive(_ object: Object, over stored: Object) async throws(APIError) {
        let change = ObjectChange(subject: ObjectName(stored), before: stored, after: object)
        plan.add(.revive(object, over: stored), identity: change.json().bytes())
        plan.notes.append("\(change.subject) is no longer being deleted, and keeps its data")
        guard let volume: Object = try await volume(of: stored), volume.isBeingDeleted else {
            return
        }
        let name = ObjectName(volume)
        if try await mayWrite(name, over: volume) {
            plan.add(.revive(volume, over: volume), identity: [])
        } else {
            plan.leaveOut(name, "it is being deleted too, which an administrator can undo")
        }
    }

    private func volume(of claim: Object) async throws(APIError) -> Object? {
        guard claim.kind == .persistentVolumeClaim,
            let name: String = claim.spec["volumeName"]?.stringValue
        else { return nil }
        let volume: Object? = try await past.object(
            ObjectName(.persistentVolume, namespace: "", name: name), at: past.newest)
        return volume?.spec.path("claimRef", "uid")?.stringValue == claim.uid ? volume : nil
    }

    private func wouldLoseData(of claim: Object) async throws(APIError) -> Bool {
        guard let volume: Object = try await volume(of: claim) else { return false }
        return !Self.goesToTrash(volume) && volume.spec["persistentVolumeReclaimPolicy"] != "Retain"
    }

    private func mayWrite(_ name: ObjectName, over stored: Object?) async throws(APIError) -> Bool {
        let verbs: [String] =
            stored == nil
            ? ["create"] : stored?.isBeingDeleted == true ? ["create", "update"] : ["update"]
        for verb in verbs
        where try await !request.authorizer.allows(request.user, name.access(verb)) {
            return false
        }
        return true
    }

    /// An object whose owner is gone would be collected at once.
    private mutating func findOwners(of object: inout Object) async throws(APIError) {
        var kept: [OwnerReference] = []
        for owner in object.ownerReferences {
            if uids[owner.uid] == nil,
                let kind = Kinds.find(apiVersion: owner.apiVersion, kind: owner.kind)
            {
                let name = ObjectName(kind, namespace: object.namespace, name: owner.name)
                let found: Object? = try await past.object(name, at: past.newest)
                if let found, !found.isBeingDeleted { uids[owner.uid] = found.uid }
            }
            if uids[owner.uid] != nil {
                kept.append(owner)
            } else {
                plan.notes.append(
                    "\(ObjectName(object)) no longer belongs to the deleted \(owner.kind) "
                        + owner.name)
            }
        }
        object.ownerReferences = kept
    }

    /// False if the claim does not get a volume back.
    private func reattachVolume(
        _ claim: inout Object, at revision: Int64
    ) async throws(APIError) -> Bool {
        let volumeName: String = CoreV1.PersistentVolumeClaim(claim).spec.volumeName
        let bindingKeys: [String] = [
            "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
            "volume.kubernetes.io/selected-node",
        ]
        let wasBound: Bool = CoreV1.PersistentVolumeClaim(claim).status.phase != "Pending"
        for key in bindingKeys { claim.setAnnotation(key, nil) }
        guard wasBound else { return false }
        let name = ObjectName(.persistentVolume, namespace: "", name: volumeName)
        if try await recoverLocalVolume(name, of: claim, at: revision) { return true }
        guard let volume: Object = try await volume(of: claim), !volume.isBeingDeleted,
            CoreV1.PersistentVolume(volume).spec.persistentVolumeReclaimPolicy == "Retain"
        else {
            claim.spec["volumeName"] = nil
            return false
        }
        guard try await mayWrite(name, over: volume) else {
            plan.notes.append("\(name) was retained; an administrator must clear its claimRef")
            return true
        }
        var rebound: Object = volume
        rebound.spec = renamed(volume.spec)
        plan.add(.update(rebound, over: volume), identity: [])
        plan.notes.append("\(ObjectName(claim)) is bound again to the retained \(name)")
        return true
    }

    /// Writes a local volume with the policy Delete again, for its node to take the directory out
    /// of the trash. False if the volume is of another kind or cannot be written.
    private func recoverLocalVolume(
        _ name: ObjectName, of claim: Object, at revision: Int64
    ) async throws(APIError) -> Bool {
        let current: Object? = try await past.object(name, at: past.newest)
        let earlier: Object? = try await past.object(name, at: revision)
        guard var volume: Object = current ?? earlier, Self.goesToTrash(volume),
            case let holder = CoreV1.PersistentVolume(volume).spec.claimRef,
            holder.namespace == claim.namespace, holder.name == claim.name,
            holder.uid == claim.uid || holder.uid.isEmpty
        else { return false }
        guard try await mayWrite(name, over: current) else {
            plan.notes.append(
                "an administrator can get \(name) back from its node's trash with undo")
            return false
        }
        // Reserved by name, it is not released again before the claim exists.
        volume.spec.set(nil, at: "claimRef", "uid")
        if let current {
            plan.add(
                current.isBeingDeleted
                    ? .revive(volume, over: current) : .update(volume, over: current),
                identity: [])
        } else {
            volume.metadata["uid"] = .string(StagedCommit.newUID())
            volume.metadata["managedFields"] = nil
            plan.add(.create(volume), identity: [])
        }
        plan.notes.append("\(ObjectName(claim)) is bound again to \(name); \(Self.trashNote)")
        return true
    }

    private static let trashNote: String = "its data returns if it is still in the node's trash"

    private static func goesToTrash(_ volume: Object) -> Bool {
        volume.annotation("pv.kubernetes.io/provisioned-by") == "martlet.io/local-path"
            && CoreV1.PersistentVolume(volume).spec.persistentVolumeReclaimPolicy == "Delete"
    }

    private func clearRuntimeState(_ object: inout Object) {
        let name = ObjectName(object)
        let managers: [JSON] = (object.metadata["managedFields"]?.elements ?? []).filter {
            $0["subresource"] != "status"
        }
        object.metadata["managedFields"] = managers.isEmpty ? nil : .array(managers)
        object.finalizers.removeAll { $0 == "foregroundDeletion" || $0 == "orphan" }
        if object.kind == .pod {
            // Only a node that the pod's author chose has a field manager.
            if managers.allSatisfy({ $0.path("fieldsV1", "f:spec", "f:nodeName") == nil }) {
                object.spec["nodeName"] = nil
            }
            object.spec["ephemeralContainers"] = nil
            plan.notes.append("\(name) starts again; its logs and local files cannot be restored")
        } else if object.kind == .job {
            plan.notes.append("\(name) runs again from the start")
        } else if object.kind == .persistentVolume {
            object.spec.set(nil, at: "claimRef", "uid")
            let lost: String = "data that was deleted with the volume cannot be restored"
            plan.notes.append("\(name): \(Self.goesToTrash(object) ? Self.trashNote : lost)")
        } else if object.kind == .serviceAccount {
            plan.notes.append("service account tokens issued before the deletion stay invalid")
        } else if object.kind == .secret,
            object.json["type"] == "kubernetes.io/service-account-token"
        {
            object.json.set(nil, at: "data", "token")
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
