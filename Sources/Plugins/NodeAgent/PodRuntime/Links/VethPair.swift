import Basics
import CMartlet
import Glibc
import Host
import HostState
import KernelState

/// The link between a node's bridge and the interface `eth0` of a pod. Blocking.
struct VethPair {
    static let podEnd: String = "eth0"

    let hostEnd: String
    /// The path of the pod's network namespace.
    let namespace: String

    /// Creates the link, and gives the pod each address and a default route through the first
    /// address of its range. A failure may leave the link behind.
    func create(on bridge: String, mtu: Int64?, addresses: [(IPAddress, in: IPNetwork)]) throws {
        let descriptor: Int32 = unsafe open(namespace, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw FileError(operation: "open", path: namespace, code: errno)
        }
        defer { close(descriptor) }
        // IFLA_MTU, IFLA_IFNAME and IFLA_NET_NS_FD.
        let size: Bytes = mtu.map { Self.attribute(4, UInt32(clamping: $0)) } ?? []
        let peer: Bytes =
            Self.header(0) + size + Attributes.encode(3, text: Self.podEnd)
            + Self.attribute(28, UInt32(descriptor))
        // IFLA_LINKINFO holds IFLA_INFO_KIND and IFLA_INFO_DATA, and that holds VETH_INFO_PEER.
        let kind: Bytes = Attributes.encode(
            18,
            Attributes.encode(1, text: "veth") + Attributes.encode(2, Attributes.encode(1, peer)))
        let master: Bytes = Self.attribute(10, try Self.index(of: bridge))
        let name: Bytes = Attributes.encode(3, text: hostEnd)
        try Self.tell(.newLink, Self.header(0) + name + size + master + kind, "create \(hostEnd)")
        KernelSettings.ignoreRouterAdvertisements(on: hostEnd)
        // IFLA_BRPORT_MODE in IFLA_PROTINFO lets a pod reach itself through a Service.
        let hairpin: Bytes = Attributes.encode(12, nesting: [Attributes.encode(4, [1])])
        let port: Bytes = Self.header(try Self.index(of: hostEnd), family: AF_BRIDGE)
        try Self.tell(.setLink, port + hairpin, "set the hairpin mode of \(hostEnd)")
        try Self.bringUp(hostEnd)
        try PodNetwork.inNamespace(namespace) { try Self.configurePodEnd(addresses) }
    }

    /// Also finds a link that another program has named, for as long as the namespace has its path.
    func delete() throws {
        func delete(_ name: String) throws {
            let code: Int32 = unsafe martlet_net_delete(name)
            guard code == 0 else { throw KernelError("cannot delete \(name): \(errnoText(code))") }
        }
        guard unsafe if_nametoindex(hostEnd) == 0 else { return try delete(hostEnd) }
        guard !namespace.isEmpty, try Files.isPresent(namespace) else { return }
        try PodNetwork.inNamespace(namespace) { try delete(Self.podEnd) }
    }

    private static func configurePodEnd(_ addresses: [(IPAddress, in: IPNetwork)]) throws {
        // This precedes the carrier, so that the pod sends no needless multicast to all others.
        let hasIPv6: Bool = addresses.contains { $0.0.isIPv6 }
        KernelSettings.set("ipv6/conf/\(podEnd)/disable_ipv6", to: hasIPv6 ? "0" : "1")
        for setting in ["lo/disable_ipv6", podEnd + "/accept_dad"] where hasIPv6 {
            KernelSettings.set("ipv6/conf/" + setting, to: "0")
        }
        for name in ["lo", podEnd] { try bringUp(name) }
        for (address, range) in addresses { try add(address, in: range, to: podEnd) }
        let device: Bytes = attribute(4, try index(of: podEnd))  // RTA_OIF
        for case let gateway? in addresses.map({ $0.in.address(at: 1) }) {
            // A unicast route in the main table, with RTA_GATEWAY.
            let start: Bytes = [family(of: gateway), 0, 0, 0, 254, 3, 0, 1, 0, 0, 0, 0]
            try tell(
                .newRoute, start + Attributes.encode(5, gateway.bytes) + device,
                "add the default route through \(gateway)")
        }
    }

    static func add(_ address: IPAddress, in range: IPNetwork, to link: String) throws {
        // IFA_ADDRESS and IFA_LOCAL.
        var request: Bytes =
            [family(of: address), UInt8(range.prefixLength), 0, 0]
            + Netlink.bytes(try index(of: link)) + Attributes.encode(1, address.bytes)
            + Attributes.encode(2, address.bytes)
        if !address.isIPv6, let last: IPAddress = range.address(at: range.hostMask) {
            request += Attributes.encode(4, last.bytes)  // IFA_BROADCAST
        }
        try tell(.newAddress, request, "add \(address) to \(link)")
    }

    // MARK: Messages of rtnetlink(7)

    private enum Request: UInt16 {
        case newLink = 16
        case setLink = 19
        case newAddress = 20
        case newRoute = 24

        /// NLM_F_CREATE, with NLM_F_EXCL for a link and else with NLM_F_REPLACE.
        var flags: UInt16 { self == .setLink ? 0 : self == .newLink ? 0x600 : 0x500 }
    }

    private static func tell(_ request: Request, _ body: Bytes, _ action: String) throws {
        let code: Int32 = Netlink.tell(.route, type: request.rawValue, flags: request.flags, body)
        guard code == 0 else { throw KernelError("cannot \(action): \(errnoText(code))") }
    }

    private static func bringUp(_ link: String) throws {
        try tell(.setLink, header(try index(of: link), setting: IFF_UP), "bring \(link) up")
    }

    private static func index(of link: String) throws -> UInt32 {
        let index: UInt32 = unsafe if_nametoindex(link)
        guard index != 0 else { throw KernelError("cannot find \(link): \(errnoText(errno))") }
        return index
    }

    /// A `struct ifinfomsg`.
    private static func header(_ index: UInt32, family: Int32 = 0, setting flags: Int = 0) -> Bytes
    {
        [UInt32(family), index, UInt32(flags), UInt32(flags)].flatMap { Netlink.bytes($0) }
    }

    private static func attribute(_ type: UInt16, _ number: UInt32) -> Bytes {
        Attributes.encode(type, Netlink.bytes(number))
    }

    private static func family(of address: IPAddress) -> UInt8 {
        UInt8(address.isIPv6 ? AF_INET6 : AF_INET)
    }
}
