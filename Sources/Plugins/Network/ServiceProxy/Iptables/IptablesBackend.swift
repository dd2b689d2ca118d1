import Basics
import KernelState
import Kinds

/// Routes Services with iptables. Outbound NAT stays in the cluster's nftables table.
struct IptablesBackend: ProxyBackend {
    private let script: IptablesScript
    private let base: NftablesBackend
    private let family: IPFamily
    private let kernel: KernelReconciler
    private let save: NetworkTool
    /// From just before the rules were last replaced or found right.
    private let checked: Locked<IptablesStamp?> = Locked(nil)

    init(table: String, host: HostTopology, kernel: KernelReconciler) throws(KernelError) {
        script = IptablesScript(host: host)
        base = try NftablesBackend(table: table, host: host, routesServices: false, kernel: kernel)
        family = host.family
        self.kernel = kernel
        save = try NetworkTool(host.family.iptables + "-save", package: "iptables")
    }

    func replace(with routes: RouteSet) async throws(KernelError) {
        try await base.replace(with: RouteSet())
        let before: IptablesStamp = stamp(isPoll: false).withoutLegacyTables
        try await kernel.restoreIptables(
            script.replacement(routes, saved: try await save.run([])), family)
        checked.withLock { $0 = before }
    }

    func update(from old: RouteSet, to new: RouteSet) async throws(KernelError) {
        let lines: [String] = script.update(from: old, to: new)
        guard !lines.isEmpty else { return }
        checked.withLock { $0 = $0?.withoutLegacyTables }
        try await kernel.restoreIptables(lines, family)
    }

    func holds(_ routes: () -> RouteSet, _ pass: KernelReconciler.Pass) async throws(KernelError)
        -> Bool
    {
        guard await base.holds(routes, pass) else { return false }
        let current: IptablesStamp = stamp(isPoll: pass.isPoll)
        guard current != checked.withLock({ $0 }) else { return true }
        if let chain = script.difference(of: try await save.run([]), from: routes()) {
            kernel.noteRepair(
                "rewriting the rules of \(family.iptables): another program has changed \(chain)")
            return false
        }
        checked.withLock { $0 = current }
        return true
    }

    func remove() async throws(KernelError) {
        try await removeChains()
        try await base.remove()
    }

    func removeChains() async throws(KernelError) {
        try await kernel.restoreIptables(script.removal(saved: try await save.run([])), family)
    }

    private func stamp(isPoll: Bool) -> IptablesStamp {
        IptablesStamp(
            ["nat", "filter"], family, kernel: kernel, last: checked.withLock { $0 }, isPoll: isPoll
        )
    }
}
