import AgentCore
import Documents
import Kinds
import Objects
import Testing

/// Walks the Pod schema. A field that is new to it fails here until it is implemented and listed,
/// or rejected.
@Suite struct PodFieldTests {
    private static let container: String = """
        name image command args workingDir ports envFrom env resources resizePolicy restartPolicy
        restartPolicyRules volumeMounts livenessProbe readinessProbe startupProbe lifecycle
        terminationMessagePath terminationMessagePolicy imagePullPolicy securityContext stdin
        stdinOnce tty volumeDevices
        """
    private static let security: String = """
        seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot seccompProfile
        appArmorProfile
        """
    /// By message: what the agent, the scheduler or admission acts on.
    private static let honoured: [String: String] = [
        "PodSpec": """
        volumes initContainers containers ephemeralContainers restartPolicy dnsPolicy dnsConfig
        terminationGracePeriodSeconds activeDeadlineSeconds nodeSelector serviceAccountName
        serviceAccount automountServiceAccountToken nodeName hostNetwork hostPID hostIPC
        shareProcessNamespace securityContext imagePullSecrets hostname subdomain affinity
        schedulerName tolerations hostAliases priorityClassName priority readinessGates
        runtimeClassName enableServiceLinks preemptionPolicy overhead topologySpreadConstraints
        setHostnameAsFQDN os schedulingGates resources hostnameOverride resourceClaims
        """,
        "Container": container, "EphemeralContainer": container + " targetContainerName",
        "PodSecurityContext": security
            + " supplementalGroups fsGroup sysctls fsGroupChangePolicy seLinuxChangePolicy",
        "SecurityContext": security
            + " capabilities privileged readOnlyRootFilesystem allowPrivilegeEscalation procMount",
        "Capabilities": "add drop", "SELinuxOptions": "user role type level",
        "SeccompProfile": "type localhostProfile", "AppArmorProfile": "type localhostProfile",
        "Sysctl": "name value", "HostAlias": "ip hostnames", "LocalObjectReference": "name",
        "PodDNSConfig": "nameservers searches options", "PodDNSConfigOption": "name value",
        "PodReadinessGate": "conditionType", "PodSchedulingGate": "name",
        "ContainerPort": "name hostPort containerPort protocol hostIP",
        "EnvFromSource": "prefix configMapRef secretRef", "EnvVar": "name value valueFrom",
        "ConfigMapEnvSource": "name optional", "SecretEnvSource": "name optional",
        "EnvVarSource": "fieldRef resourceFieldRef configMapKeyRef secretKeyRef fileKeyRef",
        "ObjectFieldSelector": "apiVersion fieldPath",
        "ResourceFieldSelector": "containerName resource divisor",
        "ConfigMapKeySelector": "name key optional", "SecretKeySelector": "name key optional",
        "FileKeySelector": "volumeName path key optional",
        "ResourceRequirements": "limits requests claims", "ResourceClaim": "name request",
        "PodResourceClaim": "name resourceClaimName resourceClaimTemplateName",
        "VolumeDevice": "name devicePath", "NFSVolumeSource": "server path readOnly",
        "CSIVolumeSource": "driver readOnly fsType volumeAttributes nodePublishSecretRef",
        "ContainerResizePolicy": "resourceName restartPolicy",
        "ContainerRestartRule": "action exitCodes",
        "ContainerRestartRuleOnExitCodes": "operator values",
        "VolumeMount": "name readOnly mountPath subPath mountPropagation subPathExpr",
        "Probe": """
        exec httpGet tcpSocket grpc initialDelaySeconds timeoutSeconds periodSeconds
        successThreshold failureThreshold terminationGracePeriodSeconds
        """,
        "Lifecycle": "postStart preStop", "LifecycleHandler": "exec httpGet tcpSocket sleep",
        "ExecAction": "command", "HTTPGetAction": "path port host scheme httpHeaders",
        "HTTPHeader": "name value", "TCPSocketAction": "port host", "GRPCAction": "port service",
        "SleepAction": "seconds",
        "Volume": """
        name hostPath emptyDir secret configMap downwardAPI projected persistentVolumeClaim
        ephemeral image csi nfs
        """,
        "HostPathVolumeSource": "path type", "EmptyDirVolumeSource": "medium sizeLimit",
        "SecretVolumeSource": "secretName items defaultMode optional", "KeyToPath": "key path mode",
        "ConfigMapVolumeSource": "name items defaultMode optional",
        "DownwardAPIVolumeSource": "items defaultMode", "DownwardAPIProjection": "items",
        "DownwardAPIVolumeFile": "path fieldRef resourceFieldRef mode",
        "ProjectedVolumeSource": "sources defaultMode",
        "VolumeProjection": "secret configMap downwardAPI serviceAccountToken",
        "SecretProjection": "name items optional", "ConfigMapProjection": "name items optional",
        "ServiceAccountTokenProjection": "audience expirationSeconds path",
        "PersistentVolumeClaimVolumeSource": "claimName readOnly",
        "ImageVolumeSource": "reference pullPolicy",
    ]
    /// The scheduler's and the controllers' parts, and what is defined to have no effect on Linux.
    private static let notForTheNode: Set<String> = [
        "Affinity", "Toleration", "TopologySpreadConstraint", "EphemeralVolumeSource",
        "WindowsSecurityContextOptions",
    ]
    /// For fields of which only one value asks for anything.
    private static let samples: [String: JSON] = [
        "hostUsers": false, "supplementalGroupsPolicy": "Strict", "recursiveReadOnly": "Enabled",
        "name": "windows",
    ]

    /// Each field that is not honoured: its path, and a document that sets only it.
    private func others(in message: SchemaMessage) -> [(path: String, json: JSON)] {
        guard !Self.notForTheNode.contains(message.shortName) else { return [] }
        let listed = (Self.honoured[message.shortName] ?? "").split(whereSeparator: \.isWhitespace)
        var result: [(path: String, json: JSON)] = []
        for field in message.properties {
            if !listed.contains(field.name[...]) {
                result.append((field.name, [field.name: Self.samples[field.name] ?? "set"]))
            } else if let inner = field.message {
                let isList: Bool = field.cardinality == .repeated
                for (path, json) in others(in: inner) {
                    let value: JSON = isList ? .array([json]) : json
                    result.append(
                        ("\(field.name)\(isList ? "[0]" : "").\(path)", [field.name: value]))
                }
            }
        }
        return result
    }

    @Test func everyFieldIsHonouredOrFailsThePodByName() throws {
        let spec: SchemaMessage = try #require(Schema.message(of: .pod).property("spec")?.message)
        let fields = others(in: spec)
        #expect(fields.contains { $0.path == "containers[0].lifecycle.stopSignal" })
        for (path, json) in fields {
            let pod: Object = PodBuilder.pod("p", more: json)
            let message: String = PodAdmission.rejection(pod, isolation: .containers)?.message ?? ""
            #expect(message.hasPrefix("spec.\(path):"), "\(path) is silently ignored")
            #expect(UnsupportedFields.of(pod, isolation: .namespaces) == ["spec.\(path)"])
        }
    }

    @Test func environmentFiles() throws {
        let text: String = "# A='0'\n\nE=\nM='x\nA='\n  A='$1 #' # note\nA='2'"
        for (key, value) in [("A", "$1 #"), ("E", ""), ("M", "x\nA=")] {
            #expect(try EnvironmentFile.value(of: key, in: text) == value)
        }
        #expect(try EnvironmentFile.value(of: "B", in: text) == nil)
        for bad in ["A", "A=1", "A='1", "A ='1'", "A='"] {
            #expect(throws: RuntimeError.self) { try EnvironmentFile.value(of: "A", in: bad) }
        }
    }
}
