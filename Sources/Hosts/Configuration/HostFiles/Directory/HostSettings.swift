package import Basics
package import Host
package import PluginParameters

/// What makes a directory one host of several.
package struct HostSettings: Codable, Sendable, Equatable {
    /// Pods reach the API through this port of their own host.
    package static let relayPort: UInt16 = 6444

    package var identity: HostIdentity
    /// The last-known copy of the cluster's setting.
    package var podNetwork: PodNetworkMode = .vxlan
    /// Nil until the host first uses WireGuard.
    package var wireGuard: WireGuardIdentity?
    /// The values of `--node-external-ip` at the latest start.
    package var externalAddress: IPAddress?
    package var externalIPv6Address: IPAddress?
    /// The node's second address in a dual-stack cluster, if the host has one.
    package var ipv6Address: IPAddress?
    /// Of the interface that has the node's address.
    package var mtu: Int64 = 1_500
    /// That interface, whose address the host follows.
    package var interface: String?
    /// The prefix length of the node's address, and that interface's other addresses, at the latest
    /// start or move.
    package var prefixLength: Int64?
    package var otherAddresses: [IPAddress]?
    package var apiPort: UInt16 = 6443
    /// The address of the API that moves between the servers.
    package var apiAddress: IPAddress?
    package var tlsNames: [String] = []
    /// The value of `--server`, which is tried after the known servers.
    package var server: ServerAddress?
    /// The id of the token with which the host last joined again.
    package var rejoinToken: String?
    /// The tokens that the latest start of this server has chosen for the cluster.
    package var chosenTokens: [ChosenToken.Digest]?
    /// The PodSecurityConfiguration that a server has inherited from the others, in JSON.
    package var podSecurity: String?
    /// Tells a cluster that was restored with `--as-copy` from its original and from other copies.
    package var copyID: String?
    /// The components that the servers had turned off when an agent last asked. On a server, those
    /// whose jobs the workloads of a cluster that has moved in go on doing.
    package var disabled: [String] = []
    package var cniConfiguration: String = "/etc/cni/net.d"
    package var cniPlugins: String = "/opt/cni/bin"

    package init(_ identity: HostIdentity) { self.identity = identity }

    package var podMTU: Int64 { max(mtu, 576) - podNetwork.overheadBytes }

    /// The UDP port of the pod network, if it has one.
    package var tunnelPort: UInt16? {
        switch podNetwork {
        case .vxlan: NetworkConstants.vxlanPort
        case .wireguard: wireGuard?.port
        case .direct, .cni: nil
        }
    }

    /// The Node's ExternalIPs.
    package var externalAddresses: [IPAddress] {
        [externalAddress, externalIPv6Address].compactMap { $0 }
    }

    package var nodeNetwork: NodeNetwork {
        var network = NodeNetwork()
        network.address = identity.address
        network.ipv6Address = ipv6Address
        network.mtu = podMTU
        if podNetwork == .cni { network.cni = (cniConfiguration, cniPlugins) }
        return network
    }

    package var isWitness: Bool { identity.isWitness == true }

    /// Nil on an agent and on a witness.
    package var ownServer: ServerAddress? {
        guard identity.role == .server, !isWitness else { return nil }
        var own = ServerAddress(name: identity.name, host: "\(identity.address)", port: apiPort)
        own.externalHost = externalAddress?.description
        return own
    }

    /// The API at the address that moves. Nil without one, and on an agent.
    package var sharedServer: ServerAddress? {
        guard identity.role == .server, let apiAddress else { return nil }
        return ServerAddress(name: "", host: "\(apiAddress)", port: apiPort)
    }

    /// The servers at the addresses that this agent uses. Its `--server` tells whether it is inside
    /// their network or outside. Failing that, a route besides the default means inside.
    package func reachable(_ servers: [ServerAddress], hasRoute: (IPAddress) -> Bool)
        -> [ServerAddress]
    {
        guard let given = server?.host, given != apiAddress?.description,
            !servers.contains(where: { $0.host == given })
        else { return servers }
        let isOutside = servers.contains { $0.externalHost == given }
        return servers.map { listed in
            guard let external = listed.externalHost,
                isOutside || IPAddress(listed.host).map(hasRoute) != true
            else { return listed }
            var reached = listed
            reached.host = external
            return reached
        }
    }
}

extension DataDirectory {
    /// Writes files that a server has sent into `pki`.
    package func install(_ files: [String: Bytes]) throws(HostError) {
        try Files.ensureDirectory(pkiPath, mode: 0o700)
        if let name = files.keys.first(where: { $0.utf8.contains(UInt8(ascii: "/")) }) {
            throw HostError("the server sent a file with the invalid name \(name)")
        }
        try FolderLock.replacing(pkiPath + "/.") { () throws(HostError) in
            for (name, content) in files {
                try Files.save("\(pkiPath)/\(name)", content, mode: 0o600)
            }
        }
        try Files.syncFolder(of: pkiPath + "/.")
    }
}
