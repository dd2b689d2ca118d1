import Basics
import CMartlet
import CNode
import Glibc
import Host
import HostState
import PluginParameters
import ServiceProxy

/// A network namespace that is connected to its host like a pod, but takes no pod's address. Its
/// packets pass the same firewall chains and Service rules. It ends with the process.
///
/// All its functions block.
final class ProbeNamespace: Sendable {
    private static let outerMAC: Bytes = [2, 0x70, 0, 0, 0, 1]
    private static let innerMAC: Bytes = [2, 0x70, 0, 0, 0, 2]

    private let descriptor: Int32
    private let link: String
    private let address: IPAddress
    private let gateway: IPAddress
    private let mtu: UInt32

    init(clusterRange: IPNetwork, gateway: IPAddress, mtu: Int) throws {
        let made = martlet_new_network()
        try Self.require(made < 0 ? -made : 0, "make a network namespace")
        descriptor = made
        link = NetworkConstants.interfacePrefix + "p" + clusterRange.base.bytes.hex
        address = HostTopology.probeAddress(in: clusterRange)
        self.gateway = gateway
        self.mtu = UInt32(clamping: mtu)
        // The kernel may not have removed the link of the last agent yet.
        disconnect()
        try connect()
    }

    deinit { close(descriptor) }

    /// Makes whatever is missing of the link and its routes.
    func connect() throws {
        if unsafe if_nametoindex(link) == 0 {
            let inner = linkRequest("eth0", Self.innerMAC) + attribute(28, descriptor)  // NET_NS_FD
            let kind = attribute(1, Bytes("veth".utf8)) + attribute(2, attribute(1, inner))
            try tell(.link, linkRequest(link, Self.outerMAC) + attribute(18, kind))  // LINKINFO
        }
        try route(to: address, mac: Self.innerMAC, on: unsafe if_nametoindex(link))
        try inside {
            let index = unsafe if_nametoindex("eth0")
            try tell(.address, [2, 32, 0, 0] + Netlink.bytes(index) + attribute(2, address.bytes))
            try route(to: gateway, mac: Self.outerMAC, on: index)
            try tell(.route, routeHeader(prefixLength: 0) + attribute(5, gateway.bytes))
        }
    }

    func disconnect() { _ = unsafe martlet_net_delete(link) }

    /// A non-blocking IPv4 socket of the namespace, which the caller closes.
    func openSocket(_ type: __socket_type, protocol number: Int32 = 0) throws -> Int32 {
        try inside {
            let flags = type.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
            let opened = socket(AF_INET, Int32(flags), number)
            try Self.require(opened < 0 ? errno : 0, "open a socket")
            return opened
        }
    }

    /// `body` must start no thread, because that would stay in the namespace.
    private func inside<Value>(_ body: () throws -> Value) throws -> Value {
        let home = martlet_enter_network(descriptor)
        try Self.require(home < 0 ? -home : 0, "enter a network namespace")
        defer { martlet_leave_network(home) }
        return try body()
    }

    private static func require(_ code: Int32, _ action: String) throws {
        guard code == 0 else { throw HostError("cannot \(action): \(errnoText(code))") }
    }

    // MARK: Messages of rtnetlink(7)

    private enum Request: UInt16 {
        case link = 16
        case address = 20
        case route = 24
        case neighbour = 28
    }

    private func tell(_ request: Request, _ body: Bytes) throws {
        // NLM_F_CREATE, and NLM_F_REPLACE where the kernel takes it.
        let flags: UInt16 = request == .link ? 0x400 : 0x500
        let code = Netlink.tell(.route, type: request.rawValue, flags: flags, body)
        try Self.require(code, "set the \(request) of \(link)")
    }

    /// Brings the link up. The neighbour is permanent, so the host's ARP settings do not matter.
    private func route(to other: IPAddress, mac: Bytes, on index: UInt32) throws {
        try tell(.link, ([0, index, 1, 1] as [UInt32]).flatMap { Netlink.bytes($0) })
        let destination = attribute(1, other.bytes)
        let permanent = ([2, index, 0x80] as [UInt32]).flatMap { Netlink.bytes($0) }
        try tell(.neighbour, permanent + destination + attribute(2, mac))
        try tell(.route, routeHeader(prefixLength: 32) + destination + attribute(4, index))
    }

    /// For a unicast route in the main table: the default route, or one to a neighbour.
    private func routeHeader(prefixLength: UInt8) -> Bytes {
        [2, prefixLength, 0, 0, 254, 3, prefixLength == 0 ? 0 : 253, 1, 0, 0, 0, 0]
    }

    private func linkRequest(_ name: String, _ mac: Bytes) -> Bytes {
        let settings = attribute(3, Bytes(name.utf8)) + attribute(1, mac) + attribute(4, mtu)
        return Bytes(repeating: 0, count: 16) + settings
    }

    private func attribute(_ type: UInt16, _ value: Bytes) -> Bytes {
        Netlink.attribute(type, value) + Bytes(repeating: 0, count: -value.count & 3)
    }

    private func attribute(_ type: UInt16, _ value: some FixedWidthInteger) -> Bytes {
        Netlink.attribute(type, Netlink.bytes(value))
    }
}
