import Basics
package import KernelState
import Kinds
import PluginParameters

/// Removes one cluster's rules, routes and interfaces, whichever modes it ran in.
package enum HostCleanup {
    /// `hosts` has the topology of each family, IPv4 first.
    package static func run(table: String, interface: String, hosts: [HostTopology])
        async throws(KernelError)
    {
        let kernel = KernelReconciler()
        for host in hosts {
            try await LoopbackGuard(table: table, host: host)?.remove()
            try await ProxyMode.nftables.backend(
                table: table, interface: interface, host: host, kernel: kernel
            )
            .remove()
            try await HostGuard(table: table, host: host, kernel: kernel).remove()
            try await NftTable(IngressRules(table: table, host: host).table, kernel: kernel)
                .remove()
            try await NftTable(KubeletPortRules(table: table, host: host).table, kernel: kernel)
                .remove()
            try await ForwardPolicy(table: table, host: host).remove()
        }
        try await PolicyEnforcer(table: table, hosts: hosts, directories: [:], kernel: kernel) {
            _ in
        }
        .remove()
        let ranges: [IPNetwork] = hosts.map(\.clusterRange)
        var plan = RoutingPlan()
        plan.ownsRoute = { OverlayPlan.isRoute($0, of: ranges) }
        plan.ownsLink = { name in
            name == interface || ranges.contains { OverlayPlan.isDevice(name, of: $0) }
        }
        try await plan.enforce()
        try await NftTable(VXLANGuard(table: table).table, kernel: kernel).remove()
    }
}
