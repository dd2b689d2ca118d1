package import APIServer
import AddressRecords
import Basics
import CMartlet
import ClusterDNS
import Controllers
package import Host
package import HostFiles
import Joining
package import PluginParameters
import PodRuntime
package import ServiceProxy
import Supervisor

/// The settings as the other components take them.
extension NetworkSettings {
    package func topology(_ layout: ClusterLayout) -> HostTopology {
        let nodes: [HostTopology.Node] = layout.nodes.compactMap { name in
            podRange(ofNode: name).map {
                HostTopology.Node(name: name, address: $0.host(1), podRange: $0)
            }
        }
        var host = HostTopology(
            serviceRange: serviceRange, clusterRange: clusterRange, hostAddress: hostAddress,
            nodes: nodes)
        let external = IPAddress(v4: martlet_net_host_address())
        host.externalAddress = external.isLoopback ? nil : external
        return host
    }

    /// The IPv6 counterpart of a topology; nil in an IPv4 cluster.
    package func ipv6Topology(beside first: HostTopology, _ joined: HostSettings?) -> HostTopology?
    {
        guard let ipv6 else { return nil }
        let nodes: [HostTopology.Node] = first.nodes.compactMap { node in
            podRanges.ipv6Range(matching: node.podRange).map {
                HostTopology.Node(
                    name: node.name, address: joined?.ipv6Address ?? $0.host(1), podRange: $0)
            }
        }
        var host = HostTopology(
            serviceRange: ipv6.service, clusterRange: ipv6.cluster,
            hostAddress: ipv6.cluster.host(1), nodes: nodes)
        host.externalAddress = first.externalAddress.flatMap(HostLink.holding)?.ipv6Addresses.first
        if first.sourceAddress != nil { host.sourceAddress = nodes.first?.address }
        host.hasForeignPodInterfaces = first.hasForeignPodInterfaces
        host.publicAddress = joined?.externalIPv6Address
        host.servedPorts = first.servedPorts
        return host
    }

    /// Under `martlet up`, Services get addresses of the pod range's first /24, which no node has,
    /// and Gateways get loopback addresses. The API's port keeps two clusters' apart.
    func poolSource(_ hostFiles: StoredHost) throws(HostError) -> PoolSource {
        if hostFiles.isJoined { return .stored }
        let layout: ClusterLayout = try hostFiles.layout
        let port = UInt32(max(1, UInt16(clamping: layout.replicas.first?.apiPort ?? 1)))
        let loopback = IPNetwork(IPAddress(v4: 127 << 24 | port << 8), prefixLength: 24)
        let routed = IPNetwork(clusterRange.host(128), prefixLength: 25)
        return .local(
            services: AddressPool([routed].compactMap { $0 }),
            gateways: AddressPool([loopback].compactMap { $0 }))
    }

    /// What a node's runtime needs beside its IPv4 pod range.
    package func nodeNetwork(ofNode name: String, _ joined: HostSettings?) -> NodeNetwork {
        var network: NodeNetwork = joined?.nodeNetwork ?? NodeNetwork()
        let range: IPNetwork? = joined?.identity.podCIDR ?? podRange(ofNode: name)
        network.ipv6Range = range.flatMap(podRanges.ipv6Range)
        if joined == nil, Self.isPrivileged, let link = HostLink.uplink() {
            network.mtu = min(max(link.mtu, ipv6 == nil ? 576 : Self.ipv6MTUMin), 65_535)
        }
        return network
    }

    package func systemNetwork(
        _ hostFiles: StoredHost, _ options: KubernetesOptions
    ) throws(HostError) -> SystemNetwork {
        let layout: ClusterLayout = try hostFiles.layout
        var network = SystemNetwork(
            hostAddress: hostAddress, apiPort: layout.replicas[0].apiPort)
        if nameserver(options) == hostAddress { network.dnsServiceAddress = serviceRange.host(10) }
        if hostFiles.isJoined {
            network.apiPort = Int(HostSettings.relayPort)
        } else {
            for node in layout.nodes {
                network.podRanges[node] = podRange(ofNode: node).map(podRanges.all)
            }
        }
        return network
    }
}
