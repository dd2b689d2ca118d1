import Documents
import Kinds
import Migration
import Objects
import Rewinding
import Views

/// Turns stored objects into what `kubectl create` and `kubectl apply` take.
enum Manifest {
    /// With the UID of an owner that is gone, the object would be collected at once.
    private static let assigned: [String] = [
        "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
        "deletionGracePeriodSeconds", "managedFields", "selfLink", "ownerReferences",
    ]
    private static let assignedAnnotations: [String] = [
        FieldChange.lastAppliedKey, "deployment.kubernetes.io/revision",
        "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
        "kubernetes.io/service-account.uid", "volume.kubernetes.io/selected-node",
    ]

    /// The object without its status, and without what a cluster assigns to it.
    static func of(_ stored: JSON) -> JSON {
        let version: String = stored["apiVersion"]?.stringValue ?? ""
        var json: JSON =
            version == BetaDefinition.apiVersion ? BetaDefinition.converted(stored) : stored
        json["status"] = nil
        for field in assigned { json.set(nil, at: "metadata", field) }
        for name in assignedAnnotations { json.set(nil, at: "metadata", "annotations", name) }
        if json.path("metadata", "annotations") == [:] {
            json.set(nil, at: "metadata", "annotations")
        }
        switch Kinds.find(apiVersion: version, kind: json["kind"]?.stringValue ?? "") {
        case ResourceKind.service? where CoreV1.Service(json).spec.clusterIP != "None":
            for field in ["clusterIP", "clusterIPs"] { json.set(nil, at: "spec", field) }
        case ResourceKind.job? where BatchV1.Job(json).spec.manualSelector != true:
            json.set(nil, at: "spec", "selector")
            for label in ["controller-uid", "batch.kubernetes.io/controller-uid"] {
                json.set(nil, at: "metadata", "labels", label)
                json.set(nil, at: "spec", "template", "metadata", "labels", label)
            }
        case ResourceKind.persistentVolume?:
            for field in ["uid", "resourceVersion"] { json.set(nil, at: "spec", "claimRef", field) }
        case ResourceKind.pod?:
            for field in ["nodeName", "ephemeralContainers"] { json.set(nil, at: "spec", field) }
        case ResourceKind.secret?
        where CoreV1.Secret(json).type == "kubernetes.io/service-account-token":
            json["data"] = nil
        default: break
        }
        return json
    }

    /// Whether a cluster makes the object by itself, so that a copy would be in the way.
    static func isGenerated(_ json: JSON, kind: ResourceKind) -> Bool {
        let object = Object(kind: kind, json: json)
        let dependents: [ResourceKind] = [
            .pod, .replicaSet, .controllerRevision, .endpointSlice, .job,
        ]
        return OldClusterParts.reason(for: kind) != nil
            || OldClusterParts.reason(for: object) != nil
            || dependents.contains(kind) && object.controllerOwner != nil
            || kind == .endpointSlice && object.namespace == "kube-system"
                && object.name == "kube-dns"
            || kind == .configMap && object.name == "kube-root-ca.crt"
            || kind == .endpoints && object.label("endpoints.kubernetes.io/managed-by") != nil
            || kind == .serviceAccount && object.name == "default"
                && of(json).objectValue?.count == 3 && of(json)["metadata"]?.objectValue?.count == 2
    }
}
