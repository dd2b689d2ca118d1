package import KernelState

/// Programs the kernel with `nft`.
package struct NftablesBackend: ProxyBackend {
    private let script: NftablesScript
    private let table: NftTable
    private let routesServices: Bool

    /// Without `routesServices` the table only gives pods outbound NAT.
    package init(table: String, host: HostTopology, routesServices: Bool, kernel: KernelReconciler)
        throws(KernelError)
    {
        _ = try NetworkTool("nft", package: "nftables")
        script = NftablesScript(table: table, host: host)
        self.table = NftTable(TableName(host.family, table), kernel: kernel)
        self.routesServices = routesServices
    }

    package func replace(with routes: RouteSet) async throws(KernelError) {
        try await table.replace(
            routesServices ? script.replacement(routes) : script.replacementWithoutServices)
    }

    package func update(from old: RouteSet, to new: RouteSet) async throws(KernelError) {
        try await table.update(script.update(from: old, to: new))
    }

    package func holds(_ routes: () -> RouteSet, _ pass: KernelReconciler.Pass) async -> Bool {
        await table.isIntact(isPoll: pass.isPoll)
    }

    package func remove() async throws(KernelError) { try await table.remove() }
}
