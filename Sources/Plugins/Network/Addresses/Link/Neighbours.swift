package import Basics
import Glibc
import Host

/// The sockets through which a host asks and tells its neighbours about addresses. They are opened
/// when needed, and need root. Opening and closing may block for some milliseconds.
package struct Neighbours {
    struct Answer {
        let address: IPAddress
        let machine: String
        /// The index of the link that it came in on.
        let link: Int32
    }

    /// For one call of `answers`, however busy the link is.
    private static let packetsMax: Int = 4_096

    private var arp: Int32?
    private var icmp: Int32?
    /// By address, the link of its last probe.
    private var asked: [IPAddress: Link] = [:]

    /// The hardware address of a machine that answers for the address within half a second; nil if
    /// none does. It blocks for that time.
    package static func machine(with address: IPAddress, on link: Link) throws(LinkError) -> String?
    {
        var neighbours = Neighbours()
        defer { neighbours.close() }
        for _ in 0..<5 {
            try neighbours.probe(address, on: link)
            usleep(100_000)
            let found: Answer? = neighbours.answers().first { $0.link == link.index }
            if let found { return found.machine }
        }
        return nil
    }

    /// Whether this host has the address or a neighbour answers for it. Also true if the host
    /// cannot ask.
    package static func isAnswered(_ address: IPAddress) async -> Bool {
        guard let link = Link.all()?.first(where: { $0.reaches(address) }),
            !link.addresses.contains(address)
        else { return true }
        return (try? await onThread { try machine(with: address, on: link) != nil }) ?? true
    }

    mutating func probe(_ address: IPAddress, on link: Link) throws(LinkError) {
        asked[address] = link
        try send(NeighbourPacket.probe(address, from: link.hardware), address, to: address, link)
    }

    mutating func announce(_ address: IPAddress, on link: Link) throws(LinkError) {
        try send(NeighbourPacket.announcement(address, from: link.hardware), address, to: nil, link)
    }

    /// What has arrived about the addresses that were probed. It does not wait.
    func answers() -> [Answer] {
        var answers: [Answer] = []
        for (packet, sender) in Self.receive(from: arp) {
            guard let (address, machine) = NeighbourPacket.claim(inARP: packet),
                let link = asked[address], machine != link.hardwareText
            else { continue }
            let index: Int32 = SocketAddressBytes.linkIndex(in: sender)
            answers.append(Answer(address: address, machine: machine, link: index))
        }
        for (packet, sender) in Self.receive(from: icmp) {
            guard let (address, machine) = NeighbourPacket.claim(inICMP: packet),
                let link = asked[address], machine != link.hardwareText
            else { continue }
            // Only a sender with a link-local address comes with its link.
            let scope: Int32 = SocketAddressBytes.linkIndex(in: Bytes(sender.dropFirst(20)))
            let isInSubnet: Bool = IPAddress(bytes: Bytes(sender[8..<24])).map(link.reaches) == true
            answers.append(
                Answer(address: address, machine: machine, link: isInSubnet ? link.index : scope))
        }
        return answers
    }

    mutating func close() {
        for case let descriptor? in [arp.take(), icmp.take()] { Glibc.close(descriptor) }
        asked = [:]
    }

    /// `owner` is nil for a packet to all.
    private mutating func send(
        _ packet: Bytes, _ subject: IPAddress, to owner: IPAddress?, _ link: Link
    ) throws(LinkError) {
        let descriptor: Int32 = subject.isIPv6 ? try icmpSocket() : try arpSocket()
        let destination: Bytes =
            subject.isIPv6
            ? SocketAddressBytes.multicast(NeighbourPacket.group(of: owner), on: link)
            : SocketAddressBytes.arpBroadcast(on: link)
        let code: Int32 = unsafe destination.withUnsafeBytes { raw in
            let count: Int = unsafe sendto(
                descriptor, packet, packet.count, 0,
                raw.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(raw.count))
            return count < 0 ? errno : 0
        }
        // A full queue loses a packet, as a busy link does.
        guard [0, EAGAIN, ENOBUFS].contains(code) else { throw LinkError("sending", code: code) }
    }

    private mutating func arpSocket() throws(LinkError) -> Int32 {
        if let arp { return arp }
        let made: Int32 = try Self.open(AF_PACKET, SOCK_DGRAM, Int32(UInt16(0x0806).bigEndian))
        arp = made
        return made
    }

    private mutating func icmpSocket() throws(LinkError) -> Int32 {
        if let icmp { return icmp }
        let made: Int32 = try Self.open(AF_INET6, SOCK_RAW, Int32(IPPROTO_ICMPV6))
        // Neighbours ignore a message with any other hop limit.
        for (option, value): (Int32, Int32) in [
            (IPV6_MULTICAST_HOPS, 255), (IPV6_MULTICAST_LOOP, 0),
        ] {
            guard unsafe setsockopt(made, Int32(IPPROTO_IPV6), option, [value], 4) == 0 else {
                let code: Int32 = errno
                Glibc.close(made)
                throw LinkError("setting a socket option", code: code)
            }
        }
        icmp = made
        return made
    }

    private static func open(_ family: Int32, _ type: __socket_type, _ number: Int32)
        throws(LinkError) -> Int32
    {
        let kind = Int32(type.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let descriptor: Int32 = socket(family, kind, number)
        guard descriptor >= 0 else { throw LinkError("opening a raw socket", code: errno) }
        return descriptor
    }

    /// The start of each waiting packet, with its sender's socket address.
    private static func receive(from descriptor: Int32?) -> [(packet: Bytes, sender: Bytes)] {
        guard let descriptor else { return [] }
        var packets: [(packet: Bytes, sender: Bytes)] = []
        while packets.count < packetsMax {
            var packet = Bytes(repeating: 0, count: 64)
            var sender = Bytes(repeating: 0, count: 28)
            var length: socklen_t = 28
            let count: Int = unsafe sender.withUnsafeMutableBytes { raw in
                unsafe recvfrom(
                    descriptor, &packet, 64, 0,
                    raw.baseAddress?.assumingMemoryBound(to: sockaddr.self), &length)
            }
            guard count >= 0 else { break }
            packets.append((Bytes(packet.prefix(count)), sender))
        }
        return packets
    }
}
