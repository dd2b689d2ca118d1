/// Programs the kernel with `nft`.
public struct NftablesBackend: ProxyBackend {
    private let script: NftablesScript
    private let nft: NetworkTool
    private let routesServices: Bool

    /// Without `routesServices` the table only gives pods outbound NAT.
    public init(table: String, host: HostTopology, routesServices: Bool) throws(ProxyError) {
        script = NftablesScript(table: table, host: host)
        nft = try NetworkTool("nft", package: "nftables")
        self.routesServices = routesServices
    }

    public func replace(with routes: RouteSet) async throws(ProxyError) {
        try await run(
            routesServices ? script.replacement(routes) : script.replacementWithoutServices)
    }

    public func update(from old: RouteSet, to new: RouteSet) async throws(ProxyError) {
        let lines: [String] = script.update(from: old, to: new)
        if !lines.isEmpty { try await run(lines) }
    }

    public func isIntact() async -> Bool {
        let listing: String = (try? await run(script.probe)) ?? ""
        return listing.split(whereSeparator: \.isWhitespace).contains("masquerade")
    }

    public func remove() async throws(ProxyError) { try await run(script.removal) }

    @discardableResult
    private func run(_ lines: [String]) async throws(ProxyError) -> String {
        try await nft.run(["-f", "-"], input: lines)
    }
}
