import Basics
import Host
import KernelState

/// Balances with IPVS. Rules in nftables decide what IPVS cannot: who is refused or masqueraded.
final class IPVSBackend: ProxyBackend {
    static let listingPath: String = "/proc/net/ip_vs"

    private let host: HostTopology
    private let interface: String
    private let rules: NftablesBackend
    private let ipvsadm: NetworkTool
    private let kernel: KernelReconciler
    private let servers: Locked<VirtualServers>

    init(table: String, interface: String, host: HostTopology, kernel: KernelReconciler)
        throws(KernelError)
    {
        var host: HostTopology = host
        host.usesIPVS = true
        self.host = host
        self.interface = interface
        rules = try NftablesBackend(table: table, host: host, routesServices: true, kernel: kernel)
        ipvsadm = try NetworkTool("ipvsadm", package: "ipvsadm")
        self.kernel = kernel
        servers = Locked(VirtualServers(listing: "", host: host))
    }

    func replace(with routes: RouteSet) async throws(KernelError) {
        try Self.enableSettings()
        // IPVS has no transactions, so another program's change can fail a script halfway.
        do { try await replaceServers(with: routes) } catch {
            try await replaceServers(with: routes)
        }
        try await rules.replace(with: routes)
        try await localRoutes.enforce()
    }

    func update(from old: RouteSet, to new: RouteSet) async throws(KernelError) {
        try await run(servers.withLock { $0.update(Set(old.frontends.keys), to: new) })
        try await rules.update(from: old, to: new)
    }

    /// Also deletes the real servers whose last connection has ended.
    func holds(_ routes: () -> RouteSet, _ pass: KernelReconciler.Pass) async throws(KernelError)
        -> Bool
    {
        guard await rules.holds(routes, pass) else { return false }
        if pass.topics.contains(.routing) {
            kernel.noteRepair(of: "the routes to IPVS", by: try await localRoutes.enforce())
        }
        guard pass.isPoll else { return true }
        try Self.enableSettings()
        var actual: VirtualServers = readServers()
        if let server = actual.difference(from: servers.withLock { $0 }) {
            kernel.noteRepair("rewriting the IPVS servers: another program has changed \(server)")
            return false
        }
        try await run(actual.removeDrained())
        servers.withLock { [actual] in $0 = actual }
        return true
    }

    func remove() async throws(KernelError) {
        try await removeServers()
        try await rules.remove()
    }

    func removeServers() async throws(KernelError) {
        var plan = RoutingPlan()
        plan.ownsRoute = { [own = localRoutes.wanted.routes] in own.contains($0) }
        try await plan.enforce()
        try await replaceServers(with: RouteSet())
    }

    /// IPVS sees only packets for local addresses. A node's bridge may not exist yet.
    private var localRoutes: RoutingPlan {
        var routes: [RoutingState.Route] = host.nodes.map(\.address)
            .filter(host.clusterRange.contains).compactMap(\.alone)
            .map { RoutingState.Route($0, device: interface) }
        if host.ownsServiceRange {
            let source: IPAddress = host.sourceAddress ?? host.hostAddress
            routes.append(RoutingState.Route(host.serviceRange, device: interface, source: source))
        }
        var plan = RoutingPlan()
        for var route in routes {
            (route.kind, route.metric) = (.local, 1)
            plan.wanted.routes.append(route)
        }
        return plan
    }

    /// Masquerading needs connection tracking, and clients must leave removed endpoints.
    private static func enableSettings() throws(KernelError) {
        for setting in ["conntrack", "expire_nodest_conn", "expire_quiescent_template"] {
            try KernelSettings.enable("ipv4/vs/" + setting)
        }
    }

    private func replaceServers(with routes: RouteSet) async throws(KernelError) {
        var actual: VirtualServers = readServers()
        try await run(actual.update(actual.frontends, to: routes))
        servers.withLock { [actual] in $0 = actual }
    }

    private func readServers() -> VirtualServers {
        VirtualServers(listing: Files.kernelText(Self.listingPath) ?? "", host: host)
    }

    private func run(_ lines: [String]) async throws(KernelError) {
        if !lines.isEmpty { try await ipvsadm.run(["--restore"], input: lines) }
    }
}
