import AddressRecords
package import Basics
import Glibc
import HostState

package struct LinkError: Error, CustomStringConvertible {
    package let description: String

    init(_ action: String, code: Int32) {
        let cause: String = unsafe String(cString: strerror(code))
        description = "\(action): \(cause)"
    }
}

/// One of the host's network interfaces.
package struct Link: Sendable {
    // From linux/if.h, linux/if_addr.h and linux/rtnetlink.h.
    private static let upAndRunning: UInt32 = 0x41
    private static let loopbackOrNoARP: UInt32 = 0x88
    private static let newAddress: UInt16 = 20
    private static let deleteAddress: UInt16 = 21
    private static let createOrReplace: UInt16 = 0x500
    private static let noDetectionAndNoRoute: UInt32 = 0x202

    package let name: String
    package var index: Int32 = 0
    package var hardware: Bytes = []
    /// Whether it is up and has neighbours that resolve addresses.
    package var isUsable: Bool = false
    package var addresses: Set<IPAddress> = []
    package var subnets: [IPNetwork] = []
    /// Those of `addresses` that came with a subnet, as an announced one never does.
    package var subnetAddresses: Set<IPAddress> = []

    package init(name: String) { self.name = name }

    var hardwareText: String { NeighbourPacket.text(of: hardware) }

    /// Nil if the kernel cannot be asked.
    package static func all() -> [Link]? {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard unsafe getifaddrs(&list) == 0 else { return nil }
        defer { unsafe freeifaddrs(list) }
        var links: [String: Link] = [:]
        var next: UnsafeMutablePointer<ifaddrs>? = unsafe list
        while let entry = unsafe next?.pointee {
            unsafe next = entry.ifa_next
            // An IPv4 address may have a label such as eth0:1.
            let label: String = unsafe String(cString: entry.ifa_name)
            let name = String(label.prefix { $0 != ":" })
            let address: Bytes = unsafe bytes(of: entry.ifa_addr)
            let mask: Bytes = unsafe bytes(of: entry.ifa_netmask)
            let flags: UInt32 = unsafe entry.ifa_flags
            links[name, default: Link(name: name)].add(address, mask: mask, flags: flags)
        }
        return links.values.sorted { $0.index < $1.index }
    }

    /// What the host's Node says about its links. Empty if the kernel cannot be asked.
    package static func nodeAnnotations(outside pods: [IPNetwork]) -> [String: String] {
        guard let links = all() else { return [:] }
        func isOutside(_ subnet: IPNetwork) -> Bool {
            AddressPool.isUnicast(subnet.base)
                && !pods.contains {
                    $0.contains(subnet.base) && $0.prefixLength <= subnet.prefixLength
                }
        }
        let outer = links.filter { $0.isUsable && $0.subnets.contains(where: isOutside) }
        return [
            Subnets.annotation: Subnets(outer.flatMap(\.subnets).filter(isOutside)).description,
            HardwareAddresses.annotation: HardwareAddresses.text(outer.map(\.hardwareText)),
        ]
    }

    /// Why this machine cannot serve the API at the address, and what to do; nil if it can.
    package static func apiProblem(at address: IPAddress) -> String? {
        guard all()?.contains(where: { $0.reaches(address) }) == false else { return nil }
        return "the API's address \(address) is not in a subnet of this host; start the server"
            + " with another --api-address, or with --api-address none"
    }

    /// Whether the link's neighbours would ask for the address.
    package func reaches(_ address: IPAddress) -> Bool {
        isUsable && Subnets(subnets).reach(address)
    }

    /// Adds the address or extends its life. It is marked as deprecated, so that the host neither
    /// sends from it nor takes it for its own.
    func assign(_ address: IPAddress, for lifetime: Duration) throws(LinkError) {
        let times: [UInt32] = [0, UInt32(clamping: lifetime.wholeSeconds), 0, 0]
        var request: Bytes =
            header(address) + Netlink.attribute(6, times.flatMap { Netlink.bytes($0) })
        if address.isIPv6 {
            request += Netlink.attribute(8, Netlink.bytes(Self.noDetectionAndNoRoute))
        }
        let code: Int32 = Netlink.tell(
            .route, type: Self.newAddress, flags: Self.createOrReplace, request)
        guard code == 0 else { throw LinkError("adding the address", code: code) }
    }

    /// If this fails, the address is gone already or ends with its lifetime.
    func remove(_ address: IPAddress) {
        _ = Netlink.tell(.route, type: Self.deleteAddress, flags: 0, header(address))
    }

    /// An `ifaddrmsg` with `IFA_LOCAL` and `IFA_ADDRESS`.
    private func header(_ address: IPAddress) -> Bytes {
        let start: Bytes = [
            UInt8(address.isIPv6 ? AF_INET6 : AF_INET), UInt8(address.bitWidth), 0, 0,
        ]
        return start + Netlink.bytes(index) + Netlink.attribute(2, address.bytes)
            + Netlink.attribute(1, address.bytes)
    }

    /// Takes one entry of `getifaddrs`.
    private mutating func add(_ socketAddress: Bytes, mask: Bytes, flags: UInt32) {
        guard let family = socketAddress.first.map({ Int32($0) }) else { return }
        if family == AF_PACKET {
            index = SocketAddressBytes.linkIndex(in: socketAddress)
            hardware = Bytes(socketAddress[12..<18])
            isUsable =
                flags & (Self.upAndRunning | Self.loopbackOrNoARP) == Self.upAndRunning
                && socketAddress[11] == 6
            return
        }
        let place: Range<Int> = family == AF_INET ? 4..<8 : 8..<24
        guard let address = IPAddress(bytes: Bytes(socketAddress[place])) else { return }
        addresses.insert(address)
        let length: Int = mask.dropFirst(place.lowerBound).prefix(place.count).reduce(0) {
            $0 + $1.nonzeroBitCount
        }
        if (1..<address.bitWidth).contains(length),
            let subnet = IPNetwork(address, prefixLength: length)
        {
            subnets.append(subnet)
            subnetAddresses.insert(address)
        }
    }

    /// Empty for a family that is of no use here.
    private static func bytes(of address: UnsafeMutablePointer<sockaddr>?) -> Bytes {
        let sizes: [Int32: Int] = [AF_INET: 16, AF_INET6: 28, AF_PACKET: 20]
        guard let family = unsafe address?.pointee.sa_family, let size = sizes[Int32(family)] else {
            return []
        }
        return unsafe Bytes(UnsafeRawBufferPointer(start: address, count: size))
    }
}

/// Socket addresses, in the byte order of x86-64 and arm64.
enum SocketAddressBytes {
    /// A `sockaddr_ll` for an ARP packet to all neighbours.
    static func arpBroadcast(on link: Link) -> Bytes {
        let start: Bytes = [UInt8(AF_PACKET), 0, 0x08, 0x06]
        let end: Bytes = [0, 0, 0, 6, 255, 255, 255, 255, 255, 255, 0, 0]
        return start + Netlink.bytes(link.index) + end
    }

    /// A `sockaddr_in6`.
    static func multicast(_ group: Bytes, on link: Link) -> Bytes {
        let start: Bytes = [UInt8(AF_INET6), 0, 0, 0, 0, 0, 0, 0]
        return start + group + Netlink.bytes(link.index)
    }

    /// Of a `sockaddr_ll`.
    static func linkIndex(in address: Bytes) -> Int32 {
        address.dropFirst(4).prefix(4).reversed().reduce(0) { $0 << 8 | Int32($1) }
    }
}
