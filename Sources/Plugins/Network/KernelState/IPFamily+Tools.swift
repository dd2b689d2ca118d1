package import Basics
package import Kinds

/// How the host's tools name a family.
extension IPFamily {
    /// Of a table, and of the header in a rule.
    package var nft: String { self == .ipv4 ? "ip" : "ip6" }
    package var nftType: String { self == .ipv4 ? "ipv4_addr" : "ipv6_addr" }
    package var iptables: String { self == .ipv4 ? "iptables" : "ip6tables" }

    package var loopback: IPAddress {
        (self == .ipv6 ? IPAddress("::1") : nil) ?? IPAddress(v4: 0x7f00_0001)
    }
}
