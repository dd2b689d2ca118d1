import Admission
public import Audit
import Basics
import CustomResources
import DynamicAdmission
import Fairness
public import HTTP
public import History
import Host
public import Identity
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
        public var authenticators: [AccessControl.Authenticator] = []
        /// Identity providers and webhooks.
        public var externalAccess: (any ExternalAccess)?
        public var auditLog: AuditLog?
        /// Without it, `/martlet/v1/plan` is not served.
        public var planner: Planner?
        /// Without it, aggregated APIs see every request as anonymous.
        public var frontProxy: FrontProxy?
        /// Without them, logs and streams reach only Martlet's agents.
        public var kubeletCredentials: KubeletCredentials?
        /// While true, the store's copy may be stale, and with it every permission. Only health
        /// checks, the version and metrics are served then.
        public var isOutOfService: @Sendable () -> Bool = { false }
        /// One line for the server's log.
        public var log: Logger = .silent

        package var disabledAdmission: Set<AdmissionSwitch> = []
        /// Whether repeated requests take the short way. Tests compare the two.
        package var clearsRequests: Bool = true

        public init() {}
    }

    static let briefBodyBytesMax: Int = 16 << 10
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
    let usage: UsageService
    let options: Options
    let service: ResourceService
    let customKinds: CustomKindCatalog
    let health: HealthChecks
    let metrics = Metrics()
    let clearances = Clearances()
    let documents: Documents
    let flowControl: FlowControl = FlowControl()
    let historyTurns: TenantTurns = TenantTurns()
    /// By `apis/GROUP/VERSION`.
    let aggregated: Locked<[String: AggregatedRoute]> = Locked([:])
    /// Also for the other writers in this process.
    public let pipeline: WritePipeline

    public init(store: any Store, cache: ObjectCache? = nil, options: Options = Options()) {
        let cache: ObjectCache = cache ?? ObjectCache(store: store, log: options.log)
        self.cache = cache
        self.options = options
        tunnels = AgentTunnels(
            options.tunnels, cache: cache, kubeletCredentials: options.kubeletCredentials)
        let resolver = BackendResolver(cache: cache, tunnels: tunnels)
        backends = BackendClient(group: BackendResolver.nearestGroup) { try await resolver.dial($0) }
        usage = UsageService(cache: cache, tunnels: tunnels)
        guard let allocator = ServiceAllocator(cidr: options.serviceRange) else {
            preconditionFailure("service range \(options.serviceRange) is not valid")
        }
        access = AccessControl(
            cache: cache, tokenKey: options.tokenKey, authenticators: options.authenticators,
            external: options.externalAccess)
        let extensions = DynamicAdmission(cache: cache, backends: backends, log: options.log)
        var pipeline: WritePipeline = .standard(
            cache: cache, services: allocator, authorizer: access.authorizer, extensions: extensions
        )
        for plugin in options.disabledAdmission { plugin.turnOff(in: &pipeline.plugins) }
        self.pipeline = pipeline
        service = ResourceService(
            store: store, cache: cache, allocator: allocator,
            pipeline: pipeline,
            access: access, dynamicAdmission: extensions,
            metrics: metrics,
            tunnels: tunnels)
        customKinds = CustomKindCatalog(cache: cache, backends: backends, log: options.log)
        health = HealthChecks(store: store)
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

    /// For `HTTPServer.start`.
    public var handler: any HTTPHandler {
        APIHandler(
            api: AsyncHTTPHandler(bodyBytesMax: Limits.apiBodyBytesMax) { request, writer in
                if await self.answerWrite(request, writer) { return }
                if await self.answerList(request, writer) { return }
                await self.respond(request, writer)
            }.onEventLoop(), server: self, gate: options.makeGate?(pipeline))
    }

    /// Serves one request. A given `user` takes the place of the request's credentials.
    public func respond(
        _ request: HTTPRequest, _ writer: HTTPResponseWriter, as user: UserInfo? = nil
    ) async {
        guard let deadline = RequestDeadline(request.head) else {
            return await serveAudited(request, writer, as: user, nil)
        }
        await deadline.enforce(on: writer) {
            await self.serveAudited(request, writer, as: user, deadline)
        }
    }

    private func serveAudited(
        _ request: HTTPRequest, _ writer: HTTPResponseWriter, as user: UserInfo?,
        _ deadline: RequestDeadline?
    ) async {
        guard options.auditLog != nil else {
            return await serve(request, writer, as: user, deadline)
        }
        await AuditAnnotations.current.withValue(AuditAnnotations()) {
            await serve(request, writer, as: user, deadline)
        }
    }

    private func serve(
        _ request: HTTPRequest, _ writer: HTTPResponseWriter, as given: UserInfo?,
        _ deadline: RequestDeadline?
    ) async {
        var request: HTTPRequest = request
        let started = MonotonicTime.now()
        let query = QueryParameters(request.head.query)
        let info = RequestInfo(
            method: request.head.method, path: request.head.path, query: query)
        let kind = Kinds.find(group: info.group, version: info.version, plural: info.resource)
        metrics.requestStarted()
        let audit: RequestAudit? = RequestAudit(options.auditLog, request, info)
        var response: APIResponse?
        var failure: APIError?
        var claim: FlowControl.Claim?
        var isLongList: Bool = false
        defer { if isLongList, let claim { flowControl.endLongList(claim) } }
        var turn: TenantTurns.Turn?
        defer { if let turn { historyTurns.end(turn) } }
        do throws(APIError) {
            if options.isOutOfService(), !info.isMonitoring { throw APIError(.outOfService) }
            let user: UserInfo = try await admit(
                &request.head, as: given, info.action(query, kind), audit, &claim)
            // A stream needs a seat to start, but does not keep it. Nor does a history call, which
            // waits for its tenant's turn instead.
            if let claim, info.isStream || info.isHistoryCall { flowControl.release(claim) }
            turn = try await historyTurn(request, info, user)
            let identity = Identity(info: user)
            let touched: TouchedObjects? = audit?.touched
            if info.isBrief(kind), request.body.count <= Self.briefBodyBytesMax {
                response = try await route(request, info, query, kind, identity, writer, deadline)
            } else {
                response = try await withTaskExecutorPreference(offLoop()) {
                    () async throws(APIError) in
                    try await self.route(
                        request, info, query, kind, identity, writer, deadline, touched)
                }
            }
            if audit?.record?.level == AuditPolicy.Level.requestResponse {
                try await response?.gather()
            }
            if response?.remainder != nil, let claim {
                try flowControl.beginLongList(claim)
                isLongList = true
            }
        } catch {
            // Work that the deadline has cancelled fails in any way.
            let error: APIError = deadline?.hasPassed == true ? RequestDeadline.error : error
            failure = error
            if deadline?.claim() != false {
                if writer.hasStarted { writer.abort() } else { response = APIResponse(error) }
            }
            if error.code >= 500 {
                options.log.warning(
                    "\(request.head.method) \(request.head.path): \(error.code) \(error)")
            }
        }
        if deadline?.claim() == false { (response, failure) = (nil, RequestDeadline.error) }
        if let claim {
            flowControl.release(claim)
            response?.name(claim.uids)
        }
        await audit?.end(&response, failure)
        // The request itself may have loaded a custom kind.
        let served =
            kind ?? Kinds.find(group: info.group, version: info.version, plural: info.resource)
        if let answer: APIResponse = response?.negotiated(request, query, served) {
            failure = await send(answer, to: writer, path: request.head.path) ?? failure
        }
        let code: Int = failure?.code ?? response?.status ?? 200
        metrics.requestEnded(info, isKnown: kind != nil, code: code, started: started)
    }

    /// Sends all of a response. Returns why it broke off, if it did.
    func send(_ response: APIResponse, to writer: HTTPResponseWriter, path: String) async
        -> APIError?
    {
        do {
            try await response.stream(to: writer)
            return nil
        } catch {
            writer.abort()
            options.log.warning("\(path): the list is incomplete: \(error)")
            return error
        }
    }

    private func route(
        _ request: HTTPRequest, _ info: RequestInfo, _ query: QueryParameters,
        _ kind: ResourceKind?, _ identity: Identity, _ writer: HTTPResponseWriter,
        _ deadline: RequestDeadline?, _ touched: TouchedObjects? = nil
    ) async throws(APIError) -> APIResponse? {
        if request.isTooLarge { throw .tooLarge() }
        if !info.isStream { _ = try query.timeoutMilliseconds() }
        if let api: AggregatedAPI = try aggregatedAPI(for: info) {
            guard deadline?.claim() != false else { throw RequestDeadline.error }
            return try await api.forward(request, info, as: identity.info, writer)
        }
        if !info.namespace.isEmpty, info.verb == "list" || info.verb == "watch" {
            try await checkPastVersion(info, query, kind, identity.info)
        }
        guard info.target == .resource else {
            guard info.isHistoryCall else { return try await path(request, info, query) }
            return try await history(request, info, query, identity, touched)
        }
        if info.group == UsageKinds.group { return try await usage.respond(request.head) }
        let kind: ResourceKind = try await resolve(info, known: kind)
        return try await service.handle(
            try context(request, info, query, identity, kind), writer)
    }

    private func context(
        _ request: HTTPRequest, _ info: RequestInfo, _ query: QueryParameters,
        _ identity: Identity, _ kind: ResourceKind
    ) throws(APIError) -> RequestContext {
        RequestContext(
            info: info, query: query, request: request, identity: identity,
            representation: info.subresource == "log" || info.connection != nil
                ? .json
                : try Representation(
                    accept: request.head.headers.first("accept"), query: query, kind: kind),
            kind: kind)
    }

    private func metricsPage() async -> String {
        let status = try? await service.store.status()
        var page = MetricsText(of: [metrics, ProcessMetrics(), AllocationMetrics()])
        if let status {
            page.gauge("martlet_store_revision", "Newest revision of the store.", status.revision)
            page.gauge("martlet_store_file_bytes", "Size of the keyspace file.", status.fileBytes)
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
    private func path(
        _ request: HTTPRequest, _ info: RequestInfo, _ query: QueryParameters
    ) async throws(APIError) -> APIResponse {
        guard info.verb == "get" || info.verb == "head" else {
            throw documents.has(info.path) ? .methodNotAllowed() : .unknownPath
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
            return try discovery(info.path, query, request.head.headers)
        }
    }
}
