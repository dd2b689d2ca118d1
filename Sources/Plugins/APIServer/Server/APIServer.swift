package import Admission
public import Audit
package import Basics
import CustomResources
import DynamicAdmission
import Fairness
public import HTTP
public import History
import Host
public import Identity
import Journal
import Kinds
public import Logging
public import NIOCore
import NIOPosix
public import ObjectCache
public import Objects
public import Pipeline
public import RBAC
public import Store
public import Streams
public import Tokens

/// The Kubernetes API over one store.
public final class APIServer: Sendable {
    public struct Options: Sendable {
        /// Where Services get their addresses from: `V4` or `V4,V6`.
        public var serviceRange = "10.96.0.0/16"
        public var network: SystemNetwork?
        /// The port that clients reach this server on, for the Service `default/kubernetes`.
        public var port = 6443
        /// Makes the node gate, which answers the gRPC calls of agents and network processes.
        public var makeGate: (@Sendable (WritePipeline) -> any HTTPHandler)?
        public var tunnels: AgentTunnels.Options = AgentTunnels.Options()
        /// Signs ServiceAccount tokens. All servers of a cluster need the same one.
        public var tokenKey: TokenKey = TokenKey()
        public var tokenTrust: TokenTrust = TokenTrust()
        public var authenticators: [AccessControl.Authenticator] = []
        /// Identity providers and webhooks.
        public var externalAccess: (any ExternalAccess)?
        public var auditLog: AuditLog?
        /// Without it, `/martlet/v1/plan` is not served.
        public var planner: Planner?
        /// Without it, the preview of an undo knows no backup.
        package var volumeBackups: VolumeBackup.Lister?
        /// Lets a question about a part of the history read only that part. etcd has none.
        package var changeIndex: (any ChangeIndex)?
        /// The process's memory for requests and answers, from which an undo takes its own.
        package var memory: MemoryBudget?
        /// Without it, aggregated APIs see every request as anonymous.
        public var frontProxy: FrontProxy?
        /// Without them, logs and streams reach only Martlet's agents.
        public var kubeletCredentials: KubeletCredentials?
        /// While true, the store's copy may be stale, and with it every permission. Only health
        /// checks, the version and metrics are served then.
        public var isOutOfService: @Sendable () -> Bool = { false }
        /// The memory for the request bodies of all authenticated users together.
        public var bodyMemoryBytes: Int = 512 << 20
        /// The memory for the connections of all authenticated users together.
        public var connectionMemoryBytes: Int = 4 << 30
        /// What `/metrics` shows beside the API server's own figures.
        package var metrics: [any MetricSource] = []
        /// One line for the server's log.
        public var log: Logger = .silent
        /// Tests give one of another size.
        package var representations: RepresentationCache?
        /// Tells how old a past value is. Tests move it.
        package var historyClock: @Sendable () -> WallTime = { .now() }

        package var admission: AdmissionSettings = AdmissionSettings()
        package var disabledAdmission: Set<AdmissionSwitch> = []
        /// If false, no plan has a caller, so each request is checked anew. Tests compare the two.
        package var plansAccess: Bool = true

        public init() {}
    }

    /// For the API port. Requests run on these threads, so the store's ports must not share them.
    public static let eventLoops: any EventLoopGroup = MultiThreadedEventLoopGroup(
        numberOfThreads: ProcessLimits.eventLoops)

    /// For the connections of nodes to that port.
    public static let nodeEventLoops: any EventLoopGroup = MultiThreadedEventLoopGroup(
        numberOfThreads: ProcessLimits.eventLoops / 2)

    /// Tunnels of node agents: `HTTPServer.start(onTunnel: server.tunnels.accept)`.
    public let tunnels: AgentTunnels
    /// Serves watches and selective lists. Other parts of the process share it.
    public let cache: ObjectCache
    public let access: AccessControl
    /// Calls pods and Services through the tunnels.
    public let backends: BackendClient
    package let bodyPools: BodyPools
    package let connections: ConnectionPool
    let usage: UsageService
    let options: Options
    let service: ResourceService
    let customKinds: CustomKindCatalog
    let health: HealthChecks
    let metrics = Metrics()
    let plans: PlanTable = PlanTable()
    let documents: Documents
    let flowControl: FlowControl = FlowControl()
    let historyTurns: TenantTurns = TenantTurns()
    let recentPast: RecentPast
    let historyIndex: HistoryIndex?
    /// By `apis/GROUP/VERSION`.
    let aggregated: Locked<[String: AggregatedRoute]> = Locked([:])
    /// Also for the other writers in this process.
    public let pipeline: WritePipeline

    public init(store: any Store, cache: ObjectCache? = nil, options: Options = Options()) {
        let cache: ObjectCache = cache ?? ObjectCache(store: store, log: options.log)
        self.cache = cache
        self.options = options
        bodyPools = BodyPools(userBytes: options.bodyMemoryBytes)
        connections = ConnectionPool(limitBytes: options.connectionMemoryBytes)
        tunnels = AgentTunnels(
            options.tunnels, cache: cache, kubeletCredentials: options.kubeletCredentials)
        let resolver = BackendResolver(cache: cache, tunnels: tunnels)
        backends = BackendClient(group: BackendResolver.nearestGroup) {
            try await resolver.dial($0)
        }
        usage = UsageService(cache: cache, tunnels: tunnels)
        guard let allocator = ServiceAllocator(cidr: options.serviceRange) else {
            preconditionFailure("service range \(options.serviceRange) is not valid")
        }
        access = AccessControl(
            cache: cache, tokenKey: options.tokenKey, tokenTrust: options.tokenTrust,
            authenticators: options.authenticators, external: options.externalAccess)
        let extensions = DynamicAdmission(cache: cache, backends: backends, log: options.log)
        var pipeline: WritePipeline = .standard(
            cache: cache, services: allocator, authorizer: access.authorizer, extensions: extensions
        )
        options.admission.apply(to: &pipeline.plugins)
        for plugin in options.disabledAdmission { plugin.turnOff(in: &pipeline.plugins) }
        pipeline.plugins.validators.append(GrantRecordCheck())
        self.pipeline = pipeline
        service = ResourceService(
            store: store, cache: cache, allocator: allocator,
            pipeline: pipeline,
            access: access, dynamicAdmission: extensions,
            metrics: metrics,
            tunnels: tunnels, representations: options.representations ?? RepresentationCache())
        customKinds = CustomKindCatalog(cache: cache, backends: backends, log: options.log)
        health = HealthChecks(store: store)
        recentPast = RecentPast(store, now: options.historyClock)
        historyIndex = options.changeIndex.map { HistoryIndex($0) }
        documents = Documents()
    }

    /// Makes the system objects and loads the custom kinds; call until it succeeds.
    public func bootstrap() async throws(APIError) {
        customKinds.follow()
        try await Bootstrap(service: service, apiPort: options.port, network: options.network).run()
        health.startup.finish(.systemObjects)
        do {
            try await customKinds.synchronize(.current)
        } catch {
            throw APIError(error)
        }
        health.startup.finish(.definitions)
    }

    var podSecurity: PodSecurityDefaults { options.admission.podSecurity }

    /// For `HTTPServer.start`.
    public var handler: any HTTPHandler { handler(with: PortServices()) }

    /// The one handler of a port that serves more than the Kubernetes API.
    public func handler(with services: PortServices) -> any HTTPHandler {
        Entrance(server: self, services: services, gate: options.makeGate?(pipeline))
    }

    private func metricsPage() async -> String {
        let status = try? await service.store.status()
        var page = MetricsText(
            of: [metrics, ProcessMetrics(), AllocationMetrics()] + options.metrics)
        if let status {
            page.gauge("martlet_store_revision", "Newest revision of the store.", status.revision)
        }
        let routes: [String: AggregatedRoute] = aggregated.withLock { $0 }
        for route in routes.values {
            let name: String = route.api.name.filter { $0 != "\"" && $0 != "\\" && !$0.isNewline }
            let labels: String = "name=\"\(name)\""
            page.sample(
                "aggregator_unavailable_apiservice", .gauge, "1 if the APIService is down.",
                labels: labels, value: route.isReportedAvailable ? "0" : "1")
            page.sample(
                "aggregator_unavailable_apiservice_total", .counter, "Outages of the APIService.",
                labels: labels, value: String(route.outages))
        }
        return page.text + flowControl.metrics
    }

    /// Everything that is no resource.
    func path(
        _ request: HTTPRequest, _ info: RequestInfo, _ query: QueryParameters
    ) async throws(APIError) -> APIResponse {
        guard info.verb == "get" || info.verb == "head" else {
            return try await discovery(info, query, request.head.headers)
        }
        if let document = access.tokens.discovery(path: info.path) {
            var response = APIResponse(json: document.json)
            response.contentType = document.contentType
            return response
        }
        switch info.path.split(separator: "/").first {
        case "healthz"?, "livez"?, "readyz"?: return await health.respond(info, query)
        case "version"? where info.path == "/version":
            return APIResponse(json: ServerVersion.json)
        case "metrics"? where info.path == "/metrics":
            let page: String = await metricsPage()
            return .text(page)
        case "metrics"? where info.path == "/metrics/slis": return .text(await health.metricsPage())
        default:
            if info.path.hasPrefix("/apis") || info.path.hasPrefix("/openapi") {
                await refreshDiscovery()
            }
            return try await discovery(info, query, request.head.headers)
        }
    }
}
