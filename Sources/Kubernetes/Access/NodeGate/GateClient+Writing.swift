import Basics
import Documents
import Kinds
import Objects
import Pipeline
import PodRules
import Store
import Views

extension GateClient {
    /// Whether the client can ever make this change. It is checked before anything is read.
    func mayAttempt(_ mutation: CommitRequest.Mutation, on kind: ResourceKind) -> Bool {
        if case .network = self, kind == .lease {
            switch mutation {
            case .put(let key, _, let lease): return Self.isAddressLease(key) && lease != 0
            case .delete(let key): return Self.isAddressLease(key)
            }
        }
        guard case .put(let key, _, let lease) = mutation else {
            guard case .agent = self else { return false }
            return kind == .pod || kind == .persistentVolume || kind == .resourceSlice
        }
        if kind == .event { return true }
        // An object on a lease would be deleted when the lease expires.
        guard lease == 0 else { return false }
        switch self {
        case .agent: return kind == .pod || kind == .persistentVolumeClaim || isOwnNodeOrLease(key)
        case .network:
            return kind == .ingress || kind == .ingressClass || Self.hasGatewayStatus(kind)
        }
    }

    /// The write that a put stands for; nil if it is not allowed.
    func put(_ new: Object, over old: Object?) -> ObjectWrite? {
        switch new.kind {
        case .event:
            guard isSource(of: new), isSource(of: old ?? new) else { return nil }
            guard let old else { return .create(new) }
            var event = CoreV1.Event(new)
            event.metadata.uid = old.uid
            return .replace(old, with: event.json)
        case .pod where old == nil:
            guard StaticPod.isMirror(new, of: host) else { return nil }
        case .pod, .ingress, .persistentVolumeClaim:
            guard let old, Self.withoutStatus(old) == Self.withoutStatus(new) else { return nil }
            if new.kind == .pod, CoreV1.Pod(old).spec.nodeName != host { return nil }
        case .ingressClass:
            guard old == nil, new.name == "martlet",
                NetworkingV1.IngressClass(new).spec.controller == "martlet.io/ingress"
            else { return nil }
        case .node, .lease, .csiNode: break
        default: return nil
        }
        return old.map { .replace($0, with: new.json) } ?? .create(new)
    }

    /// The write that a delete stands for; nil if it is not allowed. Finalizers still apply,
    /// except the one with which a volume waits for its agent.
    func delete(_ old: Object, now: WallTime) throws(APIError) -> ObjectWrite? {
        var freed: Object = old
        if old.kind == .pod {
            guard old.isBeingDeleted || StaticPod.mirrored(by: old) != nil,
                CoreV1.Pod(old).spec.nodeName == host
            else { return nil }
        } else if old.kind == .lease {
            return .delete(old, .remove)
        } else if old.kind == .resourceSlice {
            guard ResourceV1.ResourceSlice(old).spec.nodeName == host else { return nil }
        } else {
            let volume = CoreV1.PersistentVolume(old)
            guard old.annotation("pv.kubernetes.io/provisioned-by") == "martlet.io/local-path",
                old.annotation("volume.kubernetes.io/selected-node") == host,
                volume.status.phase == "Released",
                volume.spec.persistentVolumeReclaimPolicy == "Delete"
            else { return nil }
            freed.finalizers.removeAll { $0 == "kubernetes.io/pv-protection" }
        }
        var options = DeleteOptions()
        options.gracePeriodSeconds = 0
        let decision = try Strategy.prepareDelete(old.kind, old: freed, options: options, now: now)
        if case .unchanged = decision, freed.finalizers != old.finalizers {
            return .delete(old, .update(freed.json))
        }
        return .delete(old, decision)
    }

    func isSource(of object: Object) -> Bool {
        let event = CoreV1.Event(object)
        return host == (event.source.host.isEmpty ? event.reportingInstance : event.source.host)
    }

    private static func withoutStatus(_ object: Object) -> JSON {
        var json: JSON = object.json
        json["status"] = nil
        json.set(nil, at: "metadata", "managedFields")
        return json
    }
}
