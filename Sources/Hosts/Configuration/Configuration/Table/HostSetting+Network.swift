import Basics
import HostFiles
import Objects
import PluginParameters

extension HostSetting {
    /// The settings of the address ranges, the Service proxy, DNS and the ingress.
    static let ofNetwork: [HostSetting] = section(
        .network, proxy + ingress.map { $0.needs(.network, .ingress) } + [classes])

    private static let proxy: [HostSetting] = [
        HostSetting(
            "service-cidr", \.kubernetes.network.serviceRanges,
            ranges(
                ipv4: (NetworkOptions.serviceRange, "/12 to /28"),
                ipv6: (IPv6Ranges.serviceRange, "/64 to /124")),
            "Range of Service addresses, fixed at the first start. Usually 10.96.0.0/16."
                + " For dual stack, V4,V6."
        ).needs(.supervisor).kept { [try $0.network.serviceCIDR] },
        HostSetting(
            "cluster-cidr", \.kubernetes.network.clusterRanges,
            ranges(
                ipv4: (NetworkOptions.clusterRange, "/8 to /23"),
                ipv6: (IPv6Ranges.clusterRange, "/32 to /63")),
            "Range of pod addresses; each node gets a /24. Usually 10.244.0.0/16."
                + " For dual stack, V4,V6; each node also gets a /64."
        ).needs(.supervisor).kept {
            [try $0.network.clusterRanges.map(\.description).joined(separator: ",")]
        },
        HostSetting(
            "cluster-domain", \.kubernetes.network.clusterDomain,
            .one(NetworkOptions.domain) { " \($0) is not a DNS name of at most 120 characters" }
                .named("domain"),
            "DNS domain of Services and pods. By default cluster.local."
        ).needs(.supervisor).kept { [try $0.network.domain] },
        HostSetting(
            "service-node-port-range", \.kubernetes.network.nodePorts,
            .one(NetworkOptions.nodePorts) { " is FIRST-LAST within 1-65535, not \($0)" }
                .named("first-last"),
            "Ports that Services get as node ports. By default 30000-32767."
        ).of(.sharedForServers).needs(.supervisor, .controlPlane).kept {
            try $0.network.nodePorts.map { ["\($0.lowerBound)-\($0.upperBound)"] } ?? []
        }.forgotten { $0.network?.nodePorts = nil },
        HostSetting(
            "proxy-mode", \.kubernetes.network.proxyMode,
            .one(ProxyMode.init) { " \($0) is not nftables, iptables or ipvs" },
            "How Services are routed: nftables (the default), iptables or ipvs."
        ).needs(.supervisor, .network).kept {
            [try $0.network.proxyMode.rawValue]
        },
        HostSetting(
            "dns-upstream", \.kubernetes.network.dnsUpstreams,
            FlagSyntax<DNSUpstream>.checked(upstream).named("[domain=]address[:port]").each,
            "Resolver for names outside the cluster, or for those in one domain; repeatable."
                + " By default from /etc/resolv.conf."
        ).needs(.network),
        HostSetting(
            "nodeport-addresses", \.kubernetes.network.nodePortRanges,
            .one(NetworkOptions.nodePortRanges) { " \($0) is not `primary` or address ranges" }
                .named("cidr,..."),
            "Also open node ports on the host's addresses in these ranges, or only on the"
                + " node's with `primary`. By default on all in iptables mode, else `primary`."
        ).needs(.network, .proxy),
        HostSetting(
            "proxy-health-port", \.kubernetes.network.healthPort, port(from: 0),
            "Port of the proxy's /healthz and /livez; 0 turns it off. By default 10256."
        ).needs(.network, .proxy),
    ]

    private static let ingress: [HostSetting] = [
        HostSetting(
            "ingress-port", \.kubernetes.network.ingressPort, port(from: 1),
            "Ingress HTTP port. By default 8080 on loopback, or 80 on a joined host."),
        HostSetting(
            "ingress-tls-port", \.kubernetes.network.ingressTLSPort, port(from: 1),
            "Ingress HTTPS port. By default 8443 on loopback, or 443 on a joined host."),
        HostSetting(
            "ingress-default-certificate", \.kubernetes.network.defaultCertificatePath, .file,
            "PEM file with a certificate and its key, for hosts that have no TLS Secret."),
        HostSetting(
            "ingress-trusted-proxies", \.kubernetes.network.trustedProxies,
            .one(NetworkOptions.trustedProxies) { " \($0) is not a list of addresses or ranges" }
                .named("cidr,..."),
            "Load balancers whose X-Forwarded-For, -Proto and -Port the ingress believes."),
        HostSetting(
            "ingress-proxy-protocol", \.kubernetes.network.readsProxyHeader, .toggle,
            "Require a PROXY protocol header on connections from --ingress-trusted-proxies."),
    ]

    private static let classes: HostSetting = HostSetting(
        "ingress-class", \.ingressClasses,
        FlagSyntax<String>.checked(ingressClass).named("name").each,
        "Also serve the Ingresses of this class, such as nginx; repeatable."
    ).of(.servers).live.needs(.supervisor, .ingress)

    private typealias RangeRule = (parse: @Sendable (String) -> IPNetwork?, lengths: String)

    /// Reads `V4` or `V4,V6`.
    private static func ranges(ipv4: RangeRule, ipv6: RangeRule) -> FlagSyntax<[IPNetwork]> {
        .checked { (text, flag) throws(FlagError) in
            let (first, second): (String, String?) = NetworkOptions.families(of: text)
            guard let range: IPNetwork = ipv4.parse(first) else {
                let hint = text.contains(":") ? "; an IPv6 range comes second, as in V4,V6" : ""
                throw FlagError(
                    "--\(flag) \(text) is not an IPv4 unicast range from \(ipv4.lengths)" + hint)
            }
            guard let second else { return [range] }
            guard let other: IPNetwork = ipv6.parse(second) else {
                throw FlagError(
                    "--\(flag) \(text) does not end in an IPv6 unicast range from \(ipv6.lengths)")
            }
            return [range, other]
        }
    }

    private static func port(from lowest: Int) -> FlagSyntax<Int> {
        .integer(lowest...65_535) { " must be from \(lowest) to 65535, not \($0)" }
    }

    private static func upstream(_ text: String, flag: String) throws(FlagError) -> DNSUpstream {
        guard let upstream = DNSUpstream(flag: text) else {
            throw FlagError(
                "--\(flag) \(text) is not an IP address with optional port, or DOMAIN=ADDRESS")
        }
        let domain: String = upstream.domain
        // Active Directory has zones such as _msdcs.
        guard domain.isEmpty || NameRules.dnsSubdomain(domain.replacing("_", with: "x")).isEmpty
        else { throw FlagError("--\(flag) \(text): \(domain) is not a domain name") }
        return upstream
    }

    private static func ingressClass(_ name: String, flag: String) throws(FlagError) -> String {
        guard let problem: String = NameRules.dnsSubdomain(name).first else { return name }
        throw FlagError("--\(flag) \(name): \(problem)")
    }
}

// Each of these flags fills one field for each address family.
extension NetworkOptions {
    fileprivate var serviceRanges: [IPNetwork] {
        get { [serviceRange, ipv6ServiceRange].compactMap { $0 } }
        set { (serviceRange, ipv6ServiceRange) = (newValue.first, newValue.dropFirst().first) }
    }

    fileprivate var clusterRanges: [IPNetwork] {
        get { [clusterRange, ipv6ClusterRange].compactMap { $0 } }
        set { (clusterRange, ipv6ClusterRange) = (newValue.first, newValue.dropFirst().first) }
    }
}
