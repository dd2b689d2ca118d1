import Documents
import Identity
import Kinds
import ObjectCache
import Objects
import PodRules
import Store
import Views

/// What a kubelet may do over the REST API: read what its pods need, and write its own objects.
/// The admission plugin NodeRestriction limits the writes further.
struct NodeAuthorizer {
    private static let read: Set<String> = ["get", "list", "watch"]
    private static let edit: Set<String> = ["update", "patch"]
    private static let ownObject: Set<String> = ["get", "update", "patch", "delete"]

    /// Verbs that need no relation to the node, by `RESOURCE[/SUBRESOURCE][.GROUP]`.
    private static let unconditional: [String: Set<String>] = [
        "nodes": edit.union(["create"]), "nodes/status": edit,
        "pods": ["create", "delete"], "pods/status": edit, "pods/eviction": ["create"],
        "events": edit.union(["create"]), "events.events.k8s.io": edit.union(["create"]),
        "services": read, "endpoints": ["get"],
        // `TokenService` limits a node to the accounts of its own pods.
        "serviceaccounts/token": ["create"],
        "tokenreviews.authentication.k8s.io": ["create"],
        "subjectaccessreviews.authorization.k8s.io": ["create"],
        "localsubjectaccessreviews.authorization.k8s.io": ["create"],
        "csidrivers.storage.k8s.io": read, "csinodes.storage.k8s.io": ["create"],
        "runtimeclasses.node.k8s.io": read, "resourceslices.resource.k8s.io": ["create"],
    ]

    let node: String
    let cache: ObjectCache

    /// Before a refusal that depends on stored objects, the cache catches up with the store.
    func allows(_ request: AccessRequest) async throws(StoreError) -> Bool {
        guard request.path == nil else { return false }
        let target: String =
            request.fullResource + (request.group.isEmpty ? "" : ".") + request.group
        let verb: String = request.verb
        if Self.unconditional[target]?.contains(verb) == true { return true }
        let isOwn: Bool = request.name == node
        let isSelected: Bool = request.selectedNode == node && verb != "get"
        switch target {
        case "nodes": return isOwn && Self.read.contains(verb)
        case "csinodes.storage.k8s.io": return isOwn && Self.ownObject.contains(verb)
        case "leases.coordination.k8s.io":
            return request.namespace == "kube-node-lease"
                && (verb == "create" || (isOwn && Self.ownObject.contains(verb)))
        case "pods" where isSelected: return Self.read.contains(verb)
        case "resourceslices.resource.k8s.io" where isSelected:
            return ["list", "watch", "deletecollection"].contains(verb)
        default: break
        }
        guard !request.name.isEmpty, Self.relatedVerbs(target).contains(verb) else { return false }
        if try await isRelated(request, .cached) { return true }
        return try await isRelated(request, .current)
    }

    /// The verbs that a node has on one object that is related to it.
    private static func relatedVerbs(_ target: String) -> Set<String> {
        switch target {
        case "pods", "secrets", "configmaps": read
        case "persistentvolumeclaims/status": edit.union(["get"])
        case "resourceslices.resource.k8s.io": ownObject
        case "persistentvolumeclaims", "persistentvolumes", "serviceaccounts",
            "resourceclaims.resource.k8s.io", "volumeattachments.storage.k8s.io":
            ["get"]
        default: []
        }
    }

    private func isRelated(_ request: AccessRequest, _ freshness: ObjectCache.Freshness)
        async throws(StoreError) -> Bool
    {
        let (namespace, name) = (request.namespace, request.name)
        let bound: [ResourceKind] = [.pod, .volumeAttachment, .resourceSlice]
        if let kind = bound.first(where: { $0.plural == request.resource }) {
            let found = try await cache.object(kind, namespace: namespace, name: name, freshness)
            return found?.object?.boundNode == node
        }
        if request.resource == "persistentvolumes" {
            return try await volumes(freshness).contains { $0.name == name }
        }
        guard !namespace.isEmpty else { return false }
        for pod in try await pods(in: namespace, freshness)
        where PodReferences.names(of: request.resource, in: pod).contains(name) {
            return true
        }
        guard request.resource == "secrets" else { return false }
        return try await volumes(freshness).contains { volume in
            let csi = CoreV1.PersistentVolume(volume).spec.csi
            return [csi.nodeStageSecretRef, csi.nodePublishSecretRef, csi.nodeExpandSecretRef]
                .contains { $0.name == name && $0.namespace == namespace }
        }
    }

    private func pods(in namespace: String?, _ freshness: ObjectCache.Freshness)
        async throws(StoreError) -> [Object]
    {
        try await cache.list(ObjectSelector(.pod, namespace: namespace, node: node), freshness)
            .objects.compactMap(\.object)
    }

    /// The PersistentVolumes that are bound to claims of the node's pods.
    private func volumes(_ freshness: ObjectCache.Freshness) async throws(StoreError) -> [Object] {
        if freshness != .cached {
            try await cache.synchronize([.persistentVolumeClaim, .persistentVolume], freshness)
        }
        var found: [Object] = []
        for pod in try await pods(in: nil, freshness) {
            for name in PodReferences.names(of: "persistentvolumeclaims", in: pod) {
                let claim: Object? = try await cache.object(
                    .persistentVolumeClaim, namespace: pod.namespace, name: name, .cached)?.object
                guard let claim,
                    let target = CoreV1.PersistentVolumeClaim(claim).spec.volumeName.ifPresent,
                    let volume = try await cache.object(
                        .persistentVolume, namespace: "", name: target, .cached)?.object,
                    claim.hasUID(CoreV1.PersistentVolume(volume).spec.claimRef.uid)
                else { continue }
                found.append(volume)
            }
        }
        return found
    }
}
