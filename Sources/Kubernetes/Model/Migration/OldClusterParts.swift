import Documents
import Kinds
package import Objects
import Views

/// What belongs to the machines and the control plane that a cluster leaves behind.
package enum OldClusterParts {
    private static let rebuilt: String = "the new cluster has its own"
    private static let replaced: [String: Set<String>] = [
        "Service": ["default/kubernetes", "kube-system/kube-dns"],
        "Endpoints": ["default/kubernetes", "kube-system/kube-dns"],
        "EndpointSlice": ["default/kubernetes"],
        "ServiceCIDR": ["/kubernetes"],
        "ConfigMap": ["kube-system/extension-apiserver-authentication"],
        "Deployment": ["kube-system/coredns"],
        "DaemonSet": ["kube-system/kube-proxy"],
        "Lease": ["kube-system/kube-scheduler", "kube-system/kube-controller-manager"],
    ]

    /// Why a whole kind is left out; nil if it is not.
    package static func reason(for kind: ResourceKind) -> String? {
        switch kind {
        case .event: "events expire"
        case .ipAddress: rebuilt
        case .node, .csiNode, .volumeAttachment, .resourceSlice: "they describe the old nodes"
        default: nil
        }
    }

    /// Why the object is left out; nil if it is not.
    package static func reason(for object: Object) -> String? {
        let isBuiltIn: Bool =
            replaced[object.kind.kind]?.contains("\(object.namespace)/\(object.name)") == true
            || object.label("kube-aggregator.kubernetes.io/automanaged") != nil
            || object.label("apiserver.kubernetes.io/identity") != nil
            || object.annotation("apf.kubernetes.io/autoupdate-spec") == "true"
            || object.kind == .lease && object.namespace == "kube-node-lease"
        if isBuiltIn { return rebuilt }
        guard isOnOldNode(object) else { return nil }
        if object.annotation("kubernetes.io/config.mirror") != nil {
            return "static pods of the old nodes"
        }
        if object.isBeingDeleted { return "they were terminating on the old nodes" }
        return object.controllerOwner == nil ? nil : "their controllers create them again"
    }

    /// Takes the old cluster's nodes and keys out of an object that is kept.
    static func detach(_ object: inout Object) {
        if isOnOldNode(object) {
            object.spec["nodeName"] = nil
            object.spec["ephemeralContainers"] = nil
            let quality: JSON? = object.json.path("status", "qosClass")
            object.json["status"] = ["phase": "Pending"]
            object.json.set(quality, at: "status", "qosClass")
        } else if object.kind == .secret,
            object.json["type"] == "kubernetes.io/service-account-token"
        {
            object.json["data"] = nil
        }
    }

    private static func isOnOldNode(_ object: Object) -> Bool {
        guard object.kind == .pod else { return false }
        let pod = CoreV1.Pod(object)
        return !pod.spec.nodeName.isEmpty && !["Succeeded", "Failed"].contains(pod.status.phase)
    }
}
