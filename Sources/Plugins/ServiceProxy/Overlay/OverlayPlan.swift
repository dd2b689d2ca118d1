public import Basics
import Kinds
import PluginSettings
public import Views

/// The commands that route each remote node's pod range to its host.
public struct OverlayPlan: Sendable {
    public struct Peer: Sendable, Hashable {
        public let podRange: IPNetwork
        public let address: IPAddress
        /// In a dual-stack cluster.
        public var ipv6Range: IPNetwork?
        /// Only direct routes need it: VXLAN carries both families over IPv4.
        public var ipv6Address: IPAddress?

        var ranges: [IPNetwork] { [podRange, ipv6Range].compactMap { $0 } }

        public init(podRange: IPNetwork, address: IPAddress) {
            self.podRange = podRange
            self.address = address
        }
    }

    public static let vxlanOverheadBytes: Int64 = NetworkConstants.vxlanOverheadBytes
    /// Marks the routes as ours.
    static let routeProtocol: String = "77"

    let own: Peer
    /// The VXLAN device; nil for direct routes.
    let device: String?
    let clusterRange: IPNetwork
    let ipv6ClusterRange: IPNetwork?

    public init(
        own: Peer, clusterRange: IPNetwork, ipv6ClusterRange: IPNetwork? = nil, usesVXLAN: Bool
    ) {
        self.ipv6ClusterRange = ipv6ClusterRange
        self.own = own
        self.clusterRange = clusterRange
        device = usesVXLAN ? Self.deviceName(for: clusterRange) : nil
    }

    static func deviceName(for clusterRange: IPNetwork) -> String {
        HostTopology.interfacePrefix + "v" + clusterRange.base.bytes.hex
    }

    /// Nil for this host, and for a Node whose fields would divert traffic that is not its own.
    public func peer(_ node: CoreV1.Node) -> Peer? {
        func internalIP(_ family: IPFamily) -> IPAddress? {
            node.status.addresses.filter { $0.type == "InternalIP" }
                .compactMap { IPAddress(routable: $0.address, family) }.first
        }
        guard let range = IPNetwork(node.spec.podCIDR), range.prefixLength == 24,
            clusterRange.contains(range.base), range.base != clusterRange.base,
            range != own.podRange, let address = internalIP(.ipv4), address != own.address,
            !clusterRange.contains(address)
        else { return nil }
        var peer = Peer(podRange: range, address: address)
        guard let ipv6ClusterRange else { return peer }
        if device == nil {
            guard let second = internalIP(.ipv6), second != own.ipv6Address,
                !ipv6ClusterRange.contains(second)
            else { return peer }
            peer.ipv6Address = second
        }
        peer.ipv6Range = ipv6ClusterRange.nodeRange(matching: range, in: clusterRange)
        return peer
    }

    /// For `ip -batch`.
    package func routes(to peer: Peer) -> [String] {
        peer.ranges.flatMap { (range: IPNetwork) -> [String] in
            let route: String = "route replace \(range) proto \(Self.routeProtocol) via "
            let isIPv6: Bool = range.base.isIPv6
            guard let device else {
                guard let next = isIPv6 ? peer.ipv6Address : peer.address else { return [] }
                let source: IPAddress? = isIPv6 ? own.ipv6Address : own.address
                return [route + "\(next)" + (source.map { " src \($0)" } ?? "")]
            }
            // No host has this next hop as an address; it only selects the neighbour entry.
            let digits: String = peer.podRange.base.bytes.hex
            let gateway: String =
                isIPv6 ? "fe80::\(digits.prefix(4)):\(digits.suffix(4))" : "\(range.base)"
            return [
                "neighbour replace \(gateway) lladdr \(Self.mac(peer)) dev \(device) nud permanent",
                route + "\(gateway) dev \(device)" + (isIPv6 ? "" : " onlink"),
            ]
        }
    }

    /// For `bridge -batch`.
    func forwarding(to peer: Peer) -> String? {
        device.map { "fdb replace \(Self.mac(peer)) dev \($0) dst \(peer.address) self permanent" }
    }

    /// Derived from the range, so that hosts need not publish it, and so that the next holder of a
    /// range overwrites the neighbour and forwarding entries of the last.
    static func mac(_ peer: Peer) -> String {
        let bytes: Bytes = [2, UInt8(ascii: "v")] + peer.podRange.base.bytes
        return bytes.map { Bytes([$0]).hex }.joined(separator: ":")
    }
}
