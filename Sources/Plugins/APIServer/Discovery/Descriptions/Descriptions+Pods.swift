extension Descriptions {
    /// A pod's spec, apart from its containers, volumes, placement and security.
    static let pods: String = """
        Pod Containers that run together on one node and share a network address and volumes.
        PodTemplate A stored template for pods.
        .template The pod to keep on file; Martlet creates no pods from it.
        PodTemplateSpec The metadata and spec that a controller gives to the pods it creates.
        .metadata The labels, annotations and finalizers that each new pod gets.
        .spec What each new pod runs, and where and how it runs.
        PodSpec What a pod runs, and where and how it runs.
        .containers The containers of the application, of which there must be at least one.
        .initContainers Run one at a time before the containers start.
        .ephemeralContainers Debugging containers, added through the subresource of this name.
        .volumes Storage that the containers can mount.
        .restartPolicy When exited containers restart: Always (default), OnFailure or Never.
        .terminationGracePeriodSeconds The time from the stop signal to SIGKILL, by default 30.
        .activeDeadlineSeconds The pod fails once it has run for this long.
        .nodeName The node that runs the pod, which the scheduler fills in unless you do.
        .nodeSelector Labels that the node must have.
        .affinity Rules that attract the pod to nodes and pods, or keep it away from them.
        .tolerations Node taints that this pod accepts.
        .topologySpreadConstraints How evenly matching pods must spread over nodes or zones.
        .priorityClassName The PriorityClass that decides scheduling order and preemption.
        .priority The value of the pod's PriorityClass, which the server fills in.
        .preemptionPolicy PreemptLowerPriority or Never, copied from the PriorityClass to say \
        whether the pod may displace others.
        .schedulerName The scheduler or scheduler profile that places the pod.
        .schedulingGates The pod is not scheduled until all of these have been removed.
        .schedulingGroup Would schedule the pod together with others, but Martlet fails the pod \
        for it, or only warns on the process runtime.
        .serviceAccountName The identity with which the pod calls the API.
        .serviceAccount The old spelling of serviceAccountName, which the server keeps equal to it.
        .automountServiceAccountToken Set to false to give the pod no API token.
        .imagePullSecrets Secrets with credentials for image registries.
        .securityContext User, group and sandbox settings for all containers.
        .hostNetwork Use the node's network instead of a pod address.
        .hostPID Lets the containers see the node's processes; the process runtime ignores this \
        with a warning.
        .hostIPC Gives the containers the node's shared memory and message queues; the process \
        runtime ignores this with a warning.
        .hostUsers False gives the pod a user namespace of its own, which needs a runtime such as \
        containerd 2.
        .shareProcessNamespace Lets the pod's containers see and signal each other's processes; \
        the process runtime ignores this with a warning.
        .hostname Replaces the pod's name as its host name; the process runtime needs root for this.
        .subdomain The headless Service under which the pod resolves, as \
        HOSTNAME.SUBDOMAIN.NAMESPACE.svc.
        .setHostnameAsFQDN If true, a pod with a subdomain sees its full DNS name as its host name.
        .hostnameOverride The host name that the containers see, whatever the pod's DNS name; the \
        process runtime needs root for this.
        .dnsPolicy Whose resolver the pod uses: the cluster's with ClusterFirst (default) or, on \
        the host network, ClusterFirstWithHostNet, the node's with Default, or only dnsConfig with \
        None.
        .dnsConfig Name servers, search domains and options to add to resolv.conf; the process \
        runtime needs root for this.
        .hostAliases Entries to add to /etc/hosts; the process runtime needs root for this.
        .enableServiceLinks Set to false to omit the environment variables for the namespace's \
        Services.
        .readinessGates Further conditions that must be True before the pod counts as ready.
        .runtimeClassName The RuntimeClass whose handler runs the containers; the process runtime \
        ignores this with a warning.
        .overhead What the sandbox costs beyond the containers' requests, copied from the \
        RuntimeClass.
        .os The operating system that the pod needs.
        .resources A CPU and memory budget that all the pod's containers share.
        .resourceClaims Claims for devices, which containers pick by name in resources.claims.
        HostAlias
        .ip The address that the names resolve to.
        .hostnames The names on this line of /etc/hosts.
        PodDNSConfig
        .nameservers Up to three server addresses, added to those from dnsPolicy.
        .searches Up to 32 domains in which short names are tried, added to those from dnsPolicy.
        .options Resolver settings, which replace those of the same name from dnsPolicy.
        PodDNSConfigOption
        .name A resolv.conf option, such as ndots.
        .value What follows the option's colon, if it takes a value.
        PodReadinessGate
        .conditionType The type of an entry in status.conditions, which a controller of yours sets.
        PodOS
        .name Use linux, because Martlet's nodes fail a pod for windows with PodOSNotSupported.
        PodSchedulingGate
        .name Tells whoever is to remove this gate that it is theirs.
        PodSchedulingGroup
        .podGroupName Would name the pod's group, but Martlet has no pod groups.
        PodResourceClaim
        .name What the containers call this claim.
        .resourceClaimName An existing ResourceClaim to use, instead of one from a template.
        .resourceClaimTemplateName The ResourceClaimTemplate from which this pod gets its own claim.
        """
}
