import Host
package import KernelState
package import PluginParameters

extension ProxyMode {
    /// Throws if this host cannot run an optional mode.
    package func checkHost() throws(KernelError) {
        if self == .iptables { _ = try NetworkTool("iptables-restore", package: "iptables") }
        guard self == .ipvs else { return }
        if !Files.exists(IPVSBackend.listingPath), let modprobe = HostProgram.find("modprobe") {
            _ = try? HostProgram.runBlocking(modprobe, ["ip_vs"])
        }
        guard Files.exists(IPVSBackend.listingPath) else {
            throw KernelError("the kernel has no IPVS (module ip_vs); use nftables or iptables")
        }
        _ = try NetworkTool("ipvsadm", package: "ipvsadm")
    }

    /// Removes what an earlier run in another mode left behind, and returns this mode's backend.
    package func backend(
        table: String, interface: String, host: HostTopology, kernel: KernelReconciler
    ) async throws(KernelError) -> any ProxyBackend {
        do { try await onThread { try checkHost() } } catch { throw KernelError("\(error)") }
        if self != .iptables {
            try? await IptablesBackend(table: table, host: host, kernel: kernel).removeChains()
        }
        if self != .ipvs, Files.exists(IPVSBackend.listingPath) {
            try? await IPVSBackend(table: table, interface: interface, host: host, kernel: kernel)
                .removeServers()
        }
        switch self {
        case .nftables:
            return try NftablesBackend(
                table: table, host: host, routesServices: true, kernel: kernel)
        case .iptables: return try IptablesBackend(table: table, host: host, kernel: kernel)
        case .ipvs:
            return try IPVSBackend(table: table, interface: interface, host: host, kernel: kernel)
        }
    }
}
