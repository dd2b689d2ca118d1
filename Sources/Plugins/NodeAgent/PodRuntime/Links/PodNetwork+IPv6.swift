import AgentCore
import Basics
import Glibc
import Host
import KernelState
import PluginParameters

/// Turns IPv6 off on the pods' interfaces in an IPv4 cluster, but not on their loopback.
///
/// The kernel gives every interface a link-local address. No NetworkPolicy of an IPv4 cluster sees
/// packets to it, so the pods of one bridge could reach each other there.
extension PodNetwork {
    private static let switchOfIPv6: String = "ipv6/conf/eth0/disable_ipv6"

    /// Call this before the pod's containers start. Blocking.
    package func disableUnusedIPv6(of pod: PodLink) throws {
        guard isIsolated, node.cni == nil, ipv6Range == nil else { return }
        guard let namespace: String = namespace(of: pod) else { return }
        do {
            try Self.inNamespace(namespace) {
                // A kernel without IPv6 lacks the setting.
                guard try Files.isPresent("/proc/sys/net/" + Self.switchOfIPv6) else { return }
                try KernelSettings.enable(Self.switchOfIPv6)
            }
        } catch {
            throw KernelError("cannot turn IPv6 off on the pod's interface: \(error)")
        }
    }

    /// Nil if the pod's link is gone, or is not on this node's bridge.
    func namespace(of pod: PodLink) -> String? {
        let link: String
        let namespace: String
        switch pod {
        case .named(let name, let pid): (link, namespace) = (name, Self.namespace(of: pid))
        case .ofSandbox(let id):
            // Without a record, the runtime has put the pod on a network of its own.
            guard let found = Attachments(bridge: bridge).sandbox(id), let path = found.namespace
            else { return nil }
            (link, namespace) = (found.link, path)
        }
        // Once the link is gone, the path may lead to another namespace, even the host's.
        return unsafe if_nametoindex(link) != 0 || errno != ENODEV ? namespace : nil
    }

    /// Turns IPv6 off for the pods that an earlier agent started, until the task is cancelled.
    func disableUnusedIPv6(
        of running: @Sendable () -> [(PodSandbox, PodLink)], _ kernel: KernelReconciler
    ) async {
        guard ipv6Range == nil else { return }
        var done: Set<String> = []
        await kernel.keep("the pods' IPv6 settings", watching: []) { _ in
            let pods: [(PodSandbox, PodLink)] = running()
            done.formIntersection(pods.map { $0.0.id })
            var failure: KernelError?
            for (pod, link) in pods where pod.ipv6.isEmpty && !done.contains(pod.id) {
                do {
                    try await onThread { try disableUnusedIPv6(of: link) }
                    done.insert(pod.id)
                } catch {
                    failure = KernelError("pod/\(pod.name) in \(pod.namespace): \(error)")
                }
            }
            if let failure { throw failure }
        }
    }
}
