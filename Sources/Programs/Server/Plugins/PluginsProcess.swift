import AddressRecords
import Addresses
import Admission
import Basics
import Controllers
import Credentials
import Glibc
import Host
package import HostFiles
import IngressRoutes
import Kinds
import Logging
import MartletPlugin
import PluginCore
import PluginParameters
import Reconciling
import Scheduler
import Store
package import Supervisor
import Tokens

/// The child of a server that runs the controllers and the scheduler.
package struct PluginsProcess: Sendable {
    /// The process exits after leading nothing for this long. It outlasts a crashed leader's lease.
    private static let standbySeconds: Int = 6

    private let hostFiles: StoredHost
    private var directory: DataDirectory { hostFiles.directory }
    private let replica: Int
    private let isOnEtcd: Bool
    private let kubernetes: KubernetesOptions
    private let log: Logger = .process

    package init(
        hostFiles: StoredHost, replica: Int, isOnEtcd: Bool, kubernetes: KubernetesOptions
    ) {
        self.hostFiles = hostFiles
        self.replica = replica
        self.isOnEtcd = isOnEtcd
        self.kubernetes = kubernetes
    }

    /// Runs until the server ends, other processes lead every plugin, or the API's address changes.
    package func run(_ link: SupervisorLink, socketFolder: String) async throws {
        link.reportProgress()
        let stop = StopLatch()
        StopSignals.whenRaised { stop.raise() }
        link.whenSupervisorEnds {
            stop.raise()
            // A reconciler that never returns must not keep the process alive.
            usleep(700_000)
            _exit(0)
        }
        try? Files.write(Bytes("martlet".utf8), to: "/proc/self/comm")
        // When memory runs out, the kernel should end this process rather than the store.
        try? Files.write(Bytes("500".utf8), to: "/proc/self/oom_score_adj")
        let server = ServerLink(try PluginLink(socketFolder: socketFolder, isOnEtcd: isOnEtcd))
        let leading: Locked<Int> = Locked(0)
        var environment: PluginEnvironment = try server.environment(
            namesOnly: [.event],
            serviceRange: try hostFiles.network.serviceCIDR,
            admission: try AdmissionSettings(kubernetes.access, on: hostFiles), log: log)
        environment.crashDirectory = directory.pluginsPath(replica)
        environment.onLeadership = { leads in leading.withLock { $0 += leads ? 1 : -1 } }
        let joined: HostSettings? = try hostFiles.joined
        let controllers = try controllerConfiguration(environment, server)
        let standby: Task<Void, Never> = Task {
            var lastLed: MonotonicTime = .now()
            var watch: HostWatch? = joined.map { HostWatch(directory, from: $0) }
            let isOver: Bool = await Pulse.polls.poll(everyMilliseconds: 2_000) {
                let now: MonotonicTime = .now()
                if leading.withLock({ $0 }) > 0 { lastLed = now }
                // The controllers reserve and publish that address. The server starts them anew.
                if watch?.latest().apiAddress != joined?.apiAddress { return true }
                return now.milliseconds(since: lastLed) / 1_000 >= Self.standbySeconds
            }
            if isOver { stop.raise() }
        }
        defer { standby.cancel() }
        await stop.run { [environment] in await runPlugins(server.store, environment, controllers) }
    }

    private func addAllocator(to controllers: inout ControllerService.Configuration)
        throws(HostError)
    {
        let network: NetworkSettings = try hostFiles.network
        let pool: PoolSource = try network.poolSource(hostFiles)
        controllers.addressPool = pool
        controllers.guests.append(GatewayServiceController(pool))
        controllers.guests.append(
            AddressAllocator(
                pool, clusterRanges: network.clusterRanges + network.serviceRanges,
                apiAddress: try hostFiles.joined?.apiAddress,
                servesLoadBalancers: controllers.servesLoadBalancers))
    }

    /// Throws if a file is unreadable. This process then leads nothing, so another server can, and
    /// its own server keeps starting it until the file is back.
    private func controllerConfiguration(_ environment: PluginEnvironment, _ server: ServerLink)
        throws -> ControllerService.Configuration
    {
        var controllers = ControllerService.Configuration()
        controllers.environment = environment
        controllers.podMetrics = { try await server.podMetrics(namespace: $0, labelSelector: $1) }
        controllers.aggregated = {
            try await server.call(
                $0.method, $0.target, body: $0.body, needsOnlyMetadata: $0.needsOnlyMetadata)
        }
        controllers.log = log
        controllers.rootCertificatePEM = try directory.apiTrust()
        let keys: TokenKeyRing = try AccessKeys(directory: directory).tokenKeys()
        (controllers.tokenKey, controllers.earlierTokenKeys) = (keys.signing, keys.others)
        if Files.mayExist(directory.pkiPath + "/api-ca.key") {
            controllers.authority = try AccessKeys(directory: directory).authority()
        } else {
            log.error("cannot sign certificates: \(directory.pkiPath)/api-ca.key is missing")
        }
        let first: ClusterLayout.Replica = try hostFiles.layout.replica(1)
        controllers.serverURL =
            try hostFiles.joined?.sharedServer?.description
            ?? "https://\(first.host):\(first.apiPort)"
        controllers.podRanges = try hostFiles.network.podRanges
        controllers.servesLoadBalancers =
            NetworkSettings.hasHostAddress && kubernetes.isEnabled(.proxy)
            && kubernetes.isEnabled(.loadBalancer)
        if controllers.servesLoadBalancers, OwnNamespaces.current != nil {
            let opener = LoopbackOpener(directory, podRange: try hostFiles.network.clusterRange)
            controllers.openOnLoopback = { opener.poll($0) }
        }
        controllers.guests = [AddressController(), AuthenticationPinController()]
        try addAllocator(to: &controllers)
        controllers.providesLocalStorage = kubernetes.isEnabled(.localStorage)
        return controllers
    }

    private func runPlugins(
        _ store: any Store, _ environment: PluginEnvironment,
        _ controllers: ControllerService.Configuration
    ) async {
        var scheduler = SchedulerService.Configuration()
        scheduler.environment = environment
        scheduler.file = kubernetes.schedulerFile
        let metricsPort: Int? = kubernetes.schedulerMetricsPort
        let metrics: SchedulerMetrics? = metricsPort == nil ? nil : SchedulerMetrics()
        scheduler.metrics = metrics
        scheduler.log = log
        let controllerService = ControllerService(store: store, controllers)
        let definitionService = DefinitionService(store: store, controllers)
        let schedulerService = SchedulerService(store: store, scheduler)
        await withTaskGroup(of: Void.self) { tasks in
            tasks.addTask { await ProcessProgress.count([]) }
            tasks.addTask { await MetricsPort.serve([metrics], on: metricsPort) }
            if kubernetes.isEnabled(.controllers) {
                tasks.addTask { await controllerService.run() }
            } else {
                tasks.addTask { await definitionService.run() }
            }
            if kubernetes.isEnabled(.scheduler) { tasks.addTask { await schedulerService.run() } }
        }
    }
}
