import Basics
import ClusterDNS
import ClusterView
import Credentials
import Host
import HostFiles
import Joining
import KernelState
import Launcher
import Logging
import NIOCore
import ObjectCache
import PluginParameters
import ServiceProxy
import Supervisor

/// The parts of the network that need root: interface, packet rules, DNS and the API relay.
///
/// A part that cannot start is reported and stays nil; the others run without it.
struct HostNetwork: Sendable {
    private(set) var policies: PolicyEnforcer?
    private let dns: Locked<DNSPlugin?> = Locked(nil)
    /// What DNS is to be started with, while a predecessor still answers in its place.
    private var deferredDNS: (settings: NetworkSettings, group: any EventLoopGroup)?
    private let hasView: Locked<Bool> = Locked(false)
    /// IPv4 first.
    private var families: [FamilyNetwork] = []
    private var relay: (any Channel)?
    private let process: NetworkProcess

    init(_ process: NetworkProcess, _ settings: NetworkSettings, group: any EventLoopGroup) async {
        self.process = process
        guard NetworkSettings.isPrivileged else {
            process.warn("the Service proxy, NetworkPolicies and DNS are off: they need root")
            return
        }
        await process.names.refresh(process.serverHosts, waitingMilliseconds: 1_000)
        for topology in process.topologies(settings) {
            families.append(await FamilyNetwork(process, settings, topology))
        }
        // Agents wait for the enforcer's answers, so it runs whatever else fails.
        startPolicies(settings)
        guard families[0].isUp else { return }
        await process.warnOfFirewall(settings)
        if process.kubernetes.isEnabled(.proxy) {
            do { try KernelSettings.setConnectionTimeouts() } catch {
                process.log.warning("\(error)")
            }
        }
        await startRelay(settings, group)
        guard process.kubernetes.isEnabled(.dns) else { return }
        if process.restart.hasPredecessor {
            deferredDNS = (settings, group)
        } else {
            await startDNS(settings, group)
        }
    }

    /// Whether DNS answers here, and any predecessor has been relieved.
    var hasTakenOver: Bool { hasView.withLock { $0 } }

    /// Takes the changes of a view of Services and EndpointSlices, one call at a time.
    func observe(_ view: ClusterView, _ changes: [Change]) async {
        await dns.withLock { $0 }?.observe(view, changes)
        guard !hasTakenOver else { return }
        if let deferredDNS {
            await startDNS(deferredDNS.settings, deferredDNS.group, with: (view, changes))
        }
        process.restart.relievePredecessor()
        hasView.withLock { $0 = true }
    }

    /// Gives the handshakes, and then the requests, that are under way time to end. New
    /// connections already go to the successor.
    func drain() async {
        try? await Task.sleep(for: .seconds(1))
        try? await relay?.close()
        await dns.withLock { $0 }?.stopAccepting()
        try? await Task.sleep(for: .seconds(2))
    }

    var proxies: [ProxyPlugin] { families.compactMap(\.proxy) }

    /// Keeps the rules until the task is cancelled. It reports ready once every proxy has tried.
    func run(_ cache: ObjectCache, _ group: any EventLoopGroup) async {
        let waiting: Locked<Set<Int>> = Locked(
            Set(families.indices.filter { families[$0].proxy != nil }))
        await withDiscardingTaskGroup { tasks in
            tasks.addTask {
                await policies?.run(
                    cache: cache, memory: process.memory, faults: process.faults,
                    apiServers: { process.apiServers },
                    redirects: { process.kubeletRedirects.current })
            }
            tasks.addTask { await process.names.keep { process.serverHosts } }
            tasks.addTask { await serveHealth(group) }
            if process.joined == nil { tasks.addTask { await followHostsFile() } }
            for (index, family) in families.enumerated() {
                tasks.addTask {
                    await family.run(cache, group) { failure in
                        if let failure {
                            process.warn("the Service proxy is off until this is fixed: \(failure)")
                        }
                        waiting.withLock { _ = $0.remove(index) }
                        if waiting.withLock({ $0.isEmpty }) { process.link?.send(.ready) }
                    }
                }
            }
        }
    }

    /// Gives DNS the names in the machine's `/etc/hosts`, until the task is cancelled.
    private func followHostsFile() async {
        guard let server: DNSPlugin = dns.withLock({ $0 }) else { return }
        // RootlessKit shows a copy, and keeps the machine's folder beside it.
        let original: String? =
            OwnNamespaces.current == nil
            ? nil : Files.kernelEntries("/etc").first { $0.hasPrefix(".ro") }
        let path: String = "/etc/\(original ?? ".")/hosts"
        var last: String?
        repeat {
            // The names stay as they are while the file cannot be read.
            let text: String? = try? await onThread { try Files.readTextIfPresent(path) ?? "" }
            guard let text, exchange(&last, with: text) != text else { continue }
            server.replace(hostsFile: text)
        } while await Pulse.polls.nextBeat(ofMilliseconds: 5_000)
    }

    private func serveHealth(_ group: any EventLoopGroup) async {
        let port: Int = process.kubernetes.network.healthPort
        guard port > 0, !proxies.isEmpty, process.kubernetes.isEnabled(.proxy) else { return }
        // The IPv6 wildcard also takes IPv4 clients.
        let everywhere: String = families.count > 1 ? "::" : "0.0.0.0"
        await process.proxyHealth.serve(
            host: process.joined == nil ? ClusterLayout.Replica.loopback : everywhere, port: port,
            group: group, log: process.log)
    }

    func remove() async {
        await dns.withLock { $0 }?.stop()
        try? await relay?.close()
        // The pods of a joined host outlive its processes.
        guard process.joined == nil else { return }
        if let policies, !policies.hasPods {
            do { try await policies.remove() } catch { process.log.warning("\(error)") }
        }
        if policies?.hasPods != true {
            do { try await families.first?.loopbackGuard?.remove() } catch {
                process.log.warning("\(error)")
            }
        }
        for family in families { await family.removeRules() }
        do { try await families.first?.interface?.remove() } catch {
            process.log.warning("\(error)")
        }
    }

    private mutating func startPolicies(_ settings: NetworkSettings) {
        guard process.kubernetes.isEnabled(.networkPolicy) else { return }
        policies = PolicyEnforcer(
            table: settings.tableName, hosts: families.map(\.host),
            directories: process.nodeDirectories,
            podNetwork: process.joined?.podNetwork, kernel: process.kernel,
            warn: process.warn)
    }

    private mutating func startRelay(_ settings: NetworkSettings, _ group: any EventLoopGroup) async
    {
        let servers: KnownServers = process.servers
        // A server that listens on all addresses needs no relay.
        guard let first = servers.all.first, first.host != "0.0.0.0" else { return }
        let port: UInt16 = process.joined == nil ? first.port : HostSettings.relayPort
        let address = AddressPort(settings.hostAddress, port)
        do {
            relay = try await TCPRelay.listen(
                on: address, sharesPort: process.sharesPorts, group: group
            ) {
                servers.all.compactMap { server in
                    IPAddress(server.host).map { AddressPort($0, server.port) }
                }
            }
            await takeNewConnections(relay)
        } catch {
            process.warnOfMissingPart(
                "pods cannot reach the API: cannot listen on \(address): \(error)")
        }
    }

    private func takeNewConnections(_ listener: (any Channel)?) async {
        guard process.sharesPorts, let listener else { return }
        do { try await SharedPort.preferLater(listener) } catch {
            process.log.warning("a restart may cut connections that are just opening: \(error)")
        }
    }

    private func startDNS(
        _ settings: NetworkSettings, _ group: any EventLoopGroup,
        with first: (view: ClusterView, changes: [Change])? = nil
    ) async {
        let address: IPAddress = settings.hostAddress
        let given: [DNSUpstream] = process.kubernetes.network.dnsUpstreams
        let log: Logger = process.log
        let isLocal: Bool = process.joined == nil
        let machine = MachineNames(
            machine: OwnNamespaces.current == nil ? address : OwnNamespaces.hostAddress,
            ingress: process.kubernetes.isEnabled(.ingress) ? address : nil)
        let zone = ClusterZone(
            serverAddress: address,
            ranges: families.flatMap { [$0.host.serviceRange, $0.host.clusterRange] },
            machine: isLocal ? machine : nil, domain: settings.domain)
        do {
            let started: DNSPlugin = try await DNSPlugin.start(
                address: address, port: 53, sharesPort: process.sharesPorts, zone: zone,
                memory: process.memory, first: first, loop: group.next(),
                upstreams: {
                    guard !given.contains(where: \.domain.isEmpty) else { return given }
                    // The files are read anew because a laptop's resolvers change with its network.
                    let ofHost: [DNSUpstream] =
                        isLocal
                        ? MachineNames.upstreams(read: Files.kernelText) : DNSUpstream.ofHost()
                    return given
                        + ofHost.filter { server in
                            server.address != address
                                && !given.contains { $0.domain == server.domain }
                        }
                }, log: log)
            process.customDNS.attach(started)
            started.postFailures(to: process.faults)
            dns.withLock { $0 = started }
            await takeNewConnections(started.tcpListener)
        } catch {
            process.warnOfMissingPart(
                "cluster DNS is off: cannot listen on \(address):53: \(error)")
        }
    }
}
