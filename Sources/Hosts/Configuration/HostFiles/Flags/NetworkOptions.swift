package import Basics
import Objects
package import PluginParameters

/// What the network flags ask for. Nil means the remembered value or the default.
package struct NetworkOptions: Codable, Sendable, Equatable {
    package var serviceRange: IPNetwork?
    package var clusterRange: IPNetwork?
    package var ipv6ServiceRange: IPNetwork?
    package var ipv6ClusterRange: IPNetwork?
    package var proxyMode: ProxyMode?
    package var clusterDomain: String?
    package var tokenIssuers: [String]?
    package var nodePorts: ClosedRange<Int>?
    /// Where the host has further addresses with node ports.
    package var nodePortRanges: [IPNetwork]?
    package var dnsUpstreams: [DNSUpstream] = []
    package var ingressPort: Int?
    package var ingressTLSPort: Int?
    /// The PEM file with the certificate and key for names that have none of their own.
    package var defaultCertificatePath: String?
    /// The load balancers in front of the ingress, and whether they use the PROXY protocol.
    package var trustedProxies: [IPNetwork] = []
    package var readsProxyHeader: Bool = false
    /// 0 turns it off.
    package var healthPort: Int = 10_256

    package init() {}

    /// The ports that were asked for. Unlike the defaults, these must be free.
    package var ingressPortFlags: [(flag: String, port: Int)] {
        [("--ingress-port", ingressPort), ("--ingress-tls-port", ingressTLSPort)]
            .compactMap { flag, port in port.map { (flag, $0) } }
    }

    /// Splits `V4` or `V4,V6`.
    package static func families(of text: String) -> (ipv4: String, ipv6: String?) {
        guard let comma = text.firstIndex(of: ",") else { return (text, nil) }
        return (String(text[..<comma]), String(text[comma...].dropFirst()))
    }

    package static func serviceRange(_ text: String) -> IPNetwork? {
        range(text, 12...28)
    }

    package static func clusterRange(_ text: String) -> IPNetwork? { range(text, 8...23) }

    /// Parses `--cluster-domain`; nil if it is not valid, or leaves no room for a Service's name.
    package static func domain(_ text: String) -> String? {
        let name: String = (text.hasSuffix(".") ? String(text.dropLast()) : text).lowercased()
        let isValid: Bool =
            name.utf8.count <= 120 && NameRules.dnsSubdomain(name).isEmpty
            && name.split(separator: ".").allSatisfy { $0.utf8.count <= 63 }
        return isValid ? name : nil
    }

    /// Parses `--service-node-port-range`; nil if it is not valid.
    package static func nodePorts(_ text: String) -> ClosedRange<Int>? {
        let parts: [Substring] = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, let first = UInt16(parts[0]), let last = UInt16(parts[1]),
            first > 0, first <= last
        else { return nil }
        return Int(first)...Int(last)
    }

    /// Parses `--nodeport-addresses`; nil if it is not valid.
    package static func nodePortRanges(_ text: String) -> [IPNetwork]? {
        if text == "primary" { return [] }
        let parts: [Substring] = text.split(separator: ",", omittingEmptySubsequences: false)
        let ranges: [IPNetwork] = parts.compactMap { IPNetwork(String($0)) }
        return ranges.count == parts.count ? ranges : nil
    }

    /// Parses `--ingress-trusted-proxies`; nil if it is not valid.
    package static func trustedProxies(_ text: String) -> [IPNetwork]? {
        let parts: [Substring] = text.split(separator: ",", omittingEmptySubsequences: false)
        let ranges: [IPNetwork] = parts.map(String.init).compactMap {
            IPNetwork($0) ?? IPAddress($0).flatMap { IPNetwork($0, prefixLength: $0.bitWidth) }
        }
        return ranges.count == parts.count ? ranges : nil
    }

    private static func range(_ text: String, _ lengths: ClosedRange<Int>) -> IPNetwork? {
        let unusable: [String] = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3"]
        guard let range = IPNetwork(text), !range.base.isIPv6, lengths.contains(range.prefixLength),
            !unusable.compactMap({ IPNetwork($0) }).contains(where: range.overlaps)
        else { return nil }
        return range
    }
}
