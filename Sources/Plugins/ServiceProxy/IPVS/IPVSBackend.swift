import Basics
import Host

/// Balances with IPVS. Rules in nftables decide what IPVS cannot: who is refused or masqueraded.
public final class IPVSBackend: ProxyBackend {
    static let listingPath: String = "/proc/net/ip_vs"

    private let host: HostTopology
    private let interface: String
    private let rules: NftablesBackend
    private let ipvsadm: NetworkTool
    private let ip: NetworkTool
    private let servers: Locked<VirtualServers>

    public init(table: String, interface: String, host: HostTopology) throws(ProxyError) {
        var host: HostTopology = host
        host.usesIPVS = true
        self.host = host
        self.interface = interface
        rules = try NftablesBackend(table: table, host: host, routesServices: true)
        ipvsadm = try NetworkTool("ipvsadm", package: "ipvsadm")
        ip = try NetworkTool("ip", package: "iproute2")
        servers = Locked(VirtualServers(listing: "", host: host))
    }

    public func replace(with routes: RouteSet) async throws(ProxyError) {
        // Masquerading needs connection tracking, and clients must leave removed endpoints.
        for setting in ["conntrack", "expire_nodest_conn", "expire_quiescent_template"] {
            do {
                try Files.write(Bytes("1\n".utf8), to: "/proc/sys/net/ipv4/vs/" + setting)
            } catch {
                throw ProxyError("cannot set net.ipv4.vs.\(setting): \(error)")
            }
        }
        try await replaceServers(with: routes)
        try await rules.replace(with: routes)
        try await ip.run(["-batch", "-"], input: localRoutes("replace"))
    }

    public func update(from old: RouteSet, to new: RouteSet) async throws(ProxyError) {
        try await run(servers.withLock { $0.update(Set(old.frontends.keys), to: new) })
        try await rules.update(from: old, to: new)
    }

    /// Also deletes the real servers whose last connection has ended.
    public func isIntact() async -> Bool {
        var actual: VirtualServers = readServers()
        guard actual.frontends == servers.withLock({ $0.frontends }),
            (try? await run(actual.removeDrained())) != nil
        else { return false }
        servers.withLock { [actual] in $0 = actual }
        return await rules.isIntact()
    }

    public func remove() async throws(ProxyError) {
        try await removeServers()
        try await rules.remove()
    }

    func removeServers() async throws(ProxyError) {
        // This fails if the routes do not exist.
        _ = try? await ip.run(["-force", "-batch", "-"], input: localRoutes("delete"))
        try await replaceServers(with: RouteSet())
    }

    /// IPVS sees only packets for local addresses. A node's bridge may not exist yet.
    private func localRoutes(_ verb: String) -> [String] {
        var targets: [String] = host.nodes.map(\.address).filter(host.clusterRange.contains)
            .map(\.description)
        let source: IPAddress = host.sourceAddress ?? host.hostAddress
        if host.ownsServiceRange { targets.append("\(host.serviceRange) src \(source)") }
        return targets.map { "route \(verb) local \($0) dev \(interface) metric 1" }
    }

    private func replaceServers(with routes: RouteSet) async throws(ProxyError) {
        var actual: VirtualServers = readServers()
        try await run(actual.update(actual.frontends, to: routes))
        servers.withLock { [actual] in $0 = actual }
    }

    private func readServers() -> VirtualServers {
        VirtualServers(listing: Files.kernelText(Self.listingPath) ?? "", host: host)
    }

    private func run(_ lines: [String]) async throws(ProxyError) {
        if !lines.isEmpty { try await ipvsadm.run(["--restore"], input: lines) }
    }
}
