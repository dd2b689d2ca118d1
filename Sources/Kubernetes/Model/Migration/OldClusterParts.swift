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

    /// Only controllers that stay behind would remove these.
    private static let orphanedFinalizers: Set<String> = [
        "kubernetes.io/pv-controller", "service.kubernetes.io/load-balancer-cleanup",
        "svccontroller.k3s.cattle.io/daemonset",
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

    /// Takes the finalizers of the old control plane off an object of any kind. Returns whether it
    /// was waiting only for those to be deleted.
    static func release(_ json: inout JSON) -> Bool {
        let isOfK3s: Bool = ["helm.cattle.io/", "k3s.cattle.io/"].contains {
            json["apiVersion"]?.stringValue?.hasPrefix($0) == true
        }
        let all: [JSON] = json.path("metadata", "finalizers")?.elements ?? []
        let rest: [JSON] = all.filter {
            let name: String = $0.stringValue ?? ""
            return !orphanedFinalizers.contains(name)
                && !(isOfK3s && name.hasPrefix("wrangler.cattle.io/"))
        }
        guard rest.count < all.count else { return false }
        json.set(rest.isEmpty ? nil : .array(rest), at: "metadata", "finalizers")
        return rest.isEmpty && json.path("metadata", "deletionTimestamp") != nil
    }

    /// Each host gets a new Node, so the garbage collector would delete what an old one owns.
    static func removeNodeOwners(_ json: inout JSON) {
        let all: [JSON] = json.path("metadata", "ownerReferences")?.elements ?? []
        let rest: [JSON] = all.filter { $0["apiVersion"] != "v1" || $0["kind"] != "Node" }
        guard rest.count < all.count else { return }
        json.set(rest.isEmpty ? nil : .array(rest), at: "metadata", "ownerReferences")
    }

    /// Has a running pod wait for the next host of its node, where its `hostPath` data lies. If it
    /// kept its `nodeName`, it would be deleted as an orphan before that host joins.
    static func pin(_ object: inout Object, in old: OldCluster) {
        guard isOnOldNode(object) else { return }
        let node: String = CoreV1.Pod(object).spec.nodeName
        let onNode: JSON = ["key": "metadata.name", "operator": "In", "values": [.string(node)]]
        object.spec.set(
            ["nodeSelectorTerms": [["matchFields": [onNode]]]], at: "affinity", "nodeAffinity",
            "requiredDuringSchedulingIgnoredDuringExecution")
        // These did not keep it from running there, but they would stop the scheduler.
        object.spec["nodeSelector"] = nil
        for taint in old.knownNodes[node]?.spec.taints ?? [] where taint.effect == "NoSchedule" {
            let toleration: JSON = [
                "key": .string(taint.key), "operator": "Exists", "effect": "NoSchedule",
            ]
            let present: [JSON] = object.spec["tolerations"]?.elements ?? []
            if !present.contains(toleration) {
                object.spec["tolerations"] = .array(present + [toleration])
            }
        }
    }

    /// Takes the old cluster's nodes out of an object that is kept, and its tokens unless they
    /// stay valid.
    static func detach(_ object: inout Object, keepsTokens: Bool) {
        if isOnOldNode(object) {
            object.spec["nodeName"] = nil
            object.spec["ephemeralContainers"] = nil
            let quality: JSON? = object.json.path("status", "qosClass")
            object.json["status"] = ["phase": "Pending"]
            object.json.set(quality, at: "status", "qosClass")
        } else if object.kind == .secret, !keepsTokens,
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
