import APIServer
import Admission
import Basics
import Credentials
import Dashboard
import HTTP
import Health
import Host
import HostFiles
import Joining
import LocalStore
import Logging
import NIOCore
import ObjectCache
import Objects
import RBAC
import SettingsSync
import SignIn
import Store
import Supervisor
import Tokens
import VolumeCopies

/// What makes a cluster of a store: API server, controllers and scheduler.
struct ControlPlane {
    let hostFiles: StoredHost
    var directory: DataDirectory { hostFiles.directory }
    let replica: ClusterLayout.Replica
    var store: any Store
    let log: Logger
    let kubernetes: KubernetesOptions
    let settings: ServerSettings
    var limits = HTTPLimits()
    var snapshotFolder: String?
    /// These two are nil on an external etcd.
    var admin: (any StoreAdmin)?
    var changeIndex: (any ChangeIndex)?
    var isOutOfService: @Sendable () -> Bool = { false }
    /// Those of the replica and its upkeep; none on an external etcd.
    var storeMetrics: [any MetricSource] = []
    /// Set by `serve`.
    let api: Locked<APIServer?> = Locked(nil)

    /// The same, over a store that encrypts Secrets if this cluster does.
    func withEncryption() async throws(HostError) -> ControlPlane {
        var plane: ControlPlane = self
        plane.store = try await AccessKeys(directory: directory).objectStore(
            store, kubernetes.access, log)
        return plane
    }

    /// Opens the API port; returns when the objects are there that every cluster has, or at a stop.
    func serve(_ group: any EventLoopGroup, until stop: StopLatch) async throws -> HTTPServer {
        var options = APIServer.Options()
        options.port = replica.apiPort
        let network: NetworkSettings = try hostFiles.network
        options.serviceRange = network.serviceCIDR
        options.network = try network.systemNetwork(hostFiles, kubernetes)
        options.network?.servers = try serverLister()
        options.log = log
        options.bodyMemoryBytes = MemoryLimit.uploadBytes
        options.connectionMemoryBytes = MemoryLimit.userConnectionBytes
        options.isOutOfService = isOutOfService
        options.admission = try AdmissionSettings(kubernetes.access, on: hostFiles)
        options.planner = PlanProcess.planner(
            serviceRange: options.serviceRange, options.admission, kubernetes)
        options.volumeBackups = volumeBackups
        options.changeIndex = changeIndex
        options.memory = limits.budget ?? MemoryBudget(limitBytes: MemoryLimit.budgetBytes)
        let keys: TokenKeyRing = try AccessKeys(directory: directory).tokenKeys()
        options.tokenKey = keys.signing
        options.tokenTrust = TokenTrust(issuers: network.issuers, keys: keys.others)
        options.auditLog = try kubernetes.access.openAuditLog(log)
        let signIn: SignInService? = try kubernetes.access.openSignIn(log)
        options.externalAccess = signIn
        if let signIn { Task { await stop.run(signIn.run) } }
        let cache = ObjectCache(store: store, log: options.log)
        options.frontProxy = try AccessKeys(directory: directory).frontProxy()
        options.kubeletCredentials = AccessKeys(directory: directory).kubeletCredentials()
        options.makeGate = GateService.handler
        options.tunnels.serverName =
            try hostFiles.joined?.ownServer?.name ?? replica.name
        if let count = kubernetes.idleTunnels { options.tunnels.idleMax = count }
        let sessions: Sessions? = try acceptDashboardSessions(&options)
        let health = HealthExaminer(
            name: options.tunnels.serverName, store: store, admin: admin, directory: directory,
            providers: { await signIn?.providerProblems() ?? [] })
        options.metrics = storeMetrics + [health]
        let server = APIServer(store: store, cache: cache, options: options)
        api.withLock { $0 = server }
        let join: JoinService? = try await joinService(server, options.admission)
        let relay = VolumeTransfer.Relay(store: store) { [tunnels = server.tunnels] in
            await tunnels.open(to: $0)
        }
        var services = PortServices()
        services.streams = relay.streams
        services.routes = [relay.route, RestoredVolumes.Offer(directory).route]
        services.routes.append(health.providersRoute)
        if let join {
            services.isRevoked = join.isRevoked
            services.routes.append(join.route)
            services.routes.append { health.route(for: $0, cache) }
        }
        if let sessions { services.routes.append(dashboard(sessions, server, signIn, group).route) }
        let port = try await HTTPServer.start(
            host: join == nil ? replica.host : "0.0.0.0", port: replica.apiPort,
            tls: try CertificateFiles.server(
                directory.pkiPath, replica.name, "api", authority: "api-ca",
                log: log),
            group: group, nodeGroup: APIServer.nodeEventLoops, limits: limits.forPort(of: server),
            handler: server.handler(with: services),
            onTunnel: { join?.isRevoked($0) == true ? $1.close() : server.tunnels.accept($0, $1) },
            log: log)
        log.info("\(replica.name) serves the Kubernetes API on port \(port.port)")
        var told = ""
        while !stop.isRaised {
            do {
                try await server.bootstrap()
                try await BootstrapPolicy.install(
                    server.pipeline, withControllerRoles: !kubernetes.isEnabled(.controllers))
                break
            } catch {
                if told != error.message {
                    log.warning("retrying the API bootstrap: \(error.message)")
                }
                told = error.message
                try await Task.sleep(for: .milliseconds(200))
            }
        }
        Task { await stop.run(server.maintainAPIService) }
        if let join { Task { await stop.run(join.run) } }
        await settings.begin(server.pipeline)
        if join != nil { Task { await stop.run(keepKubeconfigCurrent) } }
        Task { await stop.run(server.followConfiguration) }
        try await followSettings(server.pipeline, until: stop)
        return port
    }

    /// Supervises the controllers and the scheduler.
    func runPlugins(_ group: any EventLoopGroup, isOnEtcd: Bool, until stop: StopLatch) async {
        let supervisor = PluginSupervisor(
            hostFiles: hostFiles, replica: replica.number, store: store, isOnEtcd: isOnEtcd,
            group: group, kubernetes: kubernetes, log: log, api: api.withLock { $0 })
        await stop.run(grace: PluginSupervisor.grace, supervisor.run)
    }
}
