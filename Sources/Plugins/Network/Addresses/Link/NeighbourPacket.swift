package import Basics

/// The ARP (RFC 826, 5227) and neighbour discovery (RFC 4861) messages about one address. The
/// kernel adds their link and IP headers, and the ICMPv6 checksum. Pure.
package enum NeighbourPacket {
    private static let arpStart: Bytes = [0, 1, 0x08, 0, 6, 4]
    private static let solicitation: UInt8 = 135
    private static let advertisement: UInt8 = 136
    private static let overrideFlag: UInt8 = 0x20

    /// Asks who has the address, and changes no neighbour's entry for it.
    package static func probe(_ address: IPAddress, from hardware: Bytes) -> Bytes {
        guard address.isIPv6 else { return arp(from: [0, 0, 0, 0], hardware, for: address) }
        let start: Bytes = [solicitation, 0, 0, 0, 0, 0, 0, 0]
        return start + address.bytes + [1, 1] + hardware
    }

    /// Makes the neighbours that know the address send to this hardware address.
    package static func announcement(_ address: IPAddress, from hardware: Bytes) -> Bytes {
        guard address.isIPv6 else { return arp(from: address.bytes, hardware, for: address) }
        let start: Bytes = [advertisement, 0, 0, 0, overrideFlag, 0, 0, 0]
        return start + address.bytes + [2, 1] + hardware
    }

    /// The address that the sender of an ARP packet says it has, and its hardware address.
    package static func claim(inARP packet: Bytes) -> (address: IPAddress, machine: String)? {
        guard packet.count >= 28, packet.starts(with: arpStart),
            let address = IPAddress(bytes: Bytes(packet[14..<18])), address.value != 0
        else { return nil }
        return (address, text(of: Bytes(packet[8..<14])))
    }

    /// The same for an ICMPv6 message, which need not name a hardware address.
    package static func claim(inICMP packet: Bytes) -> (address: IPAddress, machine: String)? {
        guard packet.count >= 24, packet[0] == advertisement,
            let address = IPAddress(bytes: Bytes(packet[8..<24]))
        else { return nil }
        let isNamed: Bool = packet.count >= 32 && packet[24] == 2 && packet[25] == 1
        return (address, isNamed ? text(of: Bytes(packet[26..<32])) : "of unknown hardware")
    }

    /// The multicast group of the machine that has the address; without one, of all machines.
    package static func group(of address: IPAddress?) -> Bytes {
        let start: Bytes = [0xff, 2] + Bytes(repeating: 0, count: 9)
        guard let address else { return start + [0, 0, 0, 0, 1] }
        return start + [1, 0xff] + address.bytes.suffix(3)
    }

    static func text(of hardware: Bytes) -> String {
        hardware.map { [$0].hex }.joined(separator: ":")
    }

    private static func arp(from sender: Bytes, _ hardware: Bytes, for target: IPAddress) -> Bytes {
        let request: Bytes = arpStart + [0, 1]
        return request + hardware + sender + Bytes(repeating: 0, count: 6) + target.bytes
    }
}
