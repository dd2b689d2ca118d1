import Basics
import Host
import KernelRoutes
package import KernelState
import Kinds
import NIOCore
import ObjectCache

/// The interface that carries the cluster's host address and the route to its Services.
///
/// Without that route a host with no default route could not send to a cluster IP at all. The
/// interface is a bridge without ports, because not every kernel has dummy devices.
package struct HostInterface: Sendable {
    private let name: String
    private let ip: NetworkTool
    /// The ranges of the ServiceCIDRs. Nil until they have been read.
    private let addedRanges: Locked<[IPNetwork]?> = Locked(nil)
    private let wakeup: Wakeup = Wakeup()

    package init(name: String) throws(KernelError) {
        self.name = name
        ip = try NetworkTool("ip", package: "iproute2")
    }

    /// The host's addresses in these ranges, except on loopback and the clusters' interfaces.
    static func addresses(in ranges: [IPNetwork], _ family: IPFamily) -> [IPAddress] {
        guard !ranges.isEmpty else { return [] }
        let devices: [NIONetworkDevice] = (try? System.enumerateDevices()) ?? []
        return devices.filter { !$0.name.hasPrefix(HostTopology.interfacePrefix) }
            .compactMap { IPAddress(routable: $0.address?.ipAddress ?? "", family) }
            .filter { address in ranges.contains { $0.contains(address) } }
    }

    /// Sets the interface up for one family, turns on forwarding, and records in `host` what the
    /// kernel allows.
    package func create(for host: inout HostTopology) async throws(KernelError) {
        host.ownsServiceRange = false
        try await plan(for: host, added: nil).enforce()
        let source: IPAddress = host.sourceAddress ?? host.hostAddress
        let range: IPNetwork = host.serviceRange
        let isShared: Bool = KernelRoute.all(host.family).contains {
            $0.interface != name && $0.conflicts(with: range)
        }
        if !isShared {
            _ = try? await ip.run(
                ["route", "add", "\(range)", "dev", name, "src", "\(source)"])
        }
        host.ownsServiceRange = KernelRoute.all(host.family).contains {
            $0.interface == name && $0.destination == range
        }
        try KernelSettings.enableForwarding(host.family)
        host.filtersBridges = (try? await Self.filterBridges(host.family)) != nil
    }

    /// Keeps what `create` and `route(added:)` have set, until the task is cancelled.
    package func keep(for host: HostTopology, kernel: KernelReconciler) async {
        let piece: String = "the host's \(host.family.rawValue) routes and settings"
        var applied: RoutingState?
        await kernel.keep(piece, watching: [.routing], wakeup: wakeup) { _ in
            var failure: KernelError?
            do throws(KernelError) {
                try KernelSettings.enableForwarding(host.family)
                if host.filtersBridges { try await Self.filterBridges(host.family) }
            } catch {
                failure = error
            }
            let ranges: [IPNetwork]? = addedRanges.withLock { $0 }.map { free($0, for: host) }
            let plan: RoutingPlan = plan(for: host, added: ranges)
            let commands: [RoutingPlan.Command] = try await plan.enforce()
            if applied == plan.wanted { kernel.noteRepair(of: piece, by: commands) }
            applied = plan.wanted
            if let failure { throw failure }
        }
    }

    private static func filterBridges(_ family: IPFamily) async throws(KernelError) {
        if !Files.exists("/proc/sys/net/bridge") {
            _ = try? await NetworkTool("modprobe", package: "kmod").run(["br_netfilter"])
        }
        try KernelSettings.enable("bridge/bridge-nf-call-" + family.iptables)
    }

    /// With nil for `added`, the routes of further Service ranges stay as they are.
    private func plan(for host: HostTopology, added: [IPNetwork]?) -> RoutingPlan {
        let source: IPAddress = host.sourceAddress ?? host.hostAddress
        var plan = RoutingPlan()
        plan.wanted.links = [RoutingState.Link(name, .bridge)]
        plan.wanted.addresses = [RoutingState.Address(host.hostAddress, on: name)]
        if host.family == .ipv6 {
            // Without an IPv6 address of its own, a host has the one that its bridge will get.
            if host.clusterRange.contains(source) {
                plan.wanted.addresses.append(RoutingState.Address(source, on: name))
            }
            plan.ownsAddress = { [name] in $0.device == name && $0.prefixLength == 128 }
        }
        var ranges: [IPNetwork] = added ?? []
        // Packets for unassigned pod addresses must not follow the default route.
        if !host.hasForeignPodInterfaces { ranges.append(host.clusterRange) }
        if host.ownsServiceRange { ranges.append(host.serviceRange) }
        plan.wanted.routes = ranges.map { RoutingState.Route($0, device: name, source: source) }
        plan.ownsRoute = { [name] in
            added != nil && $0.device == name && $0.kind == .unicast
                && Self.isAdded($0.destination, host)
        }
        return plan
    }

    private static func isAdded(_ range: IPNetwork, _ host: HostTopology) -> Bool {
        range.family == host.family && range.hostMask > 0 && range != host.serviceRange
            && range != host.clusterRange
    }

    package func remove() async throws(KernelError) { try await ip.run(["link", "delete", name]) }

    /// The routes that `route(added:)` has made.
    func addedRoutes(for host: HostTopology) -> [IPNetwork] {
        KernelRoute.all(host.family).filter { $0.interface == name }.map(\.destination).filter {
            Self.isAdded($0, host)
        }
    }

    /// Routes exactly these further Service ranges here, except those that the host has a use for.
    func route(added ranges: [IPNetwork]) {
        addedRanges.withLock { $0 = ranges }
        wakeup.signal()
    }

    private func free(_ ranges: [IPNetwork], for host: HostTopology) -> [IPNetwork] {
        let others: [KernelRoute] = KernelRoute.all(host.family).filter { $0.interface != name }
        return ranges.filter { range in
            range.hostMask > 0 && range.prefixLength >= 8 && range != host.serviceRange
                && IPAddress(routable: range.base.description, host.family) != nil
                && !range.overlaps(host.clusterRange)
                && !others.contains { $0.conflicts(with: range) }
        }
    }
}
