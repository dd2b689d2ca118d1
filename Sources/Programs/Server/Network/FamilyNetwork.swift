import Basics
import HostFiles
import KernelState
import Kinds
import Logging
import NIOCore
import ObjectCache
import PluginParameters
import ServiceProxy

/// The host's routes and Service rules for one IP family.
///
/// A part that cannot start is reported and stays nil; the others run without it.
struct FamilyNetwork: Sendable {
    /// With what the kernel turned out to allow.
    private(set) var host: HostTopology
    private(set) var interface: HostInterface?
    private(set) var isUp: Bool = false
    private(set) var proxy: ProxyPlugin?
    private var hostGuard: HostGuard?
    private(set) var loopbackGuard: LoopbackGuard?
    private var forwarding: ForwardPolicy?
    private var backend: (any ProxyBackend)?
    private let process: NetworkProcess

    init(_ process: NetworkProcess, _ settings: NetworkSettings, _ topology: HostTopology) async {
        self.process = process
        host = topology
        await startGuard(settings)
        do {
            interface = try HostInterface(name: settings.interfaceName)
            try await interface?.create(for: &host)
        } catch {
            let isFirst: Bool = host.family == .ipv4
            process.warnOfMissingPart(
                "\(isFirst ? "the Service proxy and cluster DNS are" : "IPv6 is") off: \(error)")
            // Policies may then miss the traffic within a bridge.
            if !isFirst { host.filtersBridges = false }
            return
        }
        isUp = true
        let ranges: [IPNetwork] =
            process.kubernetes.network.nodePortRanges ?? settings.defaultNodePortRanges
        host.nodePorts = settings.nodePortRange
        host.nodePortRanges = ranges.filter { $0.family == topology.family }
        if let external = host.publicAddress?.alone { host.nodePortRanges.append(external) }
        await startProxy(settings)
        await openForwarding(settings)
    }

    /// Runs until the task is cancelled. `report` is told whether the Service rules are in place.
    func run(
        _ cache: ObjectCache, _ group: any EventLoopGroup,
        report: @escaping @Sendable (KernelError?) -> Void
    ) async {
        await withDiscardingTaskGroup { tasks in
            tasks.addTask {
                await hostGuard?.keep(pool: proxy?.poolAddresses ?? PoolAddresses()) {
                    process.serverPorts
                }
            }
            tasks.addTask { await loopbackGuard?.keep(process.kernel) }
            tasks.addTask { await forwarding?.keep(process.kernel) }
            if isUp { tasks.addTask { await interface?.keep(for: host, kernel: process.kernel) } }
            guard let proxy, let interface else { return }
            tasks.addTask { await proxy.followServiceRanges(cache, interface: interface) }
            tasks.addTask { await proxy.run(process.kernel, group: group, report: report) }
        }
    }

    func removeRules() async {
        do { try await forwarding?.remove() } catch { process.log.warning("\(error)") }
        do { try await hostGuard?.remove() } catch { process.log.warning("\(error)") }
        do { try await backend?.remove() } catch { process.log.warning("\(error)") }
    }

    /// Pods with host ports run whichever other part fails, so the guard depends on none.
    private mutating func startGuard(_ settings: NetworkSettings) async {
        do {
            if HostPorts.isSupported {
                hostGuard = HostGuard(table: settings.tableName, host: host, kernel: process.kernel)
                try await hostGuard?.install(servers: process.serverPorts)
            } else {
                loopbackGuard = LoopbackGuard(table: settings.tableName, host: host)
                try await loopbackGuard?.install()
            }
        } catch {
            process.log.warning("cannot guard the host's own ports: \(error)")
        }
    }

    private mutating func openForwarding(_ settings: NetworkSettings) async {
        let policy = ForwardPolicy(table: settings.tableName, host: host)
        forwarding = policy
        do { try await policy.open() } catch {
            process.warn("the host's FORWARD policy may drop the pods' packets: \(error)")
        }
    }

    private mutating func startProxy(_ settings: NetworkSettings) async {
        let routesServices: Bool = process.kubernetes.isEnabled(.proxy)
        do {
            if routesServices {
                backend = try await settings.proxyMode.backend(
                    table: settings.tableName, interface: settings.interfaceName, host: host,
                    kernel: process.kernel)
            } else {
                backend = try NftablesBackend(
                    table: settings.tableName, host: host, routesServices: false,
                    kernel: process.kernel)
            }
        } catch {
            return process.warnOfMissingPart("the Service proxy and outbound NAT are off: \(error)")
        }
        proxy = backend.map { [process, host] in
            ProxyPlugin(
                host: host, backend: $0, metrics: process.proxyMetrics, health: process.proxyHealth,
                servers: { process.serverPorts }, memory: process.memory, log: process.log)
        }
        if routesServices, !host.ownsServiceRange {
            process.warn(
                "cluster IPs work only from pods: this host already routes \(host.serviceRange)")
        }
    }
}
