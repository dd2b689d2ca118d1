import Basics
import ClusterDNS
import Hosts
import Logging
import NIOCore
import ServiceProxy

/// The parts of the network that need root: interface, packet rules, DNS and the API relay.
///
/// A part that cannot start is reported and stays nil; the others run without it.
struct HostNetwork: Sendable {
    private(set) var proxy: ProxyPlugin?
    private(set) var policies: PolicyEnforcer?
    private(set) var dns: DNSPlugin?
    private(set) var hostGuard: HostGuard?
    private(set) var forwarding: ForwardPolicy?
    private var interface: HostInterface?
    private var backend: (any ProxyBackend)?
    private var relay: (any Channel)?
    private let process: NetworkProcess

    init(_ process: NetworkProcess, _ settings: NetworkSettings, group: any EventLoopGroup) async {
        self.process = process
        guard NetworkSettings.isPrivileged else {
            process.warn("the Service proxy, NetworkPolicies and DNS are off: they need root")
            return
        }
        var host: HostTopology = process.topology(settings)
        // Agents wait for the enforcer's answers, so it runs whatever else fails.
        defer { startPolicies(settings, host) }
        do {
            interface = try HostInterface(name: settings.interfaceName)
            try await interface?.create(for: &host)
        } catch {
            process.warn("the Service proxy and cluster DNS are off: \(error)")
            return
        }
        let everywhere: [IPNetwork?] =
            settings.proxyMode == .iptables ? [IPNetwork("0.0.0.0/0")] : []
        host.nodePortRanges =
            process.kubernetes.network.nodePortRanges ?? everywhere.compactMap { $0 }
        await startProxy(settings, host)
        await openForwarding(settings, host)
        await startRelay(settings, group)
        if process.kubernetes.isEnabled(.dns) { await startDNS(settings, group) }
    }

    func remove() async {
        await dns?.stop()
        try? await relay?.close()
        // The pods of a joined host outlive its processes.
        guard process.joined == nil else { return }
        if let policies, !policies.hasPods {
            do { try await policies.remove() } catch { process.log.warning("\(error)") }
        }
        do { try await forwarding?.remove() } catch { process.log.warning("\(error)") }
        do { try await hostGuard?.remove() } catch { process.log.warning("\(error)") }
        do { try await backend?.remove() } catch { process.log.warning("\(error)") }
        do { try await interface?.remove() } catch { process.log.warning("\(error)") }
    }

    private mutating func openForwarding(_ settings: NetworkSettings, _ host: HostTopology) async {
        let policy = ForwardPolicy(table: settings.tableName, host: host)
        forwarding = policy
        do { try await policy.open() } catch {
            process.warn("the host's FORWARD policy drops the pods' packets: \(error)")
        }
        for table in await policy.otherTables() {
            process.warn(
                "the nftables table \(table) drops forwarded packets by default; pods reach"
                    + " nothing unless it accepts those from and to \(host.clusterRange)")
        }
    }

    private mutating func startPolicies(_ settings: NetworkSettings, _ host: HostTopology) {
        guard process.kubernetes.isEnabled(.networkPolicy) else { return }
        policies = PolicyEnforcer(
            table: settings.tableName, host: host, directories: process.nodeDirectories,
            warn: process.warn)
    }

    private mutating func startProxy(_ settings: NetworkSettings, _ host: HostTopology) async {
        let routesServices: Bool = process.kubernetes.isEnabled(.proxy)
        do {
            if routesServices {
                backend = try await settings.proxyMode.backend(
                    table: settings.tableName, interface: settings.interfaceName, host: host)
            } else {
                backend = try NftablesBackend(
                    table: settings.tableName, host: host, routesServices: false)
            }
        } catch {
            return process.warn("the Service proxy and outbound NAT are off: \(error)")
        }
        hostGuard = HostGuard(table: settings.tableName, host: host)
        do { try await hostGuard?.install(servers: process.serverPorts) } catch {
            process.log.warning("cannot guard the host's own ports: \(error)")
        }
        proxy = backend.map { [process] in
            ProxyPlugin(host: host, backend: $0, servers: { process.serverPorts }, log: process.log)
        }
        if routesServices, !host.ownsServiceRange {
            process.warn(
                "cluster IPs work only from pods: this host already routes \(host.serviceRange)")
        }
    }

    private mutating func startRelay(_ settings: NetworkSettings, _ group: any EventLoopGroup) async
    {
        let servers: KnownServers = process.servers
        // A server that listens on all addresses needs no relay.
        guard let first = servers.all.first, first.host != "0.0.0.0" else { return }
        let port: UInt16 = process.joined == nil ? first.port : HostSettings.relayPort
        let address = AddressPort(settings.hostAddress, port)
        do {
            relay = try await TCPRelay.listen(on: address, group: group) {
                servers.all.compactMap { server in
                    IPAddress(server.host).map { AddressPort($0, server.port) }
                }
            }
        } catch {
            process.warn("pods cannot reach the API: cannot listen on \(address): \(error)")
        }
    }

    private mutating func startDNS(_ settings: NetworkSettings, _ group: any EventLoopGroup) async {
        let address: IPAddress = settings.hostAddress
        let given: [DNSUpstream] = process.kubernetes.network.dnsUpstreams
        let log: Logger = process.log
        let zone = ClusterZone(
            serverAddress: address, ranges: [settings.serviceRange, settings.clusterRange])
        do {
            dns = try await DNSPlugin.start(
                address: address, port: 53, zone: zone, loop: group.next(),
                upstreams: {
                    // The file is read anew because a laptop's resolvers change with its network.
                    given.isEmpty ? DNSUpstream.ofHost().filter { $0.address != address } : given
                }, log: log)
        } catch {
            process.warn("cluster DNS is off: cannot listen on \(address):53: \(error)")
        }
    }
}
