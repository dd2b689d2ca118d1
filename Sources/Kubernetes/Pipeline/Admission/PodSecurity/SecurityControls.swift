import Documents
import PodRules
import Views

/// The controls of the baseline and restricted Pod Security Standards, applied to one pod.
struct SecurityControls {
    private static let baselineCapabilities: Set<String> = [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD",
        "NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ]
    /// Each with the minor version that first allowed it.
    private static let safeSysctls: [String: Int] = [
        "kernel.shm_rmid_forced": 0, "net.ipv4.ip_local_port_range": 0,
        "net.ipv4.tcp_syncookies": 0, "net.ipv4.ping_group_range": 0,
        "net.ipv4.ip_unprivileged_port_start": 0, "net.ipv4.ip_local_reserved_ports": 27,
        "net.ipv4.tcp_keepalive_time": 29, "net.ipv4.tcp_fin_timeout": 29,
        "net.ipv4.tcp_keepalive_intvl": 29, "net.ipv4.tcp_keepalive_probes": 29,
        "net.ipv4.tcp_rmem": 32, "net.ipv4.tcp_wmem": 32,
    ]
    private static let safeSELinuxTypes: [String: Int] = [
        "": 0, "container_t": 0, "container_init_t": 0, "container_kvm_t": 0,
        "container_engine_t": 31,
    ]
    private static let restrictedVolumeFields: Set<String> = [
        "name", "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image",
        "persistentVolumeClaim", "projected", "secret",
    ]

    private(set) var faults: [String] = []
    private let annotations: [String: String]
    private let spec: CoreV1.PodSpec
    private let containers: [CoreV1.Container]
    private let minor: Int

    init(_ pod: CoreV1.Pod, minor: Int) {
        annotations = pod.metadata.annotations
        spec = pod.spec
        containers = pod.spec.containersOfAllTypes
        self.minor = minor
    }

    /// Root in a user namespace has no privileges on the host.
    private var hasUserNamespace: Bool { minor >= 35 && spec.hostUsers == false }

    mutating func checkBaseline() {
        let minor: Int = minor
        let shared: KeyValuePairs<String, Bool> = [
            "hostNetwork": spec.hostNetwork, "hostPID": spec.hostPID, "hostIPC": spec.hostIPC,
        ]
        add("host namespaces", shared.filter(\.value).map(\.key))
        add("hostPath volumes", spec.volumes.filter { $0.hostPath.exists }.map(\.name))
        let sysctls: [String] = spec.securityContext.sysctls.map(\.name)
        add("forbidden sysctls", sysctls.filter { !Self.lists(Self.safeSysctls, $0, minor) })
        forbid("privileged") { $0.securityContext.privileged == true }
        forbid("hostPort") { container in container.ports.contains { $0.hostPort != 0 } }
        forbid("non-default capabilities") {
            !Self.baselineCapabilities.isSuperset(of: $0.securityContext.capabilities.add)
        }
        if !hasUserNamespace { forbidProcMount() }
        if minor >= 34 { forbid("probe or lifecycle host", Self.namesHost) }
        forbidContext("hostProcess") { $0.windowsOptions.hostProcess == true }
        forbidContext("seLinuxOptions") { context in
            let options: CoreV1.SELinuxOptions = context.seLinuxOptions
            guard options.user.isEmpty, options.role.isEmpty else { return true }
            return !Self.lists(Self.safeSELinuxTypes, options.type, minor)
        }
        forbidContext("unconfined AppArmor profile") { $0.appArmorProfile.type == "Unconfined" }
        forbidProfileAnnotations("container.apparmor.security.beta.kubernetes.io/")
        if minor >= 19 {
            forbidContext("unconfined seccompProfile") { $0.seccompProfile.type == "Unconfined" }
        } else {
            forbidProfileAnnotations("seccomp.security.alpha.kubernetes.io/pod")
            forbidProfileAnnotations("container.seccomp.security.alpha.kubernetes.io/")
        }
    }

    mutating func checkRestricted() {
        let shared: CoreV1.PodSecurityContext = spec.securityContext
        let volumes: [CoreV1.Volume] = spec.volumes.filter {
            !Self.restrictedVolumeFields.isSuperset(of: $0.json.objectValue?.keys ?? [])
        }
        add("restricted volume types", volumes.map(\.name))
        if hasUserNamespace {
            forbidProcMount()
        } else {
            if shared.runAsNonRoot == false { add("runAsNonRoot != true", ["pod"]) }
            forbid("runAsNonRoot != true") {
                ($0.securityContext.runAsNonRoot ?? shared.runAsNonRoot) != true
            }
            if minor >= 23 { forbidContext("runAsUser=0") { $0.runAsUser == 0 } }
        }
        // Upstream exempts Windows pods from the rest. Martlet's nodes run them as Linux pods.
        if minor >= 8 {
            forbid("allowPrivilegeEscalation != false") {
                $0.securityContext.allowPrivilegeEscalation != false
            }
        }
        if minor >= 19, !shared.seccompProfile.exists {
            forbid("seccompProfile must be RuntimeDefault or Localhost") {
                !$0.securityContext.seccompProfile.exists
            }
        }
        if minor >= 22 {
            forbid("capabilities must drop ALL and add at most NET_BIND_SERVICE") { container in
                let capabilities: CoreV1.Capabilities = container.securityContext.capabilities
                guard capabilities.drop.contains("ALL") else { return true }
                return capabilities.add.contains { $0 != "NET_BIND_SERVICE" }
            }
        }
    }

    private static func lists(_ table: [String: Int], _ name: String, _ minor: Int) -> Bool {
        table[name].map { $0 <= minor } ?? false
    }

    private static func namesHost(_ container: CoreV1.Container) -> Bool {
        let handlers: [CoreV1.Probe] = [
            container.livenessProbe, container.readinessProbe, container.startupProbe,
            CoreV1.Probe(container.lifecycle.postStart.json),
            CoreV1.Probe(container.lifecycle.preStop.json),
        ]
        return handlers.contains { !$0.httpGet.host.isEmpty || !$0.tcpSocket.host.isEmpty }
    }

    private mutating func forbidProcMount() {
        forbid("procMount") { ($0.securityContext.procMount ?? "Default") != "Default" }
    }

    private mutating func forbidProfileAnnotations(_ prefix: String) {
        let defaults: [String] = ["", "runtime/default", "docker/default"]
        var keys: [String] = []
        for (key, value) in annotations where key.hasPrefix(prefix) {
            if !defaults.contains(value), !value.hasPrefix("localhost/") { keys.append(key) }
        }
        add("unconfined profile", keys.sorted())
    }

    private mutating func forbid(_ control: String, _ violates: (CoreV1.Container) -> Bool) {
        add(control, containers.filter(violates).map { "container \"\($0.name)\"" })
    }

    /// For settings that both the pod and its containers have.
    private mutating func forbidContext(
        _ control: String, _ violates: (CoreV1.SecurityContext) -> Bool
    ) {
        if violates(CoreV1.SecurityContext(spec.securityContext.json)) { add(control, ["pod"]) }
        forbid(control) { violates($0.securityContext) }
    }

    private mutating func add(_ control: String, _ places: [String]) {
        guard !places.isEmpty else { return }
        let more: String = places.count > 5 ? " and \(places.count - 5) more" : ""
        faults.append("\(control) (\(places.prefix(5).joined(separator: ", "))\(more))")
    }
}
