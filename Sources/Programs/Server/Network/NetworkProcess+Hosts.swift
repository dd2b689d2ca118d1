import Basics
import Controllers
import Credentials
import HTTP
import Host
package import HostFiles
import Ingress
import IngressRoutes
import Kinds
import Launcher
import ObjectCache
import Objects
import PluginParameters
import Reconciling
package import ServiceProxy
import Supervisor
import Views

/// What the network process does differently on a joined host.
extension NetworkProcess {
    /// One for each family, IPv4 first.
    package func topologies(_ settings: NetworkSettings) -> [HostTopology] {
        let first: HostTopology = topology(settings)
        return [first, settings.ipv6Topology(beside: first, joined)].compactMap { $0 }
    }

    private func topology(_ settings: NetworkSettings) -> HostTopology {
        var topology: HostTopology = settings.topology(layout)
        topology.servedPorts = settings.servedPorts(layout, joined, kubernetes)
        topology.hasForeignPodInterfaces = hasForeignPodInterfaces
        guard let joined, let range = joined.identity.podCIDR else { return topology }
        let address: IPAddress = joined.identity.address
        topology.nodes = [.init(name: joined.identity.name, address: address, podRange: range)]
        topology.externalAddress = nil
        topology.sourceAddress = address
        topology.publicAddress = joined.externalAddress
        topology.apiRelay = AddressPort(settings.hostAddress, HostSettings.relayPort)
        return topology
    }

    var nodeNames: [String] { joined.map { [$0.identity.name] } ?? layout.nodes }

    /// The folders with the pod records, by node.
    var nodeDirectories: [String: String] {
        Dictionary(nodeNames.map { ($0, RunFolder.path(ofNode: directory.nodePath($0))) }) { $1 }
    }

    /// Where this host may have to reach the API and the store. The list of servers does not
    /// give their store ports, so the default and this host's own stand in.
    var serverPorts: [AddressPort] {
        var found: [AddressPort] = []
        for server in servers.all {
            var ports: Set<UInt16> = [server.port]
            if let identity = joined?.identity, identity.role == .server {
                for port in [2379, identity.storePort] { ports.formUnion([port, port &+ 1]) }
            }
            for address in names.addresses(of: server.host) {
                found += ports.sorted().map { AddressPort(address, $0) }
            }
        }
        // Reloaded: the address may have changed since the start.
        if let address = ((try? directory.load().joined) ?? joined)?.apiAddress {
            found += Set(servers.all.map(\.port)).sorted().map { AddressPort(address, $0) }
        }
        for endpoint in storeEndpoints {
            let port = UInt16(clamping: endpoint.port)
            found += names.addresses(of: endpoint.host).map { AddressPort($0, port) }
        }
        return found.filter { !$0.address.isLoopback && $0.address.value != 0 }
    }

    /// The addresses and names behind `serverPorts`.
    var serverHosts: [String] { servers.all.map(\.host) + storeEndpoints.map(\.host) }

    /// The endpoints of the `kubernetes` Service on joined hosts.
    var apiServers: [AddressPort] {
        servers.listed.compactMap { server in
            IPAddress(server.host).map { AddressPort($0, server.port) }
        }
    }

    private var storeEndpoints: [GRPCChannel.Endpoint] {
        (try? layout.externalStore?.addresses()) ?? []
    }

    func makeOverlay(_ settings: NetworkSettings) throws -> Overlay? {
        guard let joined, let plan = overlayPlan(settings) else { return nil }
        return try Overlay(
            plan, mtu: joined.podMTU, identity: joined.wireGuard,
            hostInterface: settings.interfaceName, table: settings.tableName)
    }

    func overlayPlan(_ settings: NetworkSettings) -> OverlayPlan? {
        guard let joined, joined.podNetwork != .cni, let range = joined.identity.podCIDR else {
            return nil
        }
        var own = OverlayPlan.Peer(podRange: range, address: joined.identity.address)
        own.ipv6Range = settings.podRanges.ipv6Range(matching: range)
        own.ipv6Address = joined.ipv6Address
        own.name = joined.identity.name
        own.contact = joined.wireGuard.flatMap(WireGuardContact.init(of:))
        return OverlayPlan(
            own: own, clusterRange: settings.clusterRange, ipv6ClusterRange: settings.ipv6?.cluster,
            mode: joined.podNetwork)
    }

    /// Every host serves the ingress. Only servers are published, which keeps the status short.
    func ingressOptions(_ settings: NetworkSettings) -> IngressOptions {
        let ports: (plain: Int?, tls: Int?) = kubernetes.ingressPorts(isJoined: joined != nil)
        let loopback: String = ClusterLayout.Replica.loopback
        let listened: [String] = joined == nil ? [loopback, "::1"] : ["0.0.0.0", "::"]
        let own: [IPAddress?] = [
            joined?.externalAddress ?? joined?.identity.address,
            joined?.externalIPv6Address ?? joined?.ipv6Address,
        ]
        let published: [String] = joined == nil ? [loopback] : own.compactMap { $0?.description }
        return IngressOptions(
            listenAddresses: settings.ipv6 == nil ? [listened[0]] : listened,
            port: ports.plain, tlsPort: ports.tls,
            statusAddresses: joined?.identity.role == .agent ? [] : published,
            hostName: joined?.identity.name ?? hostName())
    }

    /// Routes to the other hosts until the task is cancelled.
    func followNodes(_ cache: ObjectCache, _ overlay: Overlay?, _ stop: StopLatch) async {
        guard joined != nil else { return }
        async let routing: Void? = overlay?.run(kernel) { Set(servers.listed.map(\.name)) }
        await ViewFollower(cache: cache, kinds: [.node]).run { view, changes in
            overlay?.observe(changes)
            guard hasPodRangeChanged(in: view) else { return }
            link?.send(.failed("the node's pod range has changed"))
            stop.raise()
        }
        await routing
    }

    /// Whether the Node has another range than this process started with, as after a restore.
    private func hasPodRangeChanged(in view: ClusterView) -> Bool {
        guard let identity = joined?.identity, let node = view.object(.node, "", identity.name),
            let range = IPNetwork(CoreV1.Node(node).spec.podCIDR)
        else { return false }
        return range != identity.podCIDR
    }
}

extension StoredHost {
    /// Whether the user's CNI plugins connect the pods.
    func hasForeignPodInterfaces() throws(HostError) -> Bool {
        let (joined, runtime) = (try joined, try runtime)
        return joined?.podNetwork == .cni || runtime.kind == .cri && runtime.cniFolder == nil
    }
}
