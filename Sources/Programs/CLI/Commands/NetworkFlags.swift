import ArgumentParser
import ClusterDNS
import Hosts
import ServiceProxy

/// The flags of the Service proxy, DNS and ingress.
struct NetworkFlags: ParsableArguments {
    @Option(help: "Range of Service addresses, fixed at the first start. Usually 10.96.0.0/16.")
    var serviceCidr: String?

    @Option(help: "Range of pod addresses; each node gets a /24. Usually 10.244.0.0/16.")
    var clusterCidr: String?

    @Option(help: "How Services are routed: nftables (the default), iptables or ipvs.")
    var proxyMode: String?

    @Option(
        help: ArgumentHelp(
            "Resolver for names outside the cluster; repeatable. By default from /etc/resolv.conf.",
            valueName: "address[:port]"))
    var dnsUpstream: [String] = []

    @Option(
        help: ArgumentHelp(
            "Also open node ports on the host's addresses in these IPv4 ranges, or only on the"
                + " node's with `primary`. By default on all in iptables mode, else `primary`.",
            valueName: "cidr,..."))
    var nodeportAddresses: String?

    @Option(help: "Ingress HTTP port. By default 8080 on loopback, or 80 on a joined host.")
    var ingressPort: Int?

    @Option(help: "Ingress HTTPS port. By default 8443 on loopback, or 443 on a joined host.")
    var ingressTlsPort: Int?

    func validate() throws {
        let parsed: NetworkOptions = options
        if let serviceCidr, parsed.serviceRange == nil {
            throw ValidationError(
                "--service-cidr \(serviceCidr) is not an IPv4 unicast range from /12 to /28")
        }
        if let clusterCidr, parsed.clusterRange == nil {
            throw ValidationError(
                "--cluster-cidr \(clusterCidr) is not an IPv4 unicast range from /8 to /23")
        }
        if let proxyMode, parsed.proxyMode == nil {
            throw ValidationError("--proxy-mode \(proxyMode) is not nftables, iptables or ipvs")
        }
        do { try parsed.proxyMode?.checkHost() } catch {
            throw ValidationError("--proxy-mode \(proxyMode ?? ""): \(error)")
        }
        if let nodeportAddresses, parsed.nodePortRanges == nil {
            throw ValidationError(
                "--nodeport-addresses \(nodeportAddresses) is not `primary` or IPv4 ranges")
        }
        for text in dnsUpstream where DNSUpstream(text) == nil {
            throw ValidationError("--dns-upstream \(text) is not an IP address with optional port")
        }
        for (flag, port) in parsed.ingressPortFlags where !(1...65_535).contains(port) {
            throw ValidationError("\(flag) must be from 1 to 65535, not \(port)")
        }
        if let ingressPort, ingressPort == ingressTlsPort {
            throw ValidationError("--ingress-port and --ingress-tls-port must differ")
        }
    }

    var options: NetworkOptions {
        var options = NetworkOptions()
        options.serviceRange = serviceCidr.flatMap(NetworkOptions.serviceRange)
        options.clusterRange = clusterCidr.flatMap(NetworkOptions.clusterRange)
        options.proxyMode = proxyMode.flatMap(ProxyMode.init)
        options.nodePortRanges = nodeportAddresses.flatMap(NetworkOptions.nodePortRanges)
        options.dnsUpstreams = dnsUpstream.compactMap(DNSUpstream.init)
        options.ingressPort = ingressPort
        options.ingressTLSPort = ingressTlsPort
        return options
    }

    /// The same flags for a child process, which reads the rest from the data directory.
    var arguments: [String] {
        let ports: [String] = options.ingressPortFlags.map { "\($0)=\($1)" }
        let nodePorts: [String] = nodeportAddresses.map { ["--nodeport-addresses=\($0)"] } ?? []
        return ports + nodePorts + dnsUpstream.map { "--dns-upstream=\($0)" }
    }
}
