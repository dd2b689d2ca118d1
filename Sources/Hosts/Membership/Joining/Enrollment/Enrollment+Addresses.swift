import AddressRecords
import Addresses
package import Basics
import Credentials
package import Host
import HostFiles
import Kinds

/// The checks of `--api-address` and `--address-pool`.
extension Enrollment {
    /// Throws if the addresses collide with the cluster's ranges, its servers or these nodes.
    package func checkMovingAddresses(nodes: [IPAddress: String] = [:]) throws(HostError) {
        var nodes = nodes
        for server in try KnownServers(hostFiles).all where !server.name.isEmpty {
            if let address = IPAddress(server.host) { nodes[address] = server.name }
        }
        for case let address? in [host.identity.address, host.ipv6Address] + host.externalAddresses
        {
            nodes[address] = host.identity.name
        }
        let ranges: [IPNetwork] = network.clusterRanges + network.serviceRanges
        if let pool = options.addressPool {
            do { try pool.check(against: ranges, nodes: nodes) } catch {
                throw HostError("--address-pool \(pool) \(error)")
            }
            guard network.ipv6 != nil || !pool.has(.ipv6) else {
                throw HostError("--address-pool \(pool): IPv6 needs a dual-stack cluster")
            }
        }
        guard let address = host.apiAddress else { return }
        if let name = nodes[address] {
            throw HostError("--api-address \(address) is the address of node \(name)")
        }
        if let range = ranges.first(where: { $0.contains(address) }) {
            throw HostError("--api-address \(address) is in the cluster's range \(range)")
        }
        guard options.apiAddress == nil || link(reaching: address) != nil else {
            throw HostError("--api-address \(address) is not in a subnet of this host")
        }
    }

    /// For a host that gets the flag later. Another server may have had it first, and answer.
    package func checkChangedAPIAddress() throws(HostError) {
        guard try hostFiles.joined?.apiAddress != host.apiAddress else { return }
        try checkMovingAddresses()
        try checkAPIAddressIsFree(
            unlessAt: try KnownServers(hostFiles).all.compactMap { IPAddress($0.host) })
    }

    /// Throws if a machine answers for the API's address, other than one of these servers.
    func checkAPIAddressIsFree(unlessAt servers: [IPAddress] = []) throws(HostError) {
        guard let address = host.apiAddress, let link = link(reaching: address) else { return }
        // The kernel does not answer its own probes.
        if link.subnetAddresses.contains(address) {
            throw HostError(
                "--api-address \(address) is in use: \(link.name) of this host has it")
        }
        let machine: String?
        do { machine = try Neighbours.machine(with: address, on: link) } catch {
            throw HostError("--api-address \(address): cannot use \(link.name): \(error)")
        }
        if let machine,
            !servers.contains(where: { (try? Neighbours.machine(with: $0, on: link)) == machine })
        {
            throw HostError("--api-address \(address) is in use: \(machine) answers for it")
        }
    }

    /// Takes over the API's address, unless the flag names one. Clients use one port there.
    mutating func adoptAPIAddress(_ cluster: ClusterDescription) throws(HostError) {
        guard options.apiAddress == nil else { return }
        host.apiAddress = nil
        guard let shared = cluster.apiAddress else { return }
        guard options.role == .agent || shared.port == host.apiPort else {
            throw HostError(
                "the API has the address \(shared); pass --api-port \(shared.port), or"
                    + " --api-address none")
        }
        host.apiAddress = IPAddress(shared.host)
    }

    private func link(reaching address: IPAddress) -> Link? {
        Link.all()?.first { $0.reaches(address) }
    }
}
