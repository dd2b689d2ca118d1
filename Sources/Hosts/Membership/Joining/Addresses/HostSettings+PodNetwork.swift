package import HostFiles
package import PluginParameters
import ServiceProxy

extension HostSettings {
    /// Takes a pod network, with a key if it needs one. The processes use it from their next start.
    package mutating func use(_ mode: PodNetworkMode) {
        podNetwork = mode
        if mode == .wireguard, wireGuard.flatMap(WireGuardContact.init(of:)) == nil {
            wireGuard = .make()
        }
    }

    /// Why this host cannot use a pod network, or nil.
    package func obstacle(to mode: PodNetworkMode, isDualStack: Bool) -> String? {
        guard (mode == .cni) == (podNetwork == .cni) else {
            return "the cluster uses \(podNetwork), and cannot be changed from or to cni"
        }
        let left = max(mtu, 576) - mode.overheadBytes
        if isDualStack, left < NetworkSettings.ipv6MTUMin {
            return "the link of \(identity.address) leaves pods an MTU of \(left),"
                + " and IPv6 needs \(NetworkSettings.ipv6MTUMin)"
        }
        if isDualStack, !mode.isTunnel, ipv6Address == nil {
            return "it needs an IPv6 address on this host; see --node-ip"
        }
        return mode == .wireguard ? WireGuardDevice.obstacle : nil
    }
}
