import Basics
package import HostFiles
package import HostState
import Resources

extension KubernetesOptions {
    /// The ingress's ports on a joined host or in a local cluster. Nil for one that is off.
    package func ingressPorts(isJoined: Bool) -> (plain: Int?, tls: Int?) {
        let (plain, tls): (Int, Int) = isJoined ? (80, 443) : (8080, 8443)
        return (
            network.ingressPort ?? (network.ingressTLSPort == plain ? nil : plain),
            network.ingressTLSPort ?? (network.ingressPort == tls ? nil : tls)
        )
    }
}

extension NetworkSettings {
    /// The port of a joined host's agent. Nodes of a local cluster leave it to a real kubelet.
    package static let kubeletPort: Int = 10_250

    /// The ports of Martlet's processes on this host, whether or not they are running.
    package func servedPorts(
        _ layout: ClusterLayout, _ joined: HostSettings?, _ options: KubernetesOptions
    ) -> [HostPort] {
        var ports: [HostPort] = []
        func add(_ numbers: [Int?], at address: IPAddress?) {
            for case let number? in numbers {
                guard let port = UInt16(exactly: number), port > 0 else { continue }
                ports.append(HostPort(port, at: address))
            }
        }
        let loopback = IPAddress(ClusterLayout.Replica.loopback)
        for replica in layout.replicas where joined?.identity.role != .agent {
            let address: IPAddress? = IPAddress(replica.host) ?? loopback
            add([replica.apiPort], at: joined == nil ? address : nil)
            if layout.externalStore == nil {
                add([replica.storePort, replica.peerPort], at: address)
            }
        }
        if options.isEnabled(.ingress) {
            let (plain, tls) = options.ingressPorts(isJoined: joined != nil)
            add([plain, tls], at: joined == nil ? loopback : nil)
        }
        add([options.schedulerMetricsPort, options.proxyMetricsPort], at: loopback)
        if options.isEnabled(.proxy) {
            add([options.network.healthPort], at: joined == nil ? loopback : nil)
        }
        if joined != nil, let node = try? NodeSettings(arguments: options.kubeletArguments) {
            add([node.port ?? Self.kubeletPort], at: node.address.flatMap { IPAddress($0) })
        }
        let relay: Int? =
            joined == nil ? layout.replicas.first?.apiPort : Int(HostSettings.relayPort)
        add([relay], at: hostAddress)
        if options.isEnabled(.dns) {
            ports += [false, true].map { HostPort(53, isUDP: $0, at: hostAddress) }
        }
        if let port = joined?.tunnelPort { ports.append(HostPort(port, isUDP: true)) }
        return ports
    }
}
