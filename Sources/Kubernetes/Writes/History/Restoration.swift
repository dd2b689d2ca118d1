import Basics
import Documents
import Identity
import Kinds
import Objects
import Pipeline
import Store
import Views

/// Creates a deleted object again; a namespace with its contents.
///
/// Restored objects get new UIDs, so tokens that were bound to the old ones stay invalid.
struct Restoration {
    private static let commitBytesMax: Int = 16 << 20

    private let request: HistoryRequest
    private let past: Past
    private var writes: [(new: Object, old: Object?)] = []
    private var notes: [String] = []
    private var bytes: Int = 0
    /// From old to new.
    private var uids: [String: String] = [:]

    init(_ request: HistoryRequest, _ past: Past) {
        self.request = request
        self.past = past
    }

    mutating func collect(_ root: Object, at revision: Int64) async throws(APIError) {
        let creation: AccessRequest = ObjectName(root).access("create")
        guard try await request.authorizer.allows(request.user, creation) else {
            request.touched?.add("create", ObjectName(root)) { $0.isAllowed = false }
            throw creation.refusal(request.user)
        }
        var objects: [Object] = [root]
        if root.kind == .namespace {
            objects += try await contents(of: root.name, at: revision)
        } else if root.kind.isNamespaced {
            let home = ObjectName(.namespace, namespace: "", name: root.namespace)
            guard try await past.value(home.key, at: past.newest) != nil else {
                throw HistoryRequest.refusal("\(home) was deleted too; undo that first")
            }
        }
        for object in objects { uids[object.uid] = StagedCommit.newUID() }
        uids[""] = nil
        for original in objects {
            var object: Object = try await original.presented(as: original.kind)
            try await findOwners(of: &object)
            if object.kind == .persistentVolumeClaim {
                try await reattachVolume(&object, at: revision)
            }
            clearRuntimeState(&object)
            object.metadata = renamed(object.metadata)
            if object.json["spec"] != nil { object.spec = renamed(object.spec) }
            writes.append((object, nil))
        }
    }

    /// Nil after a lost race.
    func write(isDryRun: Bool) async throws(APIError) -> StagedCommit? {
        let fits: Bool = writes.count <= StagedCommit.objectsMax && bytes <= Self.commitBytesMax
        let isWhole: Bool = writes.count == 1 || (fits && past.store.commitsWhole)
        let manager: String = HistoryRequest.undoManager
        let whole = StagedCommit(request, manager: manager, isDryRun: isDryRun || !isWhole)
        whole.notes = notes
        for (new, old) in writes { try await add(new, over: old, to: whole) }
        if isWhole { return try await whole.commit() ? whole : nil }
        whole.notes.append("the objects are restored one by one, not in one commit")
        if isDryRun { return whole }
        for (new, _) in writes {
            for attempt in 1... {
                // Controllers add their own objects as soon as the namespace exists.
                let old: Object? = try await past.object(ObjectName(new), at: 0)
                var object: Object = new
                if let old { object.metadata["uid"] = .string(old.uid) }
                let part = StagedCommit(request, manager: manager, isDryRun: false)
                try await add(object, over: old, to: part)
                if try await part.commit() { break }
                if attempt == StagedCommit.attemptsMax { throw StagedCommit.contended }
            }
        }
        return whole
    }

    private func add(
        _ new: Object, over old: Object?, to commit: StagedCommit
    ) async throws(APIError) {
        do {
            return try await commit.add(new, over: old, uid: new.uid, isApply: old == nil)
        } catch {
            guard new.kind == .service, error.code == 422 else { throw error }
            commit.notes.append(
                "\(ObjectName(new)) gets a new address and node ports: \(error.message)")
        }
        var service: Object = new
        for key in ["clusterIP", "clusterIPs", "healthCheckNodePort"] { service.spec[key] = nil }
        service.spec.updateEach("ports") { $0["nodePort"] = nil }
        try await commit.add(service, over: old, uid: new.uid, isApply: old == nil)
    }

    // MARK: - What comes back

    private mutating func contents(
        of namespace: String, at revision: Int64
    ) async throws(APIError) -> [Object] {
        var objects: [Object] = []
        for kind in Kinds.all where kind.isNamespaced && kind != .event {
            let values = try await past.values(kind.prefix(namespace: namespace), at: revision)
            if values.isEmpty { continue }
            try await request.requireRead("list", ObjectName(kind, namespace: namespace, name: ""))
            for value in values {
                guard let object = try Past.decode(value, kind), !object.isBeingDeleted,
                    kind != .pod && kind != .endpointSlice || object.controllerOwner == nil
                else { continue }
                if Self.hasFinished(object) {
                    notes.append("\(ObjectName(object)) had finished and is not run again")
                } else {
                    objects.append(object)
                    bytes += value.value.count
                }
            }
        }
        notes += try await past.lostKinds(in: namespace, at: revision).map(Past.note)
        var selecting: Set<String> = []
        for service in objects where service.kind == .service && service.spec["selector"] != nil {
            selecting.insert(service.name)
        }
        objects.removeAll { $0.kind == .endpoints && selecting.contains($0.name) }
        notes.append("events, logs and the files inside containers cannot be restored")
        // Limits may be newer than the objects that they would now reject.
        func rank(_ kind: ResourceKind) -> Int {
            kind == .resourceQuota || kind == .limitRange ? .max : StagedCommit.rank(kind)
        }
        return objects.sorted { rank($0.kind) < rank($1.kind) }
    }

    private static func hasFinished(_ object: Object) -> Bool {
        let ends: [String] = ["Succeeded", "Complete", "Failed"]
        if object.kind == .pod { return ends.contains(CoreV1.Pod(object).status.phase) }
        guard object.kind == .job else { return false }
        return BatchV1.Job(object).status.conditions.contains {
            $0.status == "True" && ends.contains($0.type)
        }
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
                notes.append(
                    "\(ObjectName(object)) no longer belongs to the deleted \(owner.kind) "
                        + owner.name)
            }
        }
        object.ownerReferences = kept
    }

    private mutating func reattachVolume(
        _ claim: inout Object, at revision: Int64
    ) async throws(APIError) {
        let volumeName: String = CoreV1.PersistentVolumeClaim(claim).spec.volumeName
        let bindingKeys: [String] = [
            "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
            "volume.kubernetes.io/selected-node",
        ]
        let wasBound: Bool = CoreV1.PersistentVolumeClaim(claim).status.phase != "Pending"
        for key in bindingKeys { claim.setAnnotation(key, nil) }
        let name = ObjectName(.persistentVolume, namespace: "", name: volumeName)
        if wasBound, try await recoverLocalVolume(name, of: claim, at: revision) { return }
        guard wasBound, let volume = try await past.object(name, at: past.newest),
            !volume.isBeingDeleted, CoreV1.PersistentVolume(volume).spec.claimRef.uid == claim.uid,
            CoreV1.PersistentVolume(volume).spec.persistentVolumeReclaimPolicy == "Retain"
        else {
            if wasBound { claim.spec["volumeName"] = nil }
            notes.append(
                "\(ObjectName(claim)) comes back unbound: the data of a deleted volume cannot be "
                    + "restored")
            return
        }
        guard try await request.authorizer.allows(request.user, name.access("update")) else {
            notes.append("\(name) was retained; an administrator must clear its claimRef")
            return
        }
        var rebound: Object = volume
        rebound.spec = renamed(volume.spec)
        writes.append((rebound, volume))
        notes.append("\(ObjectName(claim)) is bound again to the retained \(name)")
    }

    /// Writes a local volume with the policy Delete again, for its node to take the directory out
    /// of the trash. False if the volume is of another kind or cannot be written.
    private mutating func recoverLocalVolume(
        _ name: ObjectName, of claim: Object, at revision: Int64
    ) async throws(APIError) -> Bool {
        let current: Object? = try await past.object(name, at: past.newest)
        let earlier: Object? = try await past.object(name, at: revision)
        guard var volume: Object = current ?? earlier, Self.goesToTrash(volume),
            case let holder = CoreV1.PersistentVolume(volume).spec.claimRef,
            holder.namespace == claim.namespace, holder.name == claim.name,
            holder.uid == claim.uid || holder.uid.isEmpty
        else { return false }
        let access = name.access(current == nil ? "create" : "update")
        guard current?.isBeingDeleted != true,
            try await request.authorizer.allows(request.user, access)
        else {
            notes.append("an administrator can get \(name) back from its node's trash with undo")
            return false
        }
        // Reserved by name, it is not released again before the claim exists.
        volume.spec.set(nil, at: "claimRef", "uid")
        if current == nil {
            volume.metadata["uid"] = .string(StagedCommit.newUID())
            volume.metadata["managedFields"] = nil
        }
        writes.append((volume, current))
        notes.append("\(ObjectName(claim)) is bound again to \(name); \(Self.trashNote)")
        return true
    }

    private static let trashNote: String = "its data returns if it is still in the node's trash"

    private static func goesToTrash(_ volume: Object) -> Bool {
        volume.annotation("pv.kubernetes.io/provisioned-by") == "martlet.io/local-path"
            && CoreV1.PersistentVolume(volume).spec.persistentVolumeReclaimPolicy == "Delete"
    }

    private mutating func clearRuntimeState(_ object: inout Object) {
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
            notes.append("\(name) starts again; its logs and local files cannot be restored")
        } else if object.kind == .job {
            notes.append("\(name) runs again from the start")
        } else if object.kind == .persistentVolume {
            object.spec.set(nil, at: "claimRef", "uid")
            let lost: String = "data that was deleted with the volume cannot be restored"
            notes.append("\(name): \(Self.goesToTrash(object) ? Self.trashNote : lost)")
        } else if object.kind == .serviceAccount {
            notes.append("service account tokens issued before the deletion stay invalid")
        } else if object.kind == .secret,
            object.json["type"] == "kubernetes.io/service-account-token"
        {
            object.json.set(nil, at: "data", "token")
        } else if object.kind.group == "apiextensions.k8s.io" {
            notes.append("the objects of \(name) must be restored separately")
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
