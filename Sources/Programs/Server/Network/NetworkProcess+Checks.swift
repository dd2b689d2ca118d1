import Basics
import Credentials
import HTTP
import Host
import HostFiles
package import HostState
import Joining
import KernelRoutes
import Kinds
import Logging
import NIOPosix
import Objects
import PluginParameters
import RemoteStore
import ServiceProxy
import Store
import Supervisor
import Views

/// What stands in the way of this host's pods, for the start and for `martlet status`.
extension NetworkProcess {
    /// Prints the commands that open the firewall.
    func warnOfFirewall(_ settings: NetworkSettings) async {
        do {
            let advice = try await firewallAdvice(settings, peers: nil, ingressPorts)
            guard let summary = advice.summary else { return }
            warn(summary)
            for command in advice.commands {
                log.warning("  " + command)
                link?.send(.notice("  " + command))
            }
        } catch {
            log.warning("cannot read the host's firewall: \(error)")
        }
    }

    /// Throws if the firewall blocks pods or a WireGuard peer is out of reach. Otherwise it returns
    /// what there is to say, if anything. Other hosts count only with `readsNodes`. Only the
    /// running process knows its `ingressPorts`.
    package func check(readsNodes: Bool, ingressPorts: [HostPort]) async throws -> String? {
        let settings = try hostFiles.network
        let plan = readsNodes ? overlayPlan(settings) : nil
        var peers: [OverlayPlan.Peer] = []
        if let plan { peers = try await nodes().compactMap(plan.peer) }
        var problems = try await plan?.wireGuardProblems(peers) ?? []
        if problems.count > 10 { problems[10...] = ["and \(problems.count - 10) more"] }
        var note: String?
        if plan?.mode == .wireguard {
            note = "WireGuard reaches " + counted(peers.count, "other host")
        }
        do {
            let sources = peers.compactMap(\.address.alone)
            let advice = try await firewallAdvice(settings, peers: sources, ingressPorts)
            if let summary = advice.summary,
                !problems.isEmpty || advice.blocked.contains(where: \.isEssential)
            {
                problems.append("\(summary) \(advice.commands.joined(separator: "; "))")
            }
        } catch {
            note = "the firewall was not checked: \(error)"
        }
        guard problems.isEmpty else { throw HostError(problems.joined(separator: "; ")) }
        return note
    }

    private func nodes() async throws -> [CoreV1.Node] {
        let channel = try servers.channel(try clientTLS(), MultiThreadedEventLoopGroup.singleton)
        defer { channel.close() }
        return try await RemoteStore(channel: channel)
            .range(RangeRequest(ResourceKind.node.prefix())).keyValues
            .map { CoreV1.Node(try Object.decode($0, as: .node)) }
    }

    /// `peers` are the other hosts' addresses, which a start does not know.
    private func firewallAdvice(
        _ settings: NetworkSettings, peers: [IPNetwork]?, _ ingressPorts: [HostPort]
    ) async throws -> FirewallAdvice {
        let hosts = topologies(settings)
        var flows: [Flow] = []
        // Rules for interfaces of unknown names cannot be judged.
        for host in hosts where !host.hasForeignPodInterfaces {
            let pods = host.clusterRange
            if host.family == .ipv4, let own = host.hostAddress.alone {
                flows.append(Flow("pods' DNS", from: pods, to: own, port: 53, .udp))
                var large = Flow("pods' DNS", from: pods, to: own, port: 53)
                large.isEssential = false
                flows.append(large)
                if let port = host.apiRelay?.port ?? servers.all.first?.port {
                    var api = Flow("pods' API requests", from: pods, to: own, port: port)
                    api.isTranslated = true
                    flows.append(api)
                }
            }
            flows.append(Flow("traffic between pods", from: pods, to: pods))
        }
        flows += flowsFromOutside(settings, peers, ingressPorts)
        return FirewallAdvice(flows, try await FilterTable.ofHost(hosts.map(\.family)))
    }

    /// Hosts that join later are not known yet, so the node's subnet stands for them.
    private func flowsFromOutside(
        _ settings: NetworkSettings, _ peers: [IPNetwork]?, _ ingressPorts: [HostPort]
    ) -> [Flow] {
        guard let anywhere = IPNetwork("0.0.0.0/0") else { return [] }
        let pods: IPNetwork = settings.clusterRange
        var flows: [Flow] = []
        func add(_ given: Flow, isEssential: Bool = false) {
            var flow: Flow = given
            flow.interface = joined?.interface ?? "uplink"
            // The rule that admits the pods opens nothing to other machines.
            flow.ignoredSources = flow.ignoredSources ?? pods
            flow.isEssential = isEssential
            flows.append(flow)
        }
        var services = Flow("traffic to Services", from: anywhere, to: pods)
        services.isTranslated = true
        guard let joined, let own = joined.identity.address.alone else {
            add(services)
            return flows
        }
        let address: IPAddress? = joined.identity.address
        let others: [IPAddress] = apiServers.map(\.address).filter { $0 != address }.sorted()
        let expected: [IPNetwork] =
            ([address.flatMap(KernelRoute.subnet)] + others.map(\.alone)).compactMap { $0 }
        for (index, source) in (expected + (peers ?? [])).enumerated()
        where [.direct, .vxlan].contains(joined.podNetwork) {
            add(
                joined.podNetwork == .direct
                    ? Flow("other hosts' traffic to pods", from: source, to: pods)
                    : Flow("VXLAN", from: source, to: own, port: NetworkConstants.vxlanPort, .udp),
                isEssential: index >= expected.count)
        }
        add(services)
        if joined.podNetwork == .wireguard, let port = joined.tunnelPort {
            let name = peers == nil ? "WireGuard" : "WireGuard from unlisted addresses"
            var tunnel = Flow(name, from: anywhere, to: own, port: port, .udp)
            // A missing peer may be behind NAT, so rules for known addresses explain nothing.
            if peers != nil { tunnel.ignoredSources = anywhere }
            add(tunnel)
        }
        if joined.identity.role == .server {
            add(Flow("the API", from: anywhere, to: own, port: joined.apiPort))
            for peer in peers ?? [] {
                add(Flow("the API", from: peer, to: own, port: joined.apiPort))
            }
            let store: UInt16 = joined.identity.storePort
            for port in [store, store &+ 1] where layout.externalStore == nil {
                for source in expected {
                    add(Flow("other servers", from: source, to: own, port: port))
                }
            }
        }
        for port in ingressPorts {
            func ingress(from source: IPNetwork, to target: IPNetwork) -> Flow {
                Flow(
                    "the ingress", from: source, to: target, port: port.number,
                    port.isUDP ? .udp : .tcp)
            }
            add(ingress(from: anywhere, to: own))
            if let range = settings.ipv6?.cluster, let target = joined.ipv6Address?.alone,
                let source = IPNetwork("::/0")
            {
                var flow: Flow = ingress(from: source, to: target)
                flow.ignoredSources = range
                add(flow)
            }
        }
        return flows
    }
}
