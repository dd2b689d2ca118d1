package import Basics
package import HostFiles
import Objects
import PluginParameters

package import struct Host.HostError
import enum Supervisor.Remedy

/// Decides how a host founds a cluster, joins one or starts again, and with which settings.
package struct JoinedPlan: Sendable {
    package enum Way: Sendable, Equatable {
        case found
        case join(ServerAddress)
        /// Take new credentials, unless the host has done so with this token already.
        case rejoin
        case resume
    }

    package let options: HostOptions
    package let isNew: Bool
    /// Whether the host joins again in the other role.
    package let changesRole: Bool
    private let hostFiles: StoredHost

    package init(_ options: HostOptions, _ hostFiles: StoredHost) throws(HostError) {
        (self.options, self.hostFiles) = (options, hostFiles)
        let role: HostRole? = try hostFiles.joined?.identity.role
        isNew = role == nil
        changesRole = options.rejoins && role ?? options.role != options.role
    }

    package var way: Way {
        guard isNew else { return options.rejoins ? .rejoin : .resume }
        return options.server.map(Way.join) ?? .found
    }

    /// The stored settings with the flags applied. A new host gets this name and address. Throws
    /// for a change that an existing host cannot make.
    package func settings(hostName: String, address: IPAddress) throws(HostError) -> HostSettings {
        let name: String = options.name ?? hostName.lowercased()
        var host: HostSettings =
            try hostFiles.joined
            ?? HostSettings(HostIdentity(name: name, role: options.role, address: address))
        if changesRole { host.identity.role = options.role }
        if isNew || changesRole { host.identity.isWitness = options.isWitness ? true : nil }
        if !isNew { try checkUnchanged(host) }
        host.identity.storePort = options.storePort ?? host.identity.storePort
        if !options.labels.isEmpty { host.identity.labels = options.labels }
        if !options.taints.isEmpty { host.identity.taints = options.taints }
        host.externalAddress = options.externalAddress
        host.externalIPv6Address = options.externalIPv6Address
        host.apiPort = options.apiPort ?? host.apiPort
        if let address = options.apiAddress { host.apiAddress = address }
        if !options.tlsNames.isEmpty { host.tlsNames = options.tlsNames }
        host.server = options.server ?? host.server
        host.cniConfiguration = options.cniConfiguration ?? host.cniConfiguration
        host.cniPlugins = options.cniPlugins ?? host.cniPlugins
        // The name is also the value of the label kubernetes.io/hostname.
        let own: String = host.identity.name
        if let problem = (NameRules.dnsSubdomain(own) + NameRules.labelValue(own)).first {
            throw HostError("invalid node name \"\(own)\" (see --node-name): \(problem)")
        }
        return host
    }

    /// Throws unless the flags and the host's addresses fit the cluster's ranges.
    package func checkRanges(_ network: NetworkSettings, _ host: HostSettings) throws(HostError) {
        let asked: NetworkOptions = options.kubernetes.network
        for (flag, wanted, actual) in [
            ("--service-cidr", asked.serviceRange, network.serviceRange),
            ("--cluster-cidr", asked.clusterRange, network.clusterRange),
        ] {
            guard let wanted, wanted != actual else { continue }
            throw HostError(
                "\(flag) \(wanted): the cluster uses \(actual), which cannot be changed")
        }
        try network.requireDomain(asked)
        guard !network.clusterRange.overlaps(network.serviceRange) else {
            throw HostError(
                "--cluster-cidr \(network.clusterRange) overlaps the Service range"
                    + " \(network.serviceRange)")
        }
        for (flag, range) in network.rangesByFlag where range.contains(host.identity.address) {
            throw HostError(
                "\(flag) \(range) overlaps the node address \(host.identity.address)")
        }
        for address in host.externalAddresses {
            guard !address.isIPv6 || network.ipv6 != nil else {
                throw HostError("--node-external-ip \(address): the cluster uses only IPv4")
            }
            for (flag, range) in network.rangesByFlag where range.contains(address) {
                throw HostError("--node-external-ip \(address) is in \(flag) \(range)")
            }
        }
    }

    /// Throws unless the runtime can serve the host's pod network.
    package func checkRuntime(_ kind: RuntimeSettings.Kind, _ host: HostSettings)
        throws(HostError)
    {
        guard host.podNetwork != .cni || kind != .process else {
            throw HostError("--pod-network cni needs --runtime containerd or cri")
        }
        if options.cniConfiguration != nil || options.cniPlugins != nil,
            host.podNetwork != .cni || kind != .containerd
        {
            throw HostError(
                "--cni-conf-dir and --cni-bin-dir need --pod-network cni and --runtime containerd")
        }
    }

    private func checkUnchanged(_ host: HostSettings) throws(HostError) {
        let (old, path) = (host.identity, hostFiles.directory.path)
        guard old.role == options.role, old.name == options.name ?? old.name else {
            throw HostError(
                "\(path) belongs to the \(old.role) \(old.name)", remedy: .changeRole)
        }
        guard host.isWitness || !options.isWitness else {
            throw HostError(
                "\(path) belongs to a server that is no witness; start it without"
                    + " --witness, or remove it from the cluster and give the witness another"
                    + " --data-dir")
        }
        guard old.role == .server, !changesRole, hostFiles.hasLayout,
            try hostFiles.layout.externalStore == nil
        else { return }
        guard old.storePort == options.storePort ?? old.storePort else {
            throw HostError(
                "the replica of \(old.name) has --store-port \(old.storePort); to change it,"
                    + " remove the server and join it again, or restore a backup")
        }
    }
}
