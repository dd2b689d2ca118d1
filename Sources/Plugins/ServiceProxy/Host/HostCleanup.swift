import Basics

/// Removes one cluster's rules, routes and interfaces, whichever modes it ran in.
public enum HostCleanup {
    public static func run(table: String, interface: String, host: HostTopology)
        async throws(ProxyError)
    {
        try await ProxyMode.nftables.backend(table: table, interface: interface, host: host)
            .remove()
        try await PolicyEnforcer(table: table, host: host, directories: [:], warn: { _ in })
            .remove()
        try await HostGuard(table: table, host: host).remove()
        try await ForwardPolicy(table: table, host: host).remove()
        let ip = try HostProgram("ip", package: "iproute2")
        let range: IPNetwork = host.clusterRange
        // Listing fails on a host that has no routing table.
        let routes: [String] = ["root", "\(range)", "proto", OverlayPlan.routeProtocol]
        if (try? await ip.run(["route", "show"] + routes)) != nil {
            try await ip.run(["route", "flush"] + routes)
        }
        for name in [interface, OverlayPlan.deviceName(for: range)] {
            guard (try? await ip.run(["link", "show", name])) != nil else { continue }
            try await ip.run(["link", "delete", name])
        }
    }
}
