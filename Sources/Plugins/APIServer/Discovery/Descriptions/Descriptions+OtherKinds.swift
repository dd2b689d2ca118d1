extension Descriptions {
    /// The remaining kinds, with only their commonly used fields.
    static let otherKinds: String = """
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
        Endpoints The backends of a Service, in the form that preceded EndpointSlice.
        EndpointSlice Some of the backend addresses of a Service.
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
