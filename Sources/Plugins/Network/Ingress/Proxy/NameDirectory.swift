import Basics
import Host
import IngressRoutes
import Kinds
import NIOPosix
import ObjectCache
import Objects
import PluginParameters
import Reconciling
import Streams
import Views

/// Finds the endpoints of named servers when requests need them, on threads of its own. A Service's
/// name is answered from its objects, and any other by its domain's or the host's resolver.
final class NameDirectory: Sendable {
    private struct Entry {
        /// What a Service's result was made from.
        let sources: [CachedObject]
        let result: Result<IngressRoutes.Backend, Fault>
        /// In ticks of one second.
        var age: Int = 0
        var refreshAge: Int
    }

    private struct Tenant {
        var entries: [NamedServer: Entry] = [:]
        var running: Set<NamedServer> = []
    }

    private struct State {
        /// Each Service, and then its slices.
        var services: [ObjectReference: [CachedObject]] = [:]
        var aliases: [ObjectReference: String] = [:]
        /// The Services that were deleted last, oldest first. Their short names must not pass to
        /// whoever has the same name outside the cluster.
        var deleted: [ObjectReference] = []
        /// By the namespace that asks.
        var tenants: [String: Tenant] = [:]
    }

    private static let refreshSeconds: Int = 30
    private static let retrySeconds: Int = 2
    /// A name keeps its addresses for so long while it does not resolve.
    private static let lifetimeSeconds: Int = 120
    private static let deletedMax: Int = 1_024
    /// Both for each namespace.
    private static let entriesMax: Int = 64
    private static let runningMax: Int = 2
    /// Apart, so that a silent resolver delays no Service. They start at their first use.
    private static let resolvers: NIOThreadPool = threads(8)
    private static let compilers: NIOThreadPool = threads(2)

    /// See `IngressOptions.resolveForwarded`.
    struct Forwarder: Sendable {
        var resolve: @Sendable (String) -> [IPAddress]? = { _ in nil }
    }

    let forwarder: Locked<Forwarder> = Locked(Forwarder())
    /// The cluster's.
    let domain: Locked<String> = Locked(NetworkConstants.clusterDomain)
    private let state: Locked<State> = Locked(State())

    private static func threads(_ count: Int) -> NIOThreadPool {
        let pool = NIOThreadPool(numberOfThreads: count)
        pool.start()
        return pool
    }

    /// The view has the changes already.
    func observe(_ view: ClusterView, _ changes: [Change]) {
        for service in Set(changes.flatMap(\.services)) {
            let label: String = "\(ServiceLabels.serviceName)=\(service.name)"
            let slices: [CachedObject] = view.entries(.endpointSlice, index: .label, key: label)
                .filter { $0.namespace == service.namespace }
            let sources: [CachedObject]? = view.entry(service).map { [$0] + slices }
            state.withLock { state in
                if sources == nil, state.services[service] != nil {
                    if state.deleted.count == Self.deletedMax { state.deleted.removeFirst() }
                    state.deleted.append(service)
                }
                state.services[service] = sources
            }
        }
        for change in changes where change.kind == .service {
            let spec: CoreV1.ServiceSpec? = change.new.map { CoreV1.Service($0.json).spec }
            let alias: String? = spec?.type == "ExternalName" ? spec?.externalName : nil
            state.withLock { $0.aliases[ObjectReference(change.latest)] = alias }
        }
    }

    var hasResults: Bool { state.withLock { !$0.tenants.isEmpty } }

    func tick() {
        state.withLock { state in
            for (namespace, var tenant) in state.tenants {
                tenant.entries = tenant.entries.filter { $0.value.age < Self.lifetimeSeconds }
                for server in Array(tenant.entries.keys) { tenant.entries[server]?.age += 1 }
                state.tenants[namespace] =
                    tenant.entries.isEmpty && tenant.running.isEmpty ? nil : tenant
            }
        }
    }

    /// Adds the memory of each result. One that is shed is looked up again at its next use.
    func list(_ holdings: inout [Holding]) {
        for (namespace, tenant) in state.withLock({ $0.tenants }) {
            for (server, entry) in tenant.entries {
                let endpoints: Int = (try? entry.result.get())?.endpoints.count ?? 0
                let bytes: Int = CompiledSize.entry + CompiledSize.endpoint * endpoints
                holdings.append(
                    Holding(namespace: namespace, bytes: bytes) {
                        self.state.withLock { $0.tenants[namespace]?.entries[server] = nil }
                    })
            }
        }
    }

    /// Never waits. Nil means that the caller should ask again after a pause.
    func find(_ named: NamedServer, for namespace: String) -> Result<IngressRoutes.Backend, Fault>?
    {
        let named: NamedServer = named.within(domain.withLock { $0 })
        let first: ObjectReference? = named.service
        let expanded: NamedServer? = named.followsAlias ? named.expanded : nil
        let meant: ObjectReference? = expanded?.service
        return state.withLock { state in
            var (server, service) = (named, first)
            if let expanded, let meant,
                state.services[meant] != nil || state.deleted.contains(meant)
            {
                (server, service) = (expanded, meant)
            }
            if named.followsAlias, let name = service.flatMap({ state.aliases[$0] }) {
                server = NamedServer(name: name, port: named.port, appProtocol: named.appProtocol)
                    .within(named.domain)
                service = server.service
            }
            let sources: [CachedObject] = service.flatMap { state.services[$0] } ?? []
            if service != nil, sources.isEmpty { return server.failure("names no Service") }
            let known: Entry? = state.tenants[namespace]?.entries[server].flatMap {
                $0.sources == sources ? $0 : nil
            }
            if let known, known.age < known.refreshAge { return known.result }
            let alike: Int? = state.tenants[namespace]?.running.count {
                ($0.service == nil) == sources.isEmpty
            }
            if alike ?? 0 < Self.runningMax,
                state.tenants[namespace, default: Tenant()].running.insert(server).inserted
            {
                (sources.isEmpty ? Self.resolvers : Self.compilers).submit { [server] _ in
                    self.lookUp(server, sources, for: namespace)
                }
            }
            return if case .success? = known?.result { known?.result } else { nil }
        }
    }

    private func resolve(_ name: String) -> [IPAddress] {
        let forwarded = forwarder.withLock { $0 }.resolve
        return forwarded(name) ?? resolveName(name)
    }

    private func lookUp(_ server: NamedServer, _ sources: [CachedObject], for namespace: String) {
        let result: Result<IngressRoutes.Backend, Fault> =
            sources.isEmpty
            ? server.backend(at: resolve(server.name), rule: .forObjects)
            : server.backend(of: sources, rule: .forObjects)
        state.withLock { state in
            var tenant: Tenant = state.tenants[namespace] ?? Tenant()
            var entry = Entry(sources: sources, result: result, refreshAge: Self.refreshSeconds)
            let old: Entry? = tenant.entries.removeValue(forKey: server)
            if case .failure = result {
                if sources.isEmpty, let old, case .success = old.result { entry = old }
                entry.refreshAge = entry.age + Self.retrySeconds
            }
            if tenant.entries.count >= Self.entriesMax,
                let oldest = tenant.entries.max(by: { $0.value.age < $1.value.age })
            {
                tenant.entries[oldest.key] = nil
            }
            tenant.entries[server] = entry
            tenant.running.remove(server)
            state.tenants[namespace] = tenant
        }
    }
}
