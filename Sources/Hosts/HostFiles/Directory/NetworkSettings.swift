package import Basics
import CMartlet
import Documents
package import Host
package import PluginParameters

/// The cluster's address ranges, remembered in `DATA-DIR/network.json`.
package struct NetworkSettings: Sendable, Hashable {
    /// Of a dual-stack cluster. An IPv4 cluster has format 1.
    private static let formatVersion: Int64 = 2
    package static let ipv6MTUMin: Int64 = 1_280

    /// Whether this process may create interfaces and packet rules.
    package static let isPrivileged: Bool = martlet_can_isolate()
    /// Whether `hostAddress` can exist.
    package static var hasHostAddress: Bool { isPrivileged && HostProgram.find("ip") != nil }

    /// The defaults apply to a directory without the file, whose Services are in 10.96.0.0/16.
    package var serviceRange: IPNetwork = NetworkSettings.privateRange(96)
    package var clusterRange: IPNetwork = NetworkSettings.privateRange(244)
    /// A range that the user did not name is replaced when something else on the host uses it.
    package var isClusterRangeFixed: Bool = false
    package var proxyMode: ProxyMode = .nftables
    /// Nil in an IPv4 cluster.
    package var ipv6: IPv6Ranges?

    package init() {}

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
            "kubernetes.default", "kubernetes.default.svc",
            "kubernetes.default.svc." + NetworkConstants.clusterDomain, apiAddress.description,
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

    package static func path(in directory: DataDirectory) -> String {
        directory.path + "/network.json"
    }

    static func file(in directory: DataDirectory) -> StateFile<NetworkSettings> {
        StateFile(path(in: directory), formatMax: formatVersion) { try parse($0) }
    }

    private static func parse(_ json: JSON) throws -> NetworkSettings {
        func field<Value>(_ key: String, _ parse: (String) -> Value?) throws(HostError) -> Value {
            guard let value = json[key]?.stringValue.flatMap(parse) else {
                throw HostError("bad \(key)")
            }
            return value
        }
        var settings = NetworkSettings()
        settings.serviceRange = try field("serviceCIDR", NetworkOptions.serviceRange)
        settings.clusterRange = try field("clusterCIDR", NetworkOptions.clusterRange)
        settings.isClusterRangeFixed =
            try json.optionalField("clusterCIDRFixed", \.boolValue) ?? false
        settings.proxyMode = try field("proxyMode", ProxyMode.init)
        if json["format"]?.intValue ?? 1 > 1 {
            settings.ipv6 = IPv6Ranges(
                service: try field("serviceCIDRv6", IPv6Ranges.serviceRange),
                cluster: try field("clusterCIDRv6", IPv6Ranges.clusterRange))
        }
        return settings
    }

    package func write(to directory: DataDirectory) throws(HostError) {
        var json: JSON = [
            "format": .integer(ipv6 == nil ? 1 : Self.formatVersion),
            "serviceCIDR": .string(serviceRange.description),
            "clusterCIDR": .string(clusterRange.description),
            "clusterCIDRFixed": .bool(isClusterRangeFixed),
            "proxyMode": .string(proxyMode.rawValue),
        ]
        json["serviceCIDRv6"] = ipv6.map { .string($0.service.description) }
        json["clusterCIDRv6"] = ipv6.map { .string($0.cluster.description) }
        try Files.save(Self.path(in: directory), json.bytes() + [0x0a], mode: 0o600)
    }
}

extension IPNetwork {
    /// For offsets below 16, which every accepted range has.
    package func host(_ offset: UInt128) -> IPAddress { address(at: offset) ?? base }
}
