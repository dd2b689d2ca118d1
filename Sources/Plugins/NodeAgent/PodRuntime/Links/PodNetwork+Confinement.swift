import Basics
import CNode
import Documents
import Host
import HostState
import KernelState
import PluginParameters
import Views

extension SandboxConfiguration {
    /// Whether it is a `ConfinedPod`, whose containers have neither NET_RAW nor NET_ADMIN.
    package var isConfined: Bool {
        CoreV1.Pod(pod).metadata.annotations[ConfinedPod.annotation] != nil
    }
}

extension PodNetwork {
    /// Lets a confined pod ping without raw sockets, and keeps it from the loopback of the machine
    /// around a rootless cluster. Call this before its containers start. Blocking.
    package func confine(_ link: PodLink, of pod: SandboxConfiguration) throws {
        guard isIsolated, pod.isConfined, let namespace: String = namespace(of: link) else {
            return
        }
        let hasOwnRange: Bool = CoreV1.Pod(pod.pod).spec.securityContext.sysctls.contains {
            $0.name.hasSuffix("ping_group_range")
        }
        try Self.inNamespace(namespace) {
            if !hasOwnRange {
                // In a user namespace, the kernel takes only groups that are mapped.
                _ = ["0\t2147483647", "0\t65535"].contains {
                    KernelSettings.set("ipv4/ping_group_range", to: $0)
                }
            }
            guard OwnNamespaces.current != nil else { return }
            let code: Int32 = unsafe martlet_reject_ipv4(OwnNamespaces.hostAddress.bytes)
            guard code == 0 else {
                throw KernelError(
                    "cannot keep the pod from \(OwnNamespaces.hostName): \(errnoText(code))")
            }
        }
    }
}
