package import APIServer
import Basics
import CMartlet
import ClusterDNS
package import ServiceProxy
package import Supervisor

/// The settings as the other components take them.
extension NetworkSettings {
    /// The names by which pods reach the API, for its certificate.
    var apiServerNames: [String] {
        [
            "kubernetes.default", "kubernetes.default.svc",
            "kubernetes.default.svc." + ClusterZone.domain, apiAddress.description,
            hostAddress.description,
        ]
    }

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

    package func systemNetwork(
        _ directory: DataDirectory, _ options: KubernetesOptions
    ) throws(CommandError) -> SystemNetwork {
        let layout: ClusterLayout = try directory.readLayout()
        var network = SystemNetwork(
            hostAddress: hostAddress, apiPort: layout.replicas[0].apiPort)
        if nameserver(options) == hostAddress { network.dnsServiceAddress = serviceRange.host(10) }
        if directory.isJoinedHost {
            network.apiPort = Int(HostSettings.relayPort)
        } else {
            for node in layout.nodes {
                network.podRanges[node] = podRange(ofNode: node).map { [$0] }
            }
        }
        return network
    }
}
