import Documents
import Identity
import Kinds
import Objects
import Pipeline
import PodRules
import Views

/// Limits a node to its own objects, whatever RBAC allows it. In particular, it must not attract
/// other workloads and their Secrets.
struct NodeRestriction: ValidatingAdmission {
    private static let selfAssignedLabels: Set<String> = [
        "kubernetes.io/hostname", "kubernetes.io/os", "kubernetes.io/arch",
        "beta.kubernetes.io/os", "beta.kubernetes.io/arch", "beta.kubernetes.io/instance-type",
        "topology.kubernetes.io/region", "topology.kubernetes.io/zone",
        "failure-domain.beta.kubernetes.io/region", "failure-domain.beta.kubernetes.io/zone",
    ]
    private static let resizeFields: [String] = [
        "capacity", "conditions", "allocatedResources", "allocatedResourceStatuses",
    ]

    func handles(_ request: AdmissionRequest) -> Bool {
        request.user.groups.contains(UserInfo.nodesGroup)
            && request.user.name.hasPrefix("system:node:")
    }

    func validate(_ request: AdmissionRequest, _ session: AdmissionSession) async throws(APIError) {
        guard let node: String = request.user.nodeName else {
            throw request.forbidden("the user \"\(request.user.name)\" names no node")
        }
        switch request.kind {
        case .node: try validateNode(request)
        case .pod where request.operation == .create:
            try await validateMirrorPod(request, of: node, session)
        case .pod: try validatePodChange(request, by: node)
        case .persistentVolumeClaim: try validateClaim(request)
        case .lease:
            guard request.namespace == "kube-node-lease", request.name == node else {
                throw request.forbidden("a node may only write its own Lease in kube-node-lease")
            }
        case .csiNode:
            guard request.name == node else {
                throw request.forbidden("a node may only write its own CSINode")
            }
        case .resourceSlice:
            // The node name of a slice is immutable.
            guard ResourceV1.ResourceSlice(request.object).spec.nodeName == node else {
                throw request.forbidden("a node may only write its own ResourceSlices")
            }
        default: break
        }
    }

    private func validateMirrorPod(
        _ request: AdmissionRequest, of node: String, _ session: AdmissionSession
    ) async throws(APIError) {
        let pod = Object(kind: .pod, json: request.object)
        guard StaticPod.isMirror(pod, of: node) else {
            throw request.forbidden(
                "a node may only create mirror pods that are bound to it, have it as their only "
                    + "owner and controller, and refer to no other object")
        }
        let owner: MetaV1.OwnerReference = request.metadata.ownerReferences[0]
        guard owner.blockOwnerDeletion != true else {
            throw request.forbidden("a node may not set blockOwnerDeletion")
        }
        guard let stored: Object = try await session.object(.node, name: node) else {
            throw .notFound(.node, node)
        }
        guard owner.apiVersion == "v1", stored.hasUID(owner.uid) else {
            throw request.forbidden("the owner must be the v1 Node with UID \(stored.uid)")
        }
    }

    /// An eviction arrives here as the delete that it causes.
    private func validatePodChange(_ request: AdmissionRequest, by node: String) throws(APIError) {
        guard let old: Object = request.old, CoreV1.Pod(old).spec.nodeName == node else {
            throw request.forbidden("a node may only change or delete pods that are bound to it")
        }
        if request.operation == .delete { return }
        guard request.subresource == .status else {
            throw request.forbidden("a node may only update the status of a pod")
        }
        if request.metadata.storedLabels != CoreV1.Pod(old).metadata.storedLabels {
            throw request.forbidden("a node may not change the labels of a pod")
        }
        let (before, after) = (CoreV1.Pod(old).status, CoreV1.Pod(request.object).status)
        if after.resourceClaimStatuses.map(\.json) != before.resourceClaimStatuses.map(\.json) {
            throw request.forbidden("a node may not change status.resourceClaimStatuses of a pod")
        }
        if after.extendedResourceClaimStatus.json != before.extendedResourceClaimStatus.json {
            throw request.forbidden(
                "a node may not change status.extendedResourceClaimStatus of a pod")
        }
    }

    private func validateClaim(_ request: AdmissionRequest) throws(APIError) {
        func fixedPart(_ claim: JSON) -> JSON {
            var json: JSON = claim
            for key in Self.resizeFields { json.set(nil, at: "status", key) }
            json.set(nil, at: "metadata", "managedFields")
            return json
        }
        guard request.subresource == .status, let old: Object = request.old,
            fixedPart(request.object) == fixedPart(old.json)
        else {
            throw request.forbidden(
                "a node may only change these fields in the status of a claim: "
                    + Self.resizeFields.joined(separator: ", "))
        }
    }

    private func validateNode(_ request: AdmissionRequest) throws(APIError) {
        guard request.user.nodeName == request.name, request.operation != .delete else {
            throw request.forbidden("a node may only create and update its own Node")
        }
        let new = CoreV1.Node(request.object)
        let old = CoreV1.Node(request.old?.json ?? .null)
        if new.metadata.storedLabels != old.metadata.storedLabels {
            let after: [String: String] = new.metadata.labels
            let before: [String: String] = old.metadata.labels
            for key in Set(after.keys).union(before.keys).sorted()
            where after[key] != before[key] && isReserved(key) {
                throw request.forbidden("a node may not change its label \(key)")
            }
        }
        // With an owner that is gone, a Node would be collected and could register afresh.
        if new.metadata.ownerReferences.map(\.json) != old.metadata.ownerReferences.map(\.json) {
            throw request.forbidden("a node may not change its owner references")
        }
        if let source: JSON = new.spec.configSource, source != old.spec.configSource {
            throw request.forbidden("a node may not set its configSource")
        }
        guard old.exists else { return }
        if new.spec.taints.map(\.json) != old.spec.taints.map(\.json) {
            throw request.forbidden("a node may not change its taints")
        }
        if old.spec.unschedulable, !new.spec.unschedulable {
            throw request.forbidden("a node may not uncordon itself")
        }
    }

    private func isReserved(_ label: String) -> Bool {
        guard let slash = label.firstIndex(of: "/"), !Self.selfAssignedLabels.contains(label) else {
            return false
        }
        let domain = ".\(label[..<slash])"
        if domain.hasSuffix(".node.kubernetes.io") || domain.hasSuffix(".kubelet.kubernetes.io") {
            return false
        }
        return domain.hasSuffix(".kubernetes.io") || domain.hasSuffix(".k8s.io")
    }
}
