public import Basics
package import KernelState
import Kinds
public import PluginParameters
public import Views

/// The links, routes and neighbours that lead each remote node's pod range to its host.
public struct OverlayPlan: Sendable {
    public struct Peer: Sendable, Hashable {
        public var name: String = ""
        public let podRange: IPNetwork
        public let address: IPAddress
        /// In a dual-stack cluster.
        public var ipv6Range: IPNetwork?
        /// Only direct routes need it: a tunnel carries both families over IPv4.
        public var ipv6Address: IPAddress?
        /// Only WireGuard uses these two.
        package var contact: WireGuardContact?
        package var externalAddress: IPAddress?

        var ranges: [IPNetwork] { [podRange, ipv6Range].compactMap { $0 } }

        public init(podRange: IPNetwork, address: IPAddress) {
            self.podRange = podRange
            self.address = address
        }
    }

    /// Marks the routes as ours.
    private static let routeProtocol: Int = 77

    let own: Peer
    public let mode: PodNetworkMode
    /// The tunnel's device; nil for direct routes.
    let device: String?
    let clusterRange: IPNetwork
    let ipv6ClusterRange: IPNetwork?

    public init(
        own: Peer, clusterRange: IPNetwork, ipv6ClusterRange: IPNetwork? = nil,
        mode: PodNetworkMode
    ) {
        self.ipv6ClusterRange = ipv6ClusterRange
        self.own = own
        self.clusterRange = clusterRange
        self.mode = mode
        // The sockets of wireguard-go are files, which hosts in network namespaces may share.
        let (letter, range) = mode == .vxlan ? ("v", clusterRange) : ("w", own.podRange)
        device = mode.isTunnel ? HostTopology.interfacePrefix + letter + range.base.bytes.hex : nil
    }

    /// Whether the interface is a tunnel of this cluster, in any mode and for any pod range.
    static func isDevice(_ name: String, of clusterRange: IPNetwork) -> Bool {
        let prefixes = ["v", "w"].map { HostTopology.interfacePrefix + $0 }
        guard prefixes.contains(String(name.dropLast(8))),
            let base = UInt32(name.suffix(8), radix: 16)
        else { return false }
        return clusterRange.contains(IPAddress(v4: base))
    }

    /// Nil for this host, and for a Node whose fields would divert traffic that is not its own.
    public func peer(_ node: CoreV1.Node) -> Peer? {
        func listed(_ family: IPFamily, _ type: String = "InternalIP") -> IPAddress? {
            node.status.addresses.filter { $0.type == type }
                .compactMap { IPAddress(routable: $0.address, family) }.first
        }
        guard let range = IPNetwork(node.spec.podCIDR), range.prefixLength == 24,
            clusterRange.contains(range.base), range.base != clusterRange.base,
            range != own.podRange, let address = listed(.ipv4),
            // Hosts behind different NATs may have the same address.
            address != own.address || mode == .wireguard,
            !clusterRange.contains(address)
        else { return nil }
        var peer = Peer(podRange: range, address: address)
        peer.name = node.metadata.name
        if mode == .wireguard {
            let text = node.metadata.annotations[WireGuardContact.annotation]
            peer.contact = text.flatMap { WireGuardContact($0) }
            peer.externalAddress = listed(.ipv4, "ExternalIP").flatMap {
                clusterRange.contains($0) ? nil : $0
            }
        }
        guard let ipv6ClusterRange else { return peer }
        if device == nil {
            guard let second = listed(.ipv6), second != own.ipv6Address,
                !ipv6ClusterRange.contains(second)
            else { return peer }
            peer.ipv6Address = second
        }
        peer.ipv6Range = ipv6ClusterRange.nodeRange(matching: range, in: clusterRange)
        return peer
    }

    /// Whether it is a route to a peer of the cluster with these pod ranges.
    static func isRoute(_ route: RoutingState.Route, of ranges: [IPNetwork]) -> Bool {
        route.origin == routeProtocol && ranges.contains { $0.contains(route.destination.base) }
    }

    /// Removes the devices of other pod networks. With WireGuard, it also leaves no route on which
    /// a packet for a pod could go out in the clear while the device is missing. What is routed to
    /// `deadEnd` goes nowhere.
    func closingOtherWays(deadEnd: String) -> RoutingPlan {
        var plan = RoutingPlan()
        plan.ownsLink = { $0 != device && Self.isDevice($0, of: clusterRange) }
        guard mode == .wireguard else { return plan }
        plan.ownsRoute = { $0.device != device && Self.isRoute($0, of: clusterRanges) }
        for range in clusterRanges {
            var route = RoutingState.Route(range, device: deadEnd)
            route.metric = 9_999
            plan.wanted.routes.append(route)
        }
        return plan
    }

    /// Removes the tunnel's device, and with it the routes through it.
    var withoutTunnel: RoutingPlan {
        var plan = RoutingPlan()
        plan.ownsLink = { Self.isDevice($0, of: clusterRange) }
        return plan
    }

    /// All that leads to these peers. Of several with one range, the first by name gets it.
    package func routing(to peers: Set<Peer>, mtu: Int) -> RoutingPlan {
        var plan = RoutingPlan()
        plan.ownsLink = { Self.isDevice($0, of: clusterRange) }
        plan.ownsRoute = { Self.isRoute($0, of: clusterRanges) }
        if let device {
            var link = RoutingState.Link(device, .other)
            link.mtu = mtu
            if mode == .vxlan {
                let port = Int(NetworkConstants.vxlanPort)
                link.kind = .vxlan(
                    id: VXLANGuard.networkID, local: own.address, port: port, learns: false)
                link.mac = Self.mac(own)
            }
            plan.wanted.links = [link]
            // The source of the host's own and of masqueraded packets, which peers must route back.
            plan.wanted.addresses = [own.podRange.base, own.ipv6Range?.address(at: 1)]
                .compactMap { $0 }.map { RoutingState.Address($0, on: device) }
            plan.ownsAddress = { $0.device == device && $0.prefixLength == $0.address.bitWidth }
        }
        var taken: Set<IPNetwork> = []
        for peer in peers.sorted(by: { $0.name < $1.name })
        where taken.insert(peer.podRange).inserted {
            add(peer, to: &plan.wanted)
        }
        return plan
    }

    private var clusterRanges: [IPNetwork] { [clusterRange, ipv6ClusterRange].compactMap { $0 } }

    private func add(_ peer: Peer, to state: inout RoutingState) {
        func pair(_ address: IPAddress?, isForwarding: Bool) {
            guard mode == .vxlan, let address, let device else { return }
            state.neighbours.append(
                RoutingState.Neighbour(
                    address, mac: Self.mac(peer), on: device, isForwarding: isForwarding))
        }
        pair(peer.address, isForwarding: true)
        for range in peer.ranges {
            let isIPv6: Bool = range.base.isIPv6
            var route = RoutingState.Route(range, device: device)
            route.origin = Self.routeProtocol
            if device == nil {
                guard let next = isIPv6 ? peer.ipv6Address : peer.address else { continue }
                (route.gateway, route.source) = (next, isIPv6 ? own.ipv6Address : own.address)
            } else if mode == .vxlan {
                // No host has this next hop as an address; it only selects the neighbour entry.
                route.gateway =
                    isIPv6
                    ? IPNetwork("fe80::/64")?.address(at: peer.podRange.base.value) : range.base
                pair(route.gateway, isForwarding: false)
            }
            state.routes.append(route)
        }
    }

    /// Derived from the range, so that hosts need not publish it, and so that the next holder of a
    /// range overwrites the neighbour and forwarding entries of the last.
    private static func mac(_ peer: Peer) -> Bytes {
        [2, UInt8(ascii: "v")] + peer.podRange.base.bytes
    }
}
