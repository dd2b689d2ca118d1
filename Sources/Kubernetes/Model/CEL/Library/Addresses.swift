import Basics

private struct Address: OpaqueValue, Equatable {
    static let celType: CELType = .opaque("net.IP")

    let ip: IPAddress

    static func parse(_ text: String) throws -> Address {
        guard let ip = IPAddress(text) else {
            throw CELError("IP Address \(text.quoted) parse error during conversion from string")
        }
        if ip.isIPv6, ip.value >> 32 == 0xffff {
            throw CELError("IPv4-mapped IPv6 address \(text.quoted) is not allowed")
        }
        return Address(ip: ip)
    }

    private func top(_ bits: Int) -> UInt128 { ip.value >> (ip.bitWidth - bits) }

    var isLinkLocalUnicast: Bool { ip.isIPv6 ? top(10) == 0x3fa : top(16) == 0xa9fe }
    var isLinkLocalMulticast: Bool { ip.isIPv6 ? top(16) & 0xff0f == 0xff02 : top(24) == 0xe00000 }

    var isGlobalUnicast: Bool {
        let isMulticast: Bool = ip.isIPv6 ? top(8) == 0xff : top(4) == 0xe
        if isMulticast || ip.isLoopback || isLinkLocalUnicast { return false }
        return ip.value != 0 && ip.v4 != UInt32.max
    }
}

/// Unlike `IPNetwork`, this keeps the host bits.
private struct Prefix: OpaqueValue, Equatable {
    static let celType: CELType = .opaque("net.CIDR")

    let ip: IPAddress
    let network: IPNetwork

    static func parse(_ text: String) throws -> Prefix {
        guard let network = IPNetwork(text) else {
            throw CELError("network address parse error during conversion from string: \(text)")
        }
        return Prefix(ip: try Address.parse(text.cut("/").head).ip, network: network)
    }
}

extension Library {
    mutating func addAddresses() {
        addParser("ip", test: "isIP") { try Address.parse($0) }
        add("ip.isCanonical", [.string], .bool, cost: .scanFirstTwice) {
            .bool(try Address.parse($0[0].text).ip.description == $0[0].text)
        }
        let ip: Address.Type = Address.self
        addGetter("string", of: ip, .string, size: .atMost(39)) { .string($0.ip.description) }
        addGetter(".family", of: ip, .int) { .int($0.ip.isIPv6 ? 6 : 4) }
        addGetter(".isUnspecified", of: ip, .bool) { .bool($0.ip.value == 0) }
        addGetter(".isLoopback", of: ip, .bool) { .bool($0.ip.isLoopback) }
        addGetter(".isLinkLocalMulticast", of: ip, .bool) { .bool($0.isLinkLocalMulticast) }
        addGetter(".isLinkLocalUnicast", of: ip, .bool) { .bool($0.isLinkLocalUnicast) }
        addGetter(".isGlobalUnicast", of: ip, .bool) { .bool($0.isGlobalUnicast) }

        addParser("cidr", test: "isCIDR") { try Prefix.parse($0) }
        let cidr: Prefix.Type = Prefix.self
        addGetter("string", of: cidr, .string, size: .atMost(43)) {
            .string("\($0.ip)/\($0.network.prefixLength)")
        }
        addGetter(".ip", of: cidr, ip.celType) { .opaque(Address(ip: $0.ip)) }
        addGetter(".prefixLength", of: cidr, .int) { .int(Int64($0.network.prefixLength)) }
        addGetter(".masked", of: cidr, cidr.celType) {
            .opaque(Prefix(ip: $0.network.base, network: $0.network))
        }
        for type in [ip.celType, .string] {
            add(".containsIP", [cidr.celType, type], .bool, cost: .scanBoth) {
                let other: Address = try type == .string ? ip.parse($0[1].text) : $0[1].unwrap(ip)
                return .bool(try $0[0].unwrap(cidr).network.contains(other.ip))
            }
        }
        for type in [cidr.celType, .string] {
            add(".containsCIDR", [cidr.celType, type], .bool, cost: .scanBoth) {
                let outer: IPNetwork = try $0[0].unwrap(cidr).network
                let inner: Prefix =
                    try type == .string ? cidr.parse($0[1].text) : $0[1].unwrap(cidr)
                let isNarrower: Bool = inner.network.prefixLength >= outer.prefixLength
                return .bool(isNarrower && outer.contains(inner.ip))
            }
        }
    }
}
