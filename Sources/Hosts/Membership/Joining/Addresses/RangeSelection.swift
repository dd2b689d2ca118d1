package import Basics
package import Host
package import HostFiles
import HostPlan
import HostState
import KernelRoutes
import KernelState
import Kinds
package import PluginParameters
import Supervisor

/// Chooses ranges that neither the host nor another cluster on it uses.
package struct RangeSelection {
    private let routes: [KernelRoute]
    private let nameservers: [DNSUpstream] = DNSUpstream.ofHost()

    /// `ownRanges` are routed by bridges that a runtime's CNI plugins made for this cluster.
    package init(ignoring ownRanges: [IPNetwork] = []) {
        routes = KernelRoute.all().filter {
            $0.belongsToCluster || !ownRanges.contains($0.destination)
        }
    }

    /// The settings for this run. The ranges stay reserved until the process ends.
    package func settings(
        for hostFiles: StoredHost, _ options: NetworkOptions, nodeCount: Int
    ) throws(HostError) -> NetworkSettings {
        let isRemembered: Bool = hostFiles.hasNetwork
        var settings: NetworkSettings = try hostFiles.network
        settings.adoptModes(options)
        if isRemembered, hostFiles.hasLayout { try settings.requireDomain(options) }
        settings.clusterDomain = options.clusterDomain ?? settings.clusterDomain
        if let asked = options.serviceRange {
            guard !isRemembered || asked == settings.serviceRange else {
                throw HostError(
                    "--service-cidr \(asked): the Services of this cluster are in"
                        + " \(settings.serviceRange), which cannot be changed")
            }
            settings.serviceRange = asked
        } else if !isRemembered, !hostFiles.hasLayout {
            settings.serviceRange = try unusedRange(
                Array(96...127), avoiding: options.clusterRange, flag: "--service-cidr")
        }
        // Sharing a Service range is allowed. The reservation only steers new clusters away.
        _ = Self.reserve(settings.serviceRange)

        if let asked = options.clusterRange {
            settings.clusterRange = asked
            settings.isClusterRangeFixed = true
        }
        if settings.isClusterRangeFixed {
            if let conflict = reservePodRange(of: settings) {
                throw HostError("--cluster-cidr \(settings.clusterRange) overlaps \(conflict)")
            }
        } else if !isRemembered || reservePodRange(of: settings) != nil {
            settings.clusterRange = try unusedRange(
                Array(244...255) + Array(128...243), avoiding: settings.serviceRange,
                flag: "--cluster-cidr")
        }
        try settings.adoptIPv6(options, mayAdd: true)
        try settings.checkIPv6(options, isUsable: NetworkSettings.isIPv6Usable)
        if let range = settings.ipv6?.cluster,
            let conflict = reserve(range, among: KernelRoute.all(.ipv6), for: settings)
        {
            throw HostError("--cluster-cidr \(range) overlaps \(conflict)")
        }
        let capacity: Int = settings.podRanges.capacity
        guard nodeCount <= capacity else {
            throw HostError(
                "--cluster-cidr \(settings.clusterRange) has room for \(counted(capacity, "node")),"
                    + " not for \(nodeCount): the host and each node need a /24")
        }
        return settings
    }

    /// Steers new clusters away from the ranges of a stopped one, until this process ends.
    package static func reserveRanges(of hostFiles: StoredHost) throws(HostError) {
        guard hostFiles.hasNetwork else { return }
        let settings: NetworkSettings = try hostFiles.network
        for range in [settings.serviceRange, settings.clusterRange] { _ = reserve(range) }
    }

    /// Returns what is in the way, if anything. The cluster's own routes may have survived a crash.
    private func reservePodRange(of settings: NetworkSettings) -> String? {
        let range: IPNetwork = settings.clusterRange
        if range.overlaps(settings.serviceRange) {
            return "the Service range \(settings.serviceRange)"
        }
        return reserve(range, among: routes, for: settings)
    }

    private func reserve(
        _ range: IPNetwork, among routes: [KernelRoute], for settings: NetworkSettings
    ) -> String? {
        for route in routes where route.conflicts(with: range) {
            let isOtherCluster: Bool =
                route.interface.hasPrefix(NetworkSettings.interfacePrefix)
                && route.interface != settings.interfaceName
            if isOtherCluster || !route.belongsToCluster {
                return "the route to \(route.destination) on \(route.interface)"
            }
        }
        return Self.reserve(range) ? nil : "a range of another cluster on this host"
    }

    private func unusedRange(
        _ numbers: [UInt8], avoiding other: IPNetwork?, flag: String
    ) throws(HostError) -> IPNetwork {
        for number in numbers {
            let range: IPNetwork = NetworkSettings.privateRange(number)
            guard other?.overlaps(range) != true,
                !routes.contains(where: { $0.conflicts(with: range) }),
                !nameservers.contains(where: { range.contains($0.address) })
            else { continue }
            if Self.reserve(range) { return range }
        }
        throw HostError("all default address ranges are in use; choose one with \(flag)")
    }

    /// Claims the range by name, so that clusters which start at the same
    /// moment choose differently. Like routes, these names belong to the network namespace.
    private static func reserve(_ range: IPNetwork) -> Bool {
        HostClaim.take("range/\(range.base)") != nil
    }
}

extension NetworkSettings {
    /// A process without privileges configures no addresses, and so needs nothing of the kernel.
    static var isIPv6Usable: Bool { KernelSettings.hasIPv6 || !isPrivileged }
}

extension DNSUpstream {
    package static func ofHost() -> [DNSUpstream] {
        ofHost { try? Files.readTextIfPresent($0) }
    }
}
