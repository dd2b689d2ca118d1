/// The roles of the ServiceAccounts that kube-controller-manager uses, in the form of
/// `bootstrapTable`. Its caches are filled under its own user, so these cover direct calls only.
let controllerTable: String = controllerRules.map { name, rules -> String in
    let common: [String] = ["create,edit core,events. events", "bind ServiceAccount \(name)"]
    return (["system:controller:\(name)"] + rules + common).joined(separator: "\n  ")
}.joined(separator: "\n")

private func reconciles(_ group: String, _ resource: String) -> String {
    "edit,read \(group) \(resource) \(resource)/finalizers \(resource)/status"
}

private func owns(_ group: String, _ resource: String) -> String {
    "create,delete,edit,read \(group) \(resource)"
}

private let controllerRules: KeyValuePairs<String, [String]> = [
    "deployment-controller": [reconciles("apps", "deployments"), owns("apps", "replicasets")],
    "replicaset-controller": [reconciles("apps", "replicasets"), owns("core", "pods")],
    "replication-controller": [reconciles("core", "replicationcontrollers"), owns("core", "pods")],
    "daemon-set-controller": [
        reconciles("apps", "daemonsets"), owns("core", "pods"), owns("apps", "controllerrevisions"),
    ],
    "statefulset-controller": [
        reconciles("apps", "statefulsets"), owns("core", "persistentvolumeclaims pods"),
        owns("apps", "controllerrevisions"),
    ],
    "job-controller": [reconciles("batch", "jobs"), owns("core", "pods")],
    "cronjob-controller": [reconciles("batch", "cronjobs"), owns("batch", "jobs")],
    "ttl-after-finished-controller": ["delete,read batch jobs"],
    "disruption-controller": [
        reconciles("policy", "poddisruptionbudgets"), "edit core pods/status", "get * */scale",
    ],
    "horizontal-pod-autoscaler": [
        reconciles("autoscaling", "horizontalpodautoscalers"), "get,update * */scale",
        "read metrics.,custom.metrics.,external.metrics. *",
    ],

    "generic-garbage-collector": ["delete,edit,read * *"],
    "namespace-controller": [
        "delete,deletecollection,read * *", "update core namespaces/finalize namespaces/status",
    ],
    "resourcequota-controller": ["list,watch * *", "update core resourcequotas/status"],
    "validatingadmissionpolicy-status-controller": [
        "edit admissionregistration. validatingadmissionpolicies/status"
    ],

    "node-controller": [
        reconciles("core", "nodes"), "delete,read core nodes pods", "edit core pods/status",
    ],
    "pod-garbage-collector": ["delete,read core pods", "edit core pods/status", "read core nodes"],
    "ttl-controller": ["edit,read core nodes"],
    "device-taint-eviction-controller": ["delete,read core pods", "edit core pods/status"],
    "resource-claim-controller": [
        owns("resource.", "resourceclaims"), "read core pods", "edit core pods/status",
        "edit resource. resourceclaims/binding resourceclaims/status",
    ],

    "endpoint-controller": [owns("core", "endpoints")],
    "endpointslice-controller": [owns("discovery.", "endpointslices")],
    "endpointslicemirroring-controller": [owns("discovery.", "endpointslices")],
    "service-cidrs-controller": [reconciles("networking.", "servicecidrs")],

    "service-account-controller": ["create core serviceaccounts"],
    "root-ca-cert-publisher": ["create,update core configmaps"],
    "legacy-service-account-token-cleaner": [
        "get core configmaps =kube-apiserver-legacy-service-account-token-tracking",
        "delete,patch core secrets",
    ],
    "clusterrole-aggregation-controller": ["edit,escalate,read rbac.authorization. clusterroles"],
    "certificate-controller": [
        "delete,read certificates. certificatesigningrequests",
        "update certificates. certificatesigningrequests/approval",
        "update certificates. certificatesigningrequests/status",
        "approve certificates. signers =kubernetes.io/kube-apiserver-client-kubelet",
        "sign certificates. signers =kubernetes.io/*", "create authorization. subjectaccessreviews",
    ],

    "persistent-volume-binder": [
        reconciles("core", "persistentvolumes"), reconciles("core", "persistentvolumeclaims"),
        "create,delete,read core persistentvolumes pods",
    ],
    "attachdetach-controller": [
        owns("storage.", "volumeattachments"), "read core nodes", "edit core nodes/status",
    ],
    "expand-controller": [
        reconciles("core", "persistentvolumeclaims"), "edit,read core persistentvolumes",
    ],
    "ephemeral-volume-controller": ["create,read core persistentvolumeclaims"],
    "pv-protection-controller": ["edit,read core persistentvolumes"],
    "pvc-protection-controller": [reconciles("core", "persistentvolumeclaims"), "read core pods"],
    "volumeattributesclass-protection-controller": [
        "edit,read storage. volumeattributesclasses",
        "read core persistentvolumeclaims persistentvolumes",
    ],
]
