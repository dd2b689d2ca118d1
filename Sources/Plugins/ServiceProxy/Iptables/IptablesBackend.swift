import Kinds

/// Routes Services with iptables. Outbound NAT stays in the cluster's nftables table.
public struct IptablesBackend: ProxyBackend {
    private let script: IptablesScript
    private let base: NftablesBackend
    private let iptables: NetworkTool
    private let save: NetworkTool
    private let restore: NetworkTool

    public init(table: String, host: HostTopology) throws(ProxyError) {
        script = IptablesScript(host: host)
        base = try NftablesBackend(table: table, host: host, routesServices: false)
        iptables = try NetworkTool(host.family.iptables, package: "iptables")
        save = try NetworkTool(host.family.iptables + "-save", package: "iptables")
        restore = try NetworkTool(host.family.iptables + "-restore", package: "iptables")
    }

    public func replace(with routes: RouteSet) async throws(ProxyError) {
        try await base.replace(with: RouteSet())
        try await run(script.replacement(routes, saved: try await save.run([])))
    }

    public func update(from old: RouteSet, to new: RouteSet) async throws(ProxyError) {
        try await run(script.update(from: old, to: new))
    }

    public func isIntact() async -> Bool {
        for (table, chain) in [("nat", "SERVICES"), ("filter", "REFUSE")] {
            let check: [String] =
                NetworkTool.lockWait + ["-t", table, "-C", "OUTPUT", "-j", script.prefix + chain]
            guard (try? await iptables.run(check)) != nil else { return false }
        }
        return await base.isIntact()
    }

    public func remove() async throws(ProxyError) {
        try await removeChains()
        try await base.remove()
    }

    func removeChains() async throws(ProxyError) {
        try await run(script.removal(saved: try await save.run([])))
    }

    private func run(_ lines: [String]) async throws(ProxyError) {
        guard !lines.isEmpty else { return }
        try await restore.run(NetworkTool.lockWait + ["--noflush"], input: lines)
    }
}
