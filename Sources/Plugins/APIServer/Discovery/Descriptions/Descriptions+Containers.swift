extension Descriptions {
    /// Containers, with their variables, mounts, probes and hooks.
    static let containers: String = """
        Container,EphemeralContainer
        .name Identifies the container among all those of the pod.
        .image The image to run, such as nginx:1.27, which the process runtime ignores in favour \
        of the host's programs.
        .imagePullPolicy When to ask the registry: Always (default for the tag latest), \
        IfNotPresent (default otherwise) or Never.
        .command Replaces the image's entrypoint, and runs without a shell.
        .args Replaces the image's arguments, with $(NAME) standing for an environment variable.
        .workingDir The directory in which the command starts.
        .env Environment variables, which override those from envFrom and the image.
        .envFrom ConfigMaps and Secrets whose keys all become environment variables.
        .volumeMounts Where the pod's volumes appear in this container.
        .volumeDevices Claims that appear as raw block devices, which the process runtime refuses.
        .securityContext User, capability and sandbox settings, which override the pod's.
        .terminationMessagePath The file whose text the status shows after the container ends, by \
        default /dev/termination-log.
        .terminationMessagePolicy File (default), or FallbackToLogsOnError to show the end of the \
        log if a failed container left no message.
        .stdin Keeps standard input open for kubectl attach.
        .stdinOnce Closes standard input when the first attached client leaves.
        .tty Runs the command on a terminal.
        Container One program in a pod.
        .ports Ports that Services and probes can refer to by name.
        .resources The CPU, memory and other resources that the container needs and may use.
        .resizePolicy Whether a change of CPU or memory restarts the container.
        .livenessProbe The container is stopped when this check fails, and restarts if its policy \
        says so.
        .readinessProbe Services send no traffic to the pod while this check fails.
        .startupProbe The other probes wait until this check has passed once.
        .lifecycle Hooks that run after the start and before the stop.
        .restartPolicy Overrides the pod's policy with Always, OnFailure or Never, where Always \
        turns an init container into a sidecar.
        .restartPolicyRules Exceptions to the container's restartPolicy by exit code, of which the \
        first match applies.
        EphemeralContainer
        .targetContainerName The container whose processes this one can see; the process runtime \
        ignores this with a warning.
        .ports Refused, because an ephemeral container cannot declare ports.
        .resources Refused, because an ephemeral container lives on what the pod already has.
        .resizePolicy Refused, because an ephemeral container cannot be resized.
        .livenessProbe Refused, because an ephemeral container is not probed.
        .readinessProbe Refused, because an ephemeral container has no part in the pod's readiness.
        .startupProbe Refused, because an ephemeral container is not probed.
        .lifecycle Refused, because an ephemeral container has no hooks.
        .restartPolicy Refused, because an ephemeral container runs only once.
        .restartPolicyRules Refused, because an ephemeral container runs only once.
        ContainerPort
        .name What Services, probes and NetworkPolicies may call this port.
        .containerPort The port on which the program listens.
        .protocol The port's transport: TCP (default), UDP or SCTP.
        .hostPort A port of the node that forwards to this one; the process runtime ignores this \
        with a warning.
        .hostIP Limits hostPort to one address of the node.
        EnvFromSource
        .prefix Goes in front of each key to make the variable's name.
        .configMapRef A ConfigMap whose keys become variables.
        .secretRef A Secret whose keys become variables.
        ConfigMapEnvSource,ConfigMapKeySelector,ConfigMapVolumeSource,ConfigMapProjection
        .name The ConfigMap to read, in the pod's namespace.
        SecretEnvSource,SecretKeySelector,SecretProjection
        .name The Secret to read, in the pod's namespace.
        ConfigMapEnvSource,SecretEnvSource
        .optional If true, the container starts even if the object is missing.
        ConfigMapKeySelector,SecretKeySelector,FileKeySelector
        .key The entry whose value the variable gets.
        .optional If true, the container starts without the variable if the entry is missing.
        FileKeySelector
        .volumeName The emptyDir volume that holds the file.
        .path Where the file of assignments lies in that volume.
        EnvVar
        .name What the variable is called in the container.
        .value The variable's text, in which $(NAME) stands for an earlier variable and $$ for $.
        .valueFrom Where to read the value each time the container starts, instead of giving it \
        here.
        EnvVarSource,DownwardAPIVolumeFile
        .fieldRef Takes the text from a field of this pod.
        .resourceFieldRef Takes the text from a container's request or limit.
        EnvVarSource
        .configMapKeyRef Takes the text from one entry of a ConfigMap.
        .secretKeyRef Takes the text from one entry of a Secret.
        .fileKeyRef Takes the text from a file in an emptyDir, such as one that an init container \
        wrote.
        ObjectFieldSelector
        .apiVersion The version that fieldPath refers to, which can only be v1.
        .fieldPath The field to read, such as metadata.name, metadata.labels['app'] or, for a \
        variable, status.podIP.
        ResourceFieldSelector
        .containerName Whose resources to read, which a variable may omit to mean its own container.
        .resource The amount to read, such as limits.memory or requests.cpu.
        .divisor The unit of the result, such as 1m or 1Mi, by default whole cores or bytes.
        ResourceRequirements Amounts of resources, such as cpu: 500m and memory: 1Gi.
        .requests What the scheduler reserves on the node.
        .limits Above these, CPU is throttled and memory use gets the container killed; the \
        process runtime enforces none, and no runtime supports huge pages.
        .claims The pod's resourceClaims whose devices a container gets; refused in the pod's own \
        resources.
        api.core.v1.ResourceClaim A container's use of one of its pod's claims for devices.
        .name An entry of the pod's resourceClaims.
        .request Gives the container only the devices of this request of the claim.
        ContainerResizePolicy
        .resourceName The resource that this entry covers: cpu or memory.
        .restartPolicy NotRequired resizes the running container, and RestartContainer starts it \
        again.
        ContainerRestartRule
        .action Restart starts this container again, and RestartAllContainers all those of the pod.
        .exitCodes The exit codes that trigger the action.
        ContainerRestartRuleOnExitCodes
        .operator In matches the listed codes, and NotIn all others.
        .values Up to 255 exit codes.
        VolumeMount,VolumeMountStatus
        .name An entry of the pod's volumes.
        .mountPath Where the volume appears, except that the process runtime without root puts it \
        at $MARTLET_VOLUMES/NAME.
        .readOnly If true, the container cannot write through this mount.
        VolumeMount
        .recursiveReadOnly Whether readOnly covers mounts inside the volume: Disabled (default), \
        IfPossible or Enabled, which needs a runtime such as containerd 2.
        .subPath Mounts only this file or directory of the volume; the process runtime needs root \
        for this.
        .subPathExpr An alternative to subPath in which $(NAME) stands for an environment variable.
        .mountPropagation Which way later mounts are passed on under a container runtime: None \
        (default), HostToContainer or, if privileged, Bidirectional.
        VolumeDevice
        .name An entry of the pod's volumes whose claim has the volumeMode Block.
        .devicePath Where the device file appears in the container.
        Probe A periodic health check.
        .exec Passes if a command in the container exits with 0.
        .httpGet Passes if a GET request returns a status from 200 to 399.
        .tcpSocket Passes if a port accepts a connection.
        .grpc Passes if the gRPC health service answers SERVING.
        .initialDelaySeconds The least time from the container's start to the first check.
        .periodSeconds The time between checks, by default 10.
        .timeoutSeconds The time after which an unanswered check fails, by default 1.
        .successThreshold How many checks in a row must pass, which is 1 unless a readiness probe \
        asks for more.
        .failureThreshold How many checks in a row must fail for the probe to fail, by default 3.
        .terminationGracePeriodSeconds Replaces the pod's grace period when this liveness or \
        startup probe stops the container.
        ExecAction
        .command The program and its arguments, which run without a shell.
        HTTPGetAction,TCPSocketAction
        .port Where to connect, as a number or the name of one of the container's ports.
        .host Replaces the pod's address, and may be loopback only with hostNetwork or in a \
        namespace labelled as privileged.
        HTTPGetAction
        .path The path to request, by default the root.
        .scheme HTTP (default), or HTTPS without a check of the certificate.
        .httpHeaders Headers to send, such as Host.
        HTTPHeader
        .name What goes before the header's colon, in letters, digits and hyphens.
        .value What goes after the header's colon.
        GRPCAction
        .port The number of the port on which the pod serves gRPC without TLS.
        .service The service to ask about, or empty for the server as a whole.
        Lifecycle
        .postStart Runs just after the container starts, and gets it stopped by failing.
        .preStop Runs before the stop signal, and uses up part of the grace period.
        .stopSignal Would choose the signal that stops the container, but Martlet fails the pod \
        for it, or only warns on the process runtime.
        LifecycleHandler
        .exec Runs a command in the container, which must exit with 0.
        .httpGet Sends a GET request, for which an answer of any status is a success.
        .tcpSocket Opens and closes a TCP connection, which a kubelet would not do for a hook.
        .sleep Does nothing but wait.
        SleepAction
        .seconds How long to wait, at most the pod's grace period.
        """
}
