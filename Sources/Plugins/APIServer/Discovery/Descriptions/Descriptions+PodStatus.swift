extension Descriptions {
    /// The status of pods and their containers.
    static let podStatus: String = """
        PodStatus What the node reports about a pod.
        .observedGeneration The metadata.generation of the spec that this status reflects.
        .phase Where the pod is in its life: Pending, Running, Succeeded, Failed or Unknown.
        .conditions Whether the pod is scheduled, initialized and ready.
        .reason Why the pod as a whole failed, in one word such as Evicted.
        .message Why the pod as a whole failed, explained for people.
        .nominatedNodeName The node that the scheduler has in mind while the pod waits, as for \
        preempted pods to end.
        .hostIP The IPv4 address of the pod's node.
        .hostIPs The node's address in each family, beginning with hostIP.
        .podIP The pod's address inside the cluster.
        .podIPs The pod's address in each family, beginning with podIP.
        .startTime When the node took the pod on, from which activeDeadlineSeconds counts.
        .containerStatuses The state and restart count of each container.
        .initContainerStatuses The state and restart count of each init container and sidecar.
        .ephemeralContainerStatuses The state of each debugging container.
        .qosClass Guaranteed, Burstable or BestEffort, as follows from the requests and limits.
        .resize Left empty by Martlet, which reports the conditions PodResizePending and \
        PodResizeInProgress.
        .allocatedResources The requests that the node has set aside for the whole pod.
        .resources The pod-level requests and limits that are in force, which lag behind the spec \
        during a resize.
        .resourceClaimStatuses The ResourceClaims that were made for the pod from templates.
        .extendedResourceClaimStatus The ResourceClaim that the scheduler made to meet requests \
        for extended resources.
        .nodeAllocatableResourceClaimStatuses Would list the CPU and memory that come through \
        claims, but Martlet does not report this.
        PodCondition
        .type What is reported, such as PodScheduled, Initialized, ContainersReady, Ready or \
        DisruptionTarget.
        .lastProbeTime Would say when the condition was last checked, but Martlet does not report \
        this.
        HostIP
        .ip An IPv4 or IPv6 address of the node.
        PodIP
        .ip An IPv4 or IPv6 address of the pod.
        ContainerStatus
        .name The container of the spec that this entry is about.
        .state Whether the container is waiting, running or terminated now.
        .lastState How the container's previous run ended.
        .ready True while the container runs and passes any readiness probe, or once an init \
        container has succeeded.
        .started True while the container runs and is past its postStart hook and startup probe.
        .restartCount How often the node has started the container again.
        .image The name of the image that the container uses.
        .imageID The runtime's identifier for that exact image.
        .containerID The runtime's identifier for the container, as RUNTIME://ID.
        .allocatedResources The requests that the node has set aside for the container.
        .resources The requests and limits that are in force, which lag behind the spec during a \
        resize.
        .volumeMounts How each of the container's volumes is mounted.
        .allocatedResourcesStatus The health of the container's devices.
        .user Would show the user and groups of the first process, but Martlet does not report this.
        .stopSignal Would show the signal that stops the container, but Martlet does not report \
        this.
        ContainerState
        .waiting Present while the container has yet to start or restart.
        .running Present while the container runs.
        .terminated Present once the run has ended.
        ContainerStateWaiting
        .reason What holds the container up, such as ImagePullBackOff or CrashLoopBackOff.
        .message The error or delay behind the reason.
        ContainerStateRunning,ContainerStateTerminated
        .startedAt When this run began.
        ContainerStateTerminated
        .finishedAt When this run ended.
        .exitCode What the process exited with, or 128 plus the number of the signal that killed it.
        .signal Left empty by Martlet, which shows a signal in exitCode.
        .reason How the run ended, such as Completed, Error or OOMKilled.
        .message The container's termination message, or the runtime's error.
        .containerID The runtime's identifier for this run, as RUNTIME://ID.
        VolumeMountStatus
        .recursiveReadOnly For a read-only mount, Enabled if mounts inside it are read-only too, \
        and otherwise Disabled.
        .volumeStatus Would hold details that depend on the volume's type, but Martlet does not \
        report this.
        VolumeStatus
        .image Would describe an image volume, but Martlet does not report this.
        ImageVolumeStatus
        .imageRef Would identify the exact image of the volume, but Martlet does not report this.
        ContainerUser
        .linux Would hold the numeric user and groups, but Martlet does not report this.
        LinuxContainerUser
        .uid Would show the user of the first process, but Martlet does not report this.
        .gid Would show the primary group of the first process, but Martlet does not report this.
        .supplementalGroups Would show the other groups of the first process, but Martlet does not \
        report this.
        ResourceStatus
        .name The extended resource or the claim through which the container got these devices.
        .resources One entry for each device.
        ResourceHealth
        .resourceID What the device plugin or driver calls the device.
        .health Healthy or Unhealthy as the plugin or driver reports, or Unknown without a report.
        .message What the driver says about the device's health.
        PodResourceClaimStatus
        .name An entry of the pod's resourceClaims.
        .resourceClaimName The ResourceClaim that was made for that entry.
        PodExtendedResourceClaimStatus
        .resourceClaimName The claim that the scheduler made, in the pod's namespace.
        .requestMappings Which request of the claim serves which container and resource.
        ContainerExtendedResourceRequest
        .containerName The container that asked for the resource.
        .resourceName What it asked for, such as example.com/gpu.
        .requestName The claim's request that provides the devices.
        NodeAllocatableResourceClaimStatus
        .resourceClaimName Would name the claim that provides CPU or memory, but Martlet does not \
        report this.
        .containers Would list the containers that share the claim, but Martlet does not report \
        this.
        .resources Would show the amounts that the claim takes from the node, but Martlet does not \
        report this.
        """
}
