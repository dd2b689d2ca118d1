package import Basics

/// Links, addresses, routes and neighbours: those that the kernel has, or those that it should.
package struct RoutingState: Sendable, Equatable {
    /// Where a wanted link leaves a field nil, any value will do.
    package struct Link: Sendable, Equatable {
        package enum Kind: Sendable, Equatable {
            case bridge
            case vxlan(id: Int, local: IPAddress?, port: Int, learns: Bool)
            /// Something else makes it.
            case other
        }

        package let name: String
        package var kind: Kind
        package var isUp: Bool = true
        package var mac: Bytes?
        package var mtu: Int?
        package var master: String?
        /// Whether a port's bridge sends frames back through it.
        package var hasHairpin: Bool?
        /// Whether a bridge passes IPv4 and IPv6 to the packet rules whatever the sysctls say.
        package var filtersIPv4: Bool?
        package var filtersIPv6: Bool?

        package init(_ name: String, _ kind: Kind) { (self.name, self.kind) = (name, kind) }
    }

    package struct Address: Sendable, Hashable {
        package let address: IPAddress
        package let prefixLength: Int
        package let device: String

        package init(_ address: IPAddress, prefixLength: Int? = nil, on device: String) {
            (self.address, self.device) = (address, device)
            self.prefixLength = prefixLength ?? address.bitWidth
        }
    }

    package struct Route: Sendable, Hashable {
        package enum Kind: Sendable {
            case unicast
            /// In the table `local`. The others are in `main`.
            case local
            /// Such as a black hole.
            case other
        }

        /// RTPROT_KERNEL marks the route to the subnet of an address.
        package static let kernelOrigin: Int = 2

        package let destination: IPNetwork
        package var kind: Kind = .unicast
        /// Nil in a wanted route leaves the choice to the kernel.
        package var device: String?
        package var gateway: IPAddress?
        package var source: IPAddress?
        package var metric: Int
        /// What `ip` calls its protocol.
        package var origin: Int = 3

        package init(_ destination: IPNetwork, device: String?, source: IPAddress? = nil) {
            (self.destination, self.device, self.source) = (destination, device, source)
            metric = destination.base.isIPv6 ? 1_024 : 0
        }
    }

    /// A permanent entry that pairs an IP address with a hardware address.
    package struct Neighbour: Sendable, Hashable {
        package let address: IPAddress
        package let mac: Bytes
        package let device: String
        /// Whether it tells a VXLAN device to which host the frames for `mac` go.
        package let isForwarding: Bool

        package init(_ address: IPAddress, mac: Bytes, on device: String, isForwarding: Bool) {
            (self.address, self.mac) = (address, mac)
            (self.device, self.isForwarding) = (device, isForwarding)
        }
    }

    package var links: [Link] = []
    package var addresses: [Address] = []
    /// Of several with one destination and metric, the kernel uses the first.
    package var routes: [Route] = []
    package var neighbours: [Neighbour] = []

    package init() {}
}
