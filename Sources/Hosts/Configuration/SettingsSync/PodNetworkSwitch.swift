import ClusterSettings
import Host
package import HostFiles
import Joining
import PluginParameters
import ServiceProxy
import Views

/// Takes a running cluster to another pod network.
///
/// Nodes say which ones they can use, and the setting changes only to one of those. Each host
/// copies it to `host.json`, and its supervisor restarts the agent and the network process.
package enum PodNetworkSwitch {
    private static let annotation: String = "martlet.io/pod-networks"

    /// What an agent adds to its Node.
    package static func annotations(of host: HostSettings, isDualStack: Bool) -> [String: String] {
        let usable = PodNetworkMode.allCases.filter {
            host.obstacle(to: $0, isDualStack: isDualStack) == nil
        }
        var all = [annotation: usable.map(\.rawValue).joined(separator: ",")]
        all[WireGuardContact.annotation] =
            host.wireGuard.flatMap(WireGuardContact.init(of:))?.description
        return all
    }

    /// Throws unless every host can follow.
    static func check(
        _ value: String, on host: HostSettings?, nodes: [CoreV1.Node]
    ) throws(HostError) {
        guard let host else {
            throw HostError("pod-network is for a cluster made with --cluster-init")
        }
        guard let mode = PodNetworkMode(rawValue: value) else {
            throw HostError("pod-network cannot be unset; set it to vxlan, direct or wireguard")
        }
        func refusal(_ reason: String) -> HostError {
            HostError("pod-network \(mode): \(reason)")
        }
        if let obstacle = host.obstacle(to: mode, isDualStack: false) { throw refusal(obstacle) }
        let unable: [String] = nodes.filter { node in
            let usable = node.metadata.annotations[annotation]?.split(separator: ",") ?? []
            return node.status.nodeInfo.kubeletVersion.hasSuffix("+martlet")
                && !usable.contains(value[...])
        }.map(\.metadata.name)
        guard !unable.isEmpty else { return }
        var needs =
            mode.isTunnel
            ? "with dual stack, an MTU of \(NetworkSettings.ipv6MTUMin + mode.overheadBytes)"
            : "an IPv6 address"
        if mode == .wireguard {
            needs = "wireguard-tools, the kernel's module or wireguard-go, and " + needs
        }
        throw refusal("\(unable.joined(separator: ", ")) cannot use it; each host needs \(needs)")
    }
}

extension HostSettings {
    /// Takes the cluster's pod network. Without that setting, the host keeps its own.
    mutating func follow(_ values: SettingValues) {
        guard let mode = PodNetworkMode(rawValue: values.text(.podNetwork)), mode != podNetwork
        else { return }
        use(mode)
    }
}
