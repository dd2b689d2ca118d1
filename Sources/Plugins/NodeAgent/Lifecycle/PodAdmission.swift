import Basics
import Documents
import NodeResources
public import Objects
import Views

/// Decides whether this node runs a pod that was bound to it. Pure.
public enum PodAdmission {
    /// Sysctls that affect only the pod's own namespaces.
    private static let safeSysctls: Set<String> = [
        "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range",
        "net.ipv4.ip_local_reserved_ports", "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ping_group_range", "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_syncookies", "net.ipv4.tcp_wmem",
    ]

    /// The pod's peak requests: `cpu` in millicores and `memory` in bytes.
    public static func requests(of pod: Object) -> [String: Int64] {
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        var result: [String: Int64] = [:]
        for name in ["cpu", "memory"] {
            func amount(_ list: JSONObject) -> Int64 {
                let quantity: Quantity = Quantity(list[name]) ?? .zero
                return max(0, name == "cpu" ? quantity.milliValue : quantity.value)
            }
            var running: Int64 = 0
            var peak: Int64 = amount(spec.resources.requests)
            let initCount: Int = spec.initContainers.count
            for (index, container) in spec.allContainers.enumerated() {
                let sum: Int64 = running.saturatingAdd(amount(container.resources.requests))
                peak = max(peak, sum)
                if index >= initCount || container.restartPolicy == "Always" { running = sum }
            }
            result[name] = peak.saturatingAdd(amount(spec.overhead))
        }
        return result
    }

    /// Why the pod fails without starting, or nil. `free` is in the units of `requests`.
    public static func rejection(
        _ pod: Object, free: [String: Int64], isolation: RuntimeHost.Isolation
    ) -> RuntimeError? {
        for (name, amount) in requests(of: pod).sorted(by: { $0.key < $1.key }) {
            let left: Int64 = max(0, free[name] ?? 0)
            let unit: String = name == "cpu" ? "m" : " bytes"
            guard amount > left else { continue }
            return RuntimeError(
                "OutOf\(name)",
                "The pod requests \(amount)\(unit) of \(name); the node has \(left)\(unit) left")
        }
        guard isolation == .containers else { return nil }
        let spec: CoreV1.PodSpec = CoreV1.Pod(pod).spec
        for name in spec.securityContext.sysctls.map(\.dottedName) {
            let isShared: Bool = name.hasPrefix("net.") ? spec.hostNetwork : spec.hostIPC
            guard isShared || !safeSysctls.contains(name) else { continue }
            return RuntimeError("SysctlForbidden", "The sysctl \(name) could affect other pods")
        }
        // Running it anyway would give the pod more privileges than it asked for.
        guard spec.hostUsers == false else { return nil }
        return RuntimeError("UnsupportedField", "spec.hostUsers: user namespaces are not supported")
    }
}

extension CoreV1.Sysctl {
    var dottedName: String { name.replacing("/", with: ".") }
}
