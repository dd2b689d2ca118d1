public import Basics
public import Views

/// The commands that route each remote node's pod range to its host.
public struct OverlayPlan: Sendable {
    public struct Peer: Sendable, Hashable {
        public let podRange: IPNetwork
        public let address: IPAddress

        public init(podRange: IPNetwork, address: IPAddress) {
            self.podRange = podRange
            self.address = address
        }
    }

    public static let vxlanOverheadBytes: Int64 = 50
    /// Marks the routes as ours.
    static let routeProtocol: String = "77"

    let own: Peer
    /// The VXLAN device; nil for direct routes.
    let device: String?
    let clusterRange: IPNetwork

    public init(own: Peer, clusterRange: IPNetwork, usesVXLAN: Bool) {
        self.own = own
        self.clusterRange = clusterRange
        device = usesVXLAN ? Self.deviceName(for: clusterRange) : nil
    }

    static func deviceName(for clusterRange: IPNetwork) -> String {
        HostTopology.interfacePrefix + "v" + clusterRange.base.bytes.hex
    }

    /// Nil for this host, and for a Node whose fields would divert traffic that is not its own.
    public func peer(_ node: CoreV1.Node) -> Peer? {
        let addresses: [IPAddress] = node.status.addresses.filter { $0.type == "InternalIP" }
            .compactMap { IPAddress(routable: $0.address) }
        guard let range = IPNetwork(node.spec.podCIDR), range.prefixLength == 24,
            clusterRange.contains(range.base), range.base != clusterRange.base,
            range != own.podRange, let address = addresses.first, address != own.address,
            !clusterRange.contains(address)
        else { return nil }
        return Peer(podRange: range, address: address)
    }

    /// For `ip -batch`.
    func routes(to peer: Peer) -> [String] {
        let route: String = "route replace \(peer.podRange) proto \(Self.routeProtocol) via "
        guard let device else { return [route + "\(peer.address) src \(own.address)"] }
        let gateway: IPAddress = peer.podRange.base
        return [
            "neighbour replace \(gateway) lladdr \(Self.mac(peer)) dev \(device) nud permanent",
            route + "\(gateway) dev \(device) onlink",
        ]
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
