package import Basics
import CMartlet
import Host
import Kinds
package import PluginParameters

/// The cluster's address ranges, and how its Services are routed.
package struct NetworkSettings: Codable, Sendable, Hashable {
    private enum CodingKeys: String, CodingKey {
        case proxyMode, ipv6, clusterDomain, tokenIssuers, nodePorts
        case serviceRange = "serviceCIDR"
        case clusterRange = "clusterCIDR"
        case isClusterRangeFixed = "clusterCIDRFixed"
    }

    package static let ipv6MTUMin: Int64 = 1_280

    /// Whether this process may create interfaces and packet rules.
    package static let isPrivileged: Bool = martlet_can_isolate()
    /// Whether `hostAddress` can exist.
    package static var hasHostAddress: Bool { isPrivileged && HostProgram.find("ip") != nil }

    package var serviceRange: IPNetwork = NetworkSettings.privateRange(96)
    package var clusterRange: IPNetwork = NetworkSettings.privateRange(244)
    /// A range that the user did not name is replaced when something else on the host uses it.
    package var isClusterRangeFixed: Bool = false
    package var proxyMode: ProxyMode = .nftables
    /// Nil in an IPv4 cluster.
    package var ipv6: IPv6Ranges?
    // These three are nil for the default.
    package var clusterDomain: String?
    package var tokenIssuers: [String]?
    package var nodePorts: ClosedRange<Int>?

    package init() {}

    /// The DNS domain of Services and pods.
    package var domain: String { clusterDomain ?? NetworkConstants.clusterDomain }
    /// Those of ServiceAccount tokens. New tokens name the first.
    package var issuers: [String] { (tokenIssuers ?? []) + ["https://" + apiName] }
    package var nodePortRange: ClosedRange<Int> { nodePorts ?? ServiceDefaults.nodePorts }
    /// The API's full name in the cluster's DNS.
    package var apiName: String { "kubernetes.default.svc." + domain }

    /// One for each family, IPv4 first.
    package var serviceRanges: [IPNetwork] { [serviceRange, ipv6?.service].compactMap { $0 } }
    package var clusterRanges: [IPNetwork] { [clusterRange, ipv6?.cluster].compactMap { $0 } }
    /// As `--service-cidr` gives them.
    package var serviceCIDR: String { serviceRanges.map(\.description).joined(separator: ",") }
    package var podRanges: PodRanges { PodRanges(clusterRange, ipv6: ipv6?.cluster) }

    /// The ranges in which the host's addresses have node ports without `--nodeport-addresses`.
    package var defaultNodePortRanges: [IPNetwork] {
        guard proxyMode == .iptables else { return [] }
        return ["0.0.0.0/0", "::/0"].compactMap { IPNetwork($0) }
    }

    /// Has room for the most simulated nodes. No packet goes there, so it need not be unused.
    package static let simulatedRange: IPNetwork = privateRange(160, prefixLength: 11)

    /// `10.N.0.0/16`
    package static func privateRange(_ number: UInt8, prefixLength: Int = 16) -> IPNetwork {
        let base = IPAddress(v4: 10 << 24 | UInt32(number) << 16)
        guard let range = IPNetwork(base, prefixLength: prefixLength) else {
            preconditionFailure("no /\(prefixLength)")
        }
        return range
    }

    package var hostAddress: IPAddress { clusterRange.host(1) }
    var apiAddress: IPAddress { serviceRange.host(1) }
    /// No two running clusters share a pod range, so it also names their interfaces and tables.
    package var interfaceName: String { Self.interfaceName(for: clusterRange) }
    package var tableName: String { "martlet-\(clusterRange.base)" }

    package static let interfacePrefix: String = NetworkConstants.interfacePrefix + "h"

    package static func interfaceName(for range: IPNetwork) -> String {
        interfacePrefix + range.base.bytes.hex
    }

    /// The names by which pods reach the API, for its certificate.
    package var apiServerNames: [String] {
        [
            "kubernetes.default", "kubernetes.default.svc", apiName, apiAddress.description,
            hostAddress.description,
        ]
    }

    package func podRange(ofNode name: String) -> IPNetwork? {
        podRanges.range(ofNode: name)
    }

    /// What pods use; nil for the host's own. A replacement for our server gets the usual address.
    package func nameserver(_ options: KubernetesOptions) -> IPAddress? {
        guard Self.hasHostAddress else { return nil }
        return options.isEnabled(.dns) ? hostAddress : serviceRange.host(10)
    }

    /// Throws for a stored range that no flag could have given.
    func check() throws(HostError) {
        let accepted: [IPNetwork?] = [
            NetworkOptions.serviceRange("\(serviceRange)"),
            NetworkOptions.clusterRange("\(clusterRange)"),
            ipv6.flatMap { IPv6Ranges.serviceRange("\($0.service)") },
            ipv6.flatMap { IPv6Ranges.clusterRange("\($0.cluster)") },
        ]
        guard accepted == [serviceRange, clusterRange, ipv6?.service, ipv6?.cluster] else {
            throw HostError("the field network has an invalid range")
        }
        guard NetworkOptions.domain(domain) == domain,
            nodePortRange.clamped(to: 1...65_535) == nodePortRange
        else { throw HostError("the field network has an invalid domain or range of node ports") }
    }
}

extension IPNetwork {
    /// For offsets below 16, which every accepted range has.
    package func host(_ offset: UInt128) -> IPAddress { address(at: offset) ?? base }
}
