import Basics
package import Host
package import HostFiles
package import Migration
import PluginParameters

/// The settings with which a cluster that moves in stays itself. Pure.
package struct ImportedSettings {
    /// For a dual-stack cluster whose objects do not tell the IPv6 range of its pods.
    private static let ipv6PodRange: String = "fd00:10:244::/56"

    /// The old cluster's, unless a flag of the first server says otherwise.
    package private(set) var network: NetworkSettings = NetworkSettings()
    /// The old API server's names that Martlet's certificate would lack.
    package private(set) var serverNames: [String] = []
    /// The components whose jobs the old cluster's workloads go on doing.
    package private(set) var leftToWorkloads: [KubernetesOptions.Component] = []
    /// What does not stay as it was.
    package private(set) var losses: [String] = []

    /// Throws if the Services could not keep their addresses.
    ///
    /// - Parameters:
    ///   - names: those in the old API server's certificate; nil without its CA.
    ///   - options: those of the first server; nil for a local cluster.
    package init(
        _ conversion: UpstreamImport, serverNames names: [String]?, _ options: HostOptions?
    )
        throws(HostError)
    {
        let asked: NetworkOptions = options?.kubernetes.network ?? NetworkOptions()
        try takeRanges(of: conversion.old, asked)
        takeNames(of: conversion.old, asked)
        if conversion.hasDormantPolicies, options?.kubernetes.isEnabled(.networkPolicy) != false {
            losses.append(
                "connections that the NetworkPolicies forbid, which the old cluster did not"
                    + " enforce; correct them, or give --disable network-policy")
        }
        guard let options else { return }
        let usual: [String] =
            network.apiServerNames + ["kubernetes", "localhost", "127.0.0.1", "::1"]
        serverNames = (names ?? []).filter { !usual.contains($0) }
        let lacking: [String] = serverNames.filter { !options.tlsNames.contains($0) }
        if !options.tlsNames.isEmpty, !lacking.isEmpty {
            losses.append(
                "kubeconfigs that name \(lacking.joined(separator: ", ")), unless that is this"
                    + " host; add such names to --tls-san")
        }
        if !conversion.findings.webPortHolders.isEmpty, asked.ingressPortFlags.isEmpty {
            leftToWorkloads.append(.ingress)
        }
        if conversion.findings.hasMetalLB { leftToWorkloads.append(.loadBalancer) }
    }

    /// A workload stays if the flags turn off what would replace it.
    package static func partsToReplace(under options: HostOptions) -> Set<ReplacedPart> {
        let isEnabled: (KubernetesOptions.Component) -> Bool = options.kubernetes.isEnabled
        return Set(ReplacedPart.allCases).filter { part in
            switch part {
            case .podNetwork, .chainedPlugins: options.podNetwork != .cni
            case .dns: isEnabled(.dns)
            case .proxy: isEnabled(.proxy)
            case .localStorage: isEnabled(.localStorage)
            // Those of k3s are made by a controller that stays behind.
            case .loadBalancer, .metrics: true
            }
        }
    }

    /// Completes the options of the first server, as if these settings were among its flags.
    package func apply(to options: inout HostOptions) {
        var asked: NetworkOptions = options.kubernetes.network
        (asked.serviceRange, asked.clusterRange) = (network.serviceRange, network.clusterRange)
        asked.ipv6ServiceRange = network.ipv6?.service ?? asked.ipv6ServiceRange
        asked.ipv6ClusterRange = network.ipv6?.cluster ?? asked.ipv6ClusterRange
        asked.clusterDomain = network.clusterDomain
        (asked.tokenIssuers, asked.nodePorts) = (network.tokenIssuers, network.nodePorts)
        options.kubernetes.network = asked
        if options.tlsNames.isEmpty { options.tlsNames = serverNames }
    }

    private mutating func takeRanges(of old: OldCluster, _ asked: NetworkOptions) throws(HostError)
    {
        guard old.serviceRanges.isEmpty || old.serviceRanges.contains(where: { !$0.base.isIPv6 })
        else { throw HostError("the old cluster has only IPv6, and Martlet needs IPv4 too") }
        let services = try Self.serviceRange(of: old, isIPv6: false, asked: asked.serviceRange)
        network.serviceRange = services ?? network.serviceRange
        if services == nil {
            losses.append(
                "Services outside \(network.serviceRange), because the file names no range for"
                    + " them; give --service-cidr")
        }
        let pods: IPNetwork? = old.podRange(isIPv6: false)
        // Kubernetes lets the two ranges overlap, but Martlet does not.
        let usable: IPNetwork? = [pods, network.clusterRange]
            .compactMap { $0.flatMap { NetworkOptions.clusterRange("\($0)") } }
            .first { !$0.overlaps(network.serviceRange) }
        guard let first: IPNetwork = asked.clusterRange ?? usable else {
            throw HostError("give --cluster-cidr with a range outside \(network.serviceRange)")
        }
        network.clusterRange = first
        noteChange(ofPods: pods, to: network.clusterRange)

        guard
            let second = try Self.serviceRange(of: old, isIPv6: true, asked: asked.ipv6ServiceRange)
        else { return }
        // Each /24 of the IPv4 range needs a /64.
        let lengthMax: Int = network.clusterRange.prefixLength + 40
        let ipv6Pods: IPNetwork? = old.podRange(isIPv6: true)
        let candidates: [IPNetwork] = [ipv6Pods, IPNetwork(Self.ipv6PodRange)].compactMap { range in
            range.flatMap {
                IPv6Ranges.clusterRange("\($0.base)/\(min($0.prefixLength, lengthMax))")
            }
        }
        guard
            let chosen = asked.ipv6ClusterRange ?? candidates.first(where: { !$0.overlaps(second) })
        else { throw HostError("give --cluster-cidr with an IPv6 range outside \(second)") }
        network.ipv6 = IPv6Ranges(service: second, cluster: chosen)
        noteChange(ofPods: ipv6Pods, to: chosen)
    }

    private static func serviceRange(of old: OldCluster, isIPv6: Bool, asked: IPNetwork?)
        throws(HostError) -> IPNetwork?
    {
        guard let range = old.serviceRanges.first(where: { $0.base.isIPv6 == isIPv6 }) else {
            return asked
        }
        if let asked, asked != range {
            throw HostError("--service-cidr \(asked): the old cluster's Services are in \(range)")
        }
        let parse = isIPv6 ? IPv6Ranges.serviceRange : NetworkOptions.serviceRange
        guard parse("\(range)") != nil else {
            throw HostError("the old cluster's Services are in \(range), which Martlet cannot use")
        }
        return range
    }

    private mutating func noteChange(ofPods old: IPNetwork?, to new: IPNetwork) {
        guard let old, old != new else { return }
        losses.append("rules that name the pod range \(old), which becomes \(new)")
    }

    private mutating func takeNames(of old: OldCluster, _ asked: NetworkOptions) {
        let domain: String? = old.domain.flatMap(NetworkOptions.domain)
        network.clusterDomain = asked.clusterDomain ?? domain
        if let named: String = old.domain, domain != network.domain {
            losses.append("names in the domain \(named), which becomes \(network.domain)")
        }
        network.nodePorts = asked.nodePorts ?? old.nodePortRange.flatMap(NetworkOptions.nodePorts)
        network.tokenIssuers = asked.tokenIssuers
        let lacking: [String] = old.issuers.filter { !network.issuers.contains($0) }
        if asked.tokenIssuers == nil {
            if !lacking.isEmpty { network.tokenIssuers = old.issuers }
        } else if !lacking.isEmpty {
            losses.append(
                "tokens of \(lacking.joined(separator: ", ")); add it to --service-account-issuer")
        }
    }
}
