public import Basics
import Documents
import Kinds
public import Objects
public import Views

/// Decides whether this node can honour what a pod asks for. Pure.
public enum PodAdmission {
    /// Sysctls that affect only the pod's own namespaces.
    private static let safeSysctls: Set<String> = [
        "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range",
        "net.ipv4.ip_local_reserved_ports", "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ping_group_range", "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_syncookies", "net.ipv4.tcp_wmem",
    ]

    /// Why the pod fails without starting, or nil. The process runtime only warns.
    public static func rejection(
        _ pod: Object, isolation: RuntimeIsolation, features: RuntimeFeatures = RuntimeFeatures(),
        unsafeSysctls: [String] = []
    ) -> RuntimeError? {
        guard isolation == .containers else { return nil }
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        for name in spec.securityContext.sysctls.map(\.dottedName) {
            let isShared: Bool = name.hasPrefix("net.") ? spec.hostNetwork : spec.hostIPC
            let isAllowed: Bool = unsafeSysctls.contains {
                $0.hasSuffix("*") ? name.hasPrefix($0.dropLast()) : name == $0
            }
            guard isShared || !(isAllowed || safeSysctls.contains(name)) else { continue }
            return RuntimeError("SysctlForbidden", "The sysctl \(name) could affect other pods")
        }
        let fields: [String] = UnsupportedFields.of(pod, isolation: isolation, features: features)
        guard !fields.isEmpty else { return nil }
        var message: String = "\(fields.joined(separator: ", ")): not supported by this node"
        var newest: RuntimeFeatures = .all
        newest.ignoresSELinux = features.ignoresSELinux
        if UnsupportedFields.of(pod, isolation: isolation, features: newest).count < fields.count {
            message += "; its container runtime lacks the feature (containerd has it from 2.0)"
        }
        let isForeign: Bool = fields.contains("spec.os.name")
        return RuntimeError(isForeign ? "PodOSNotSupported" : "UnsupportedField", message)
    }

    /// The fields of the pod and of one ephemeral container, if `container` names one, whose
    /// confinement Pod Security relies on and this runtime does not provide.
    public static func missingConfinement(
        _ pod: Object, container: String, isolation: RuntimeIsolation
    ) -> [String] {
        guard isolation != .containers else { return [] }
        var part = CoreV1.Pod(pod)
        part.spec.ephemeralContainers = part.spec.ephemeralContainers.filter {
            $0.name == container
        }
        return UnsupportedFields.unenforcedConfinement(of: Object(kind: .pod, json: part.json))
    }

    /// The order in which deferred resizes get room: by priority, then Guaranteed pods, then the
    /// one that has waited longest. `deferredAt`, by uid, decides within one second.
    public static func resizeOrder(
        _ pods: [Object], deferredAt: [String: MonotonicTime] = [:]
    ) -> [Object] {
        func rank(_ object: Object) -> (Int64, Int, Int64, UInt64, String) {
            let pod = CoreV1.Pod(object)
            let pending = pod.status.conditions.first { $0.type == "PodResizePending" }
            return (
                ~(pod.spec.priority ?? 0), pod.status.qosClass == "Guaranteed" ? 0 : 1,
                pending?.lastTransitionTime?.seconds ?? .max,
                deferredAt[object.uid]?.nanoseconds ?? .max, object.uid
            )
        }
        return pods.sorted { rank($0) < rank($1) }
    }

    /// The Pod Security level that a Namespace enforces; nil if it allows everything.
    public static func enforcedLevel(of namespace: Object) -> String? {
        let level: String? = namespace.label("pod-security.kubernetes.io/enforce")
        return level == "privileged" ? nil : level
    }

    /// Whether somebody has chosen to let the Namespace's pods do everything.
    public static func isLabelledPrivileged(_ namespace: Object) -> Bool {
        namespace.label("pod-security.kubernetes.io/enforce") == "privileged"
    }
}

extension CoreV1.Sysctl {
    public var dottedName: String { name.replacing("/", with: ".") }
}
