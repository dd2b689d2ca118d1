/// What `kubectl explain` prints for the kinds and their commonly used fields.
enum Descriptions {
    static func of(_ message: String) -> String? { table[message] }

    static func of(_ message: String, field: String) -> String? {
        table["\(message).\(field)"]
    }

    /// By `Message` and `Message.field`. `*` stands for every kind.
    private static let table: [String: String] = {
        var table: [String: String] = [:]
        var message: String = ""
        for line in Array(text.utf8).split(separator: UInt8(ascii: "\n")) {
            let name = String(decoding: line.prefix { $0 != UInt8(ascii: " ") }, as: UTF8.self)
            if !name.hasPrefix(".") { message = name }
            let key: String = name.hasPrefix(".") ? message + name : name
            table[key] = String(decoding: line.dropFirst(name.utf8.count + 1), as: UTF8.self)
        }
        return table
    }()

    private static let text: String = """
        * An object of the Kubernetes API.
        .apiVersion APIVersion defines the API group and version that this object is written in.
        .kind The type of this object.
        .metadata Standard object's metadata, such as the name and labels.
        .spec The state that you ask for.
        .status The state that the cluster last reported. Controllers write it.
        ObjectMeta Identifies an object and records its lifecycle.
        .name Unique among objects of this kind in the namespace. Cannot change.
        .generateName If name is empty, the server appends random characters to this prefix.
        .namespace The namespace that holds the object. Empty for cluster-scoped kinds.
        .labels Key-value pairs that selectors can match.
        .annotations Key-value pairs for tools. Selectors ignore them.
        .uid Tells this object from earlier ones of the same name. Set by the server.
        .resourceVersion Changes on every write. Send it back to make an update conditional.
        .generation Counts changes to the spec.
        .creationTimestamp CreationTimestamp is a timestamp that the server sets on creation.
        .deletionTimestamp Set while the object is being deleted.
        .finalizers Deletion waits until controllers have removed all of these.
        .ownerReferences The object is garbage collected once all of these owners are gone.
        .managedFields Records which client owns which fields, for server-side apply.
        LabelSelector Matches objects that meet all of its terms. An empty one matches everything.
        .matchLabels Labels that must have exactly these values.
        .matchExpressions Terms with the operators In, NotIn, Exists and DoesNotExist.
        Pod Containers that run together on one node and share a network address and volumes.
        PodTemplate A stored template for pods.
        PodTemplateSpec The metadata and spec that a controller gives to the pods it creates.
        PodSpec What a pod runs, and where and how it runs.
        .containers The containers of the application. At least one is required.
        .initContainers Run one at a time before the containers start.
        .ephemeralContainers Debugging containers, added through the subresource of this name.
        .volumes Storage that the containers can mount.
        .restartPolicy When exited containers restart: Always (default), OnFailure or Never.
        .terminationGracePeriodSeconds Time from the stop signal to SIGKILL. Default 30.
        .activeDeadlineSeconds The pod fails once it has run for this long.
        .nodeName The node that runs the pod. Normally the scheduler sets it.
        .nodeSelector Labels that the node must have.
        .affinity Rules that attract the pod to nodes and pods, or keep it away from them.
        .tolerations Node taints that this pod accepts.
        .topologySpreadConstraints How evenly matching pods must spread over nodes or zones.
        .priorityClassName The PriorityClass that decides scheduling order and preemption.
        .schedulerName The scheduler or scheduler profile that places the pod.
        .serviceAccountName The identity with which the pod calls the API.
        .automountServiceAccountToken Set to false to give the pod no API token.
        .imagePullSecrets Secrets with credentials for image registries.
        .securityContext User, group and sandbox settings for all containers.
        .hostNetwork Use the node's network instead of a pod address.
        .dnsPolicy ClusterFirst (default), ClusterFirstWithHostNet, Default or None.
        .dnsConfig Name servers, search domains and options to add to resolv.conf.
        .hostAliases Entries to add to /etc/hosts.
        PodStatus What the node reports about a pod.
        .phase Pending, Running, Succeeded, Failed or Unknown.
        .conditions Whether the pod is scheduled, initialized and ready.
        .podIP The pod's address inside the cluster.
        .containerStatuses The state and restart count of each container.
        Container One program in a pod.
        .name Unique within the pod.
        .image The image to run, such as nginx:1.27.
        .imagePullPolicy Always, IfNotPresent or Never. Always is the default for the tag latest.
        .command Replaces the image's entrypoint. No shell is involved.
        .args Replaces the image's arguments. $(NAME) expands an environment variable.
        .workingDir The directory in which the command starts.
        .env Environment variables.
        .envFrom ConfigMaps and Secrets whose keys all become environment variables.
        .ports Ports that Services and probes can refer to by name.
        .resources The CPU, memory and other resources that the container needs and may use.
        .volumeMounts Where the pod's volumes appear in this container.
        .livenessProbe The container restarts when this check fails.
        .readinessProbe Services send no traffic to the pod while this check fails.
        .startupProbe The other probes wait until this check has passed once.
        .lifecycle Hooks that run after the start and before the stop.
        .securityContext User, capability and sandbox settings. They override the pod's.
        .restartPolicy Always turns an init container into a sidecar.
        ResourceRequirements Amounts of resources, such as cpu: 500m and memory: 1Gi.
        .requests What the scheduler reserves on the node.
        .limits Above these, CPU is throttled and memory use gets the container killed.
        Probe A periodic health check.
        .exec Passes if a command in the container exits with 0.
        .httpGet Passes if a GET request returns a status from 200 to 399.
        .tcpSocket Passes if a port accepts a connection.
        .initialDelaySeconds Time before the first check.
        .periodSeconds Time between checks. Default 10.
        .timeoutSeconds A slower check fails. Default 1.
        .failureThreshold Failed checks in a row after which the probe fails. Default 3.
        Volume Named storage of a pod. Set exactly one source.
        .emptyDir A scratch directory that lasts as long as the pod.
        .configMap The keys of a ConfigMap as files.
        .secret The keys of a Secret as files.
        .hostPath A file or directory of the node.
        .persistentVolumeClaim Storage that outlives the pod.
        .projected Several sources combined in one directory.
        Deployment Runs interchangeable pods and replaces them gradually when the template changes.
        DeploymentSpec The pods of a Deployment and how they are updated.
        .replicas How many pods to run. Default 1.
        .selector Must match the template's labels. Cannot change.
        .template The pods to run. A change starts a rollout.
        .strategy RollingUpdate (default), or Recreate to stop all old pods first.
        .minReadySeconds How long a pod must stay ready to count as available.
        .revisionHistoryLimit How many old ReplicaSets to keep for rollbacks. Default 10.
        .paused While true, template changes start no rollout.
        RollingUpdateDeployment The pace of a rollout, as numbers of pods or percentages.
        .maxSurge How far the pod count may exceed replicas. Default 25%.
        .maxUnavailable How far the available pods may fall below replicas. Default 25%.
        ReplicaSet Keeps a number of identical pods running. Usually a Deployment manages it.
        ReplicaSetSpec The pods of a ReplicaSet.
        .replicas How many pods to run. Default 1.
        .selector Must match the template's labels. Cannot change.
        .template The pods to create. A change does not affect existing ones.
        ReplicationController The predecessor of ReplicaSet, with a simpler selector.
        ControllerRevision A saved template that a StatefulSet or DaemonSet can roll back to.
        DaemonSet Runs one pod on each eligible node.
        DaemonSetSpec The pods of a DaemonSet and how they are updated.
        .selector Must match the template's labels. Cannot change.
        .template The pod to run on each node. A change starts a rollout.
        .updateStrategy RollingUpdate (default), or OnDelete to replace only deleted pods.
        StatefulSet Runs numbered pods that keep their names and volumes when they are replaced.
        StatefulSetSpec The pods and volumes of a StatefulSet.
        .replicas How many pods to run. Default 1.
        .serviceName The headless Service under which the pods get DNS names.
        .volumeClaimTemplates Each pod gets its own claim from each of these.
        .podManagementPolicy OrderedReady (default) starts one pod at a time; Parallel does not.
        Job Runs pods until enough of them have succeeded.
        JobSpec The work of a Job and when it gives up.
        .completions How many pods must succeed.
        .parallelism How many pods may run at once.
        .backoffLimit How many failures are retried. Default 6.
        .ttlSecondsAfterFinished Deletes the Job this long after it ends.
        .suspend While true, the Job has no running pods.
        CronJob Creates Jobs on a schedule.
        CronJobSpec When to create which Job.
        .schedule A cron expression, such as 0 3 * * *.
        .timeZone The IANA time zone of the schedule.
        .concurrencyPolicy If the last Job still runs: Allow (default), Forbid or Replace.
        .jobTemplate The Job to create.
        HorizontalPodAutoscaler Asks for a workload's replica count to follow a metric.
        HorizontalPodAutoscalerSpec What to scale, and by which metrics.
        .scaleTargetRef The workload to scale. It needs a scale subresource.
        .minReplicas The lower bound. Default 1.
        .maxReplicas The upper bound.
        .metrics The targets to meet. The one that needs the most replicas decides.
        .behavior Stabilization windows and rate limits for each direction.
        Scale The replica count of a workload.
        PodDisruptionBudget Limits how many pods of a group evictions may take down at once.
        PodDisruptionBudgetSpec The protected pods. Set minAvailable or maxUnavailable, not both.
        .selector The pods that the budget covers.
        .minAvailable A number or percentage of pods that must stay ready.
        .maxUnavailable A number or percentage of pods that may be down.
        Eviction A request to delete a pod if its disruption budget allows it.
        Binding A scheduler's request to assign a pod to a node.
        CustomResourceDefinition Adds a kind to the API, with its names, versions and schemas.
        APIService Hands one version of an API group to another server.
        MutatingWebhookConfiguration HTTPS services that may change objects before they are stored.
        ValidatingWebhookConfiguration HTTPS services that may reject requests.
        MutatingAdmissionPolicy CEL expressions that change objects before they are stored.
        MutatingAdmissionPolicyBinding Puts a MutatingAdmissionPolicy into effect.
        ValidatingAdmissionPolicy CEL expressions that requests must satisfy.
        ValidatingAdmissionPolicyBinding Puts a ValidatingAdmissionPolicy into effect.
        PriorityClass A named pod priority. Higher priorities may preempt lower ones.
        .value The priority of the pods that name this class. Cannot change.
        .globalDefault If true, pods that name no class get this one.
        .preemptionPolicy PreemptLowerPriority (default) or Never.
        RuntimeClass A container runtime configuration that pods can select.
        Service A stable address and DNS name that forward to a set of pods.
        ServiceSpec The backends of a Service and how it is exposed.
        .selector Traffic goes to the ready pods that have these labels.
        .ports The ports to forward.
        .type ClusterIP (default), NodePort, LoadBalancer or ExternalName.
        .clusterIP Allocated if empty. None makes DNS return the pods' addresses instead.
        .sessionAffinity ClientIP keeps each client on one pod.
        .externalTrafficPolicy Local forwards outside traffic only to pods on the receiving node.
        ServicePort One forwarded port.
        .port The port on the Service's address.
        .targetPort The number or name of the pods' port. Defaults to port.
        .nodePort The port on every node, from 30000 to 32767. Allocated if omitted.
        .protocol TCP (default), UDP or SCTP.
        Endpoints The backends of a Service, in the form that preceded EndpointSlice.
        EndpointSlice Some of the backend addresses of a Service.
        Ingress Routes HTTP requests from outside the cluster to Services.
        IngressSpec The routes and certificates of an Ingress.
        .ingressClassName The IngressClass whose controller serves these routes.
        .rules Backends by host and path.
        .tls The Secrets that hold the certificates of the hosts.
        .defaultBackend Receives the requests that match no rule.
        IngressClass Names a controller that serves Ingresses.
        NetworkPolicy Declares which connections a group of pods should accept and make.
        NetworkPolicySpec The connections that some pods are allowed. Policies add up.
        .podSelector The pods that the policy applies to. Empty selects the whole namespace.
        .policyTypes The restricted directions: Ingress, Egress or both.
        .ingress Allowed sources and ports.
        .egress Allowed destinations and ports.
        IPAddress Records which object uses an address.
        ServiceCIDR Declares an address range for Services.
        ConfigMap Settings that pods read as files or environment variables.
        .data UTF-8 values by key.
        .binaryData Base64 values by key.
        .immutable If true, the data can no longer change.
        Secret Credentials that pods read as files or environment variables.
        .data Base64 values by key.
        .stringData Plain values that are merged into data on write. Never returned.
        .type Decides which keys are required. Default Opaque.
        Namespace A scope for names, permissions and quotas. Deleting it deletes its contents.
        Node A machine that runs pods.
        NodeSpec How a node is used.
        .unschedulable While true, the scheduler places no new pods here.
        .taints Keep away the pods that do not tolerate them.
        .podCIDR The address range of the node's pods.
        Event A short-lived note about something that happened to an object.
        Lease A claim that its holder must keep renewing, for heartbeats and leader election.
        ComponentStatus The health of a control plane component. Deprecated.
        LimitRange Default, minimum and maximum resources for each object in a namespace.
        LimitRangeSpec Defaults and bounds for a namespace.
        .limits One entry for each type: Container, Pod or PersistentVolumeClaim.
        ResourceQuota Caps the total resources and object counts of a namespace.
        ResourceQuotaSpec The limits of a namespace.
        .hard The maximum of each resource, such as pods or requests.cpu.
        .scopes Only objects in all of these scopes count.
        PersistentVolume A piece of storage that a claim can bind to.
        PersistentVolumeSpec A volume's size, location and life cycle.
        .capacity The size, as storage.
        .accessModes ReadWriteOnce, ReadWriteOncePod, ReadOnlyMany or ReadWriteMany.
        .storageClassName Only claims of this class bind to the volume.
        .persistentVolumeReclaimPolicy After its claim is deleted: Retain (default) or Delete.
        .claimRef The claim that holds the volume, or that it is reserved for.
        .nodeAffinity The nodes that can reach the volume.
        PersistentVolumeClaim A request for storage that pods can mount.
        PersistentVolumeClaimSpec The storage that a claim needs.
        .accessModes ReadWriteOnce, ReadWriteOncePod, ReadOnlyMany or ReadWriteMany.
        .resources The size, as requests.storage.
        .storageClassName The class that provides the volume. Omit it for the default class.
        StorageClass Says how volumes are provisioned for claims that name it.
        .provisioner The program that creates the volumes. Cannot change.
        .reclaimPolicy For the volumes of deleted claims: Delete (default) or Retain.
        .volumeBindingMode Immediate (default), or WaitForFirstConsumer to wait for a pod.
        .allowVolumeExpansion If true, claims of this class may grow.
        VolumeAttachment Asks a storage driver to attach a volume to a node.
        VolumeAttributesClass Driver settings that can change during a volume's life.
        CSIDriver The capabilities of a storage driver.
        CSINode The storage drivers on one node.
        CSIStorageCapacity The space that a storage driver has left in part of the cluster.
        ServiceAccount An identity for pods that call the API.
        .automountServiceAccountToken Set to false to give its pods no API token by default.
        .imagePullSecrets Registry credentials for its pods that list none.
        Role Permissions within one namespace.
        .rules What the role allows. Rules cannot deny.
        ClusterRole Permissions that can be granted cluster-wide or in any namespace.
        .rules What the role allows. Rules cannot deny.
        .aggregationRule Fills rules from the ClusterRoles that match these selectors.
        RoleBinding Grants a Role or ClusterRole within one namespace.
        .roleRef The Role or ClusterRole to grant. Cannot change.
        .subjects The users, groups and ServiceAccounts that get the role.
        ClusterRoleBinding Grants a ClusterRole everywhere.
        .roleRef The ClusterRole to grant. Cannot change.
        .subjects The users, groups and ServiceAccounts that get the role.
        PolicyRule Allows some verbs on some resources. * matches everything.
        .apiGroups The groups of the resources. The core group is the empty string.
        .resources Plural names, such as pods or pods/log.
        .verbs Such as get, list, watch, create, update, patch and delete.
        CertificateSigningRequest Asks a signer for an X.509 certificate.
        CertificateSigningRequestSpec The certificate to issue. Cannot change.
        .request A PKCS #10 request in PEM form, encoded as base64.
        .signerName The signer, such as kubernetes.io/kube-apiserver-client.
        .usages What the key is for, such as client auth.
        TokenRequest Asks for an expiring token of a ServiceAccount.
        TokenReview Asks which user a token belongs to.
        SelfSubjectReview Asks who the caller is.
        SubjectAccessReview Asks whether a user may do something.
        LocalSubjectAccessReview Asks whether a user may do something in one namespace.
        SelfSubjectAccessReview Asks whether the caller may do something.
        SelfSubjectRulesReview Lists what the caller may do in a namespace.
        FlowSchema Assigns API requests to a priority level.
        PriorityLevelConfiguration A share of the API server's capacity for requests.
        DeviceClass A category of devices that claims can ask for.
        ResourceClaim A request for devices, such as GPUs.
        ResourceClaimTemplate A template from which each pod gets its own ResourceClaim.
        ResourceSlice Devices that a driver offers.
        """
}
