package import Basics
package import KernelState
import Kinds
import PluginParameters

/// The nftables table that lets only the cluster's hosts send into the VXLAN tunnel. Pure.
///
/// The kernel unpacks whatever reaches the port, and the packet inside may claim any pod's address.
/// The tunnel carries both families over IPv4, so it has no IPv6 socket.
package struct VXLANGuard: Sendable {
    /// The VNI. Other programs' tunnels may use the same port with another one.
    static let networkID: Int = 1

    package let table: TableName

    package init(table: String) { self.table = TableName(.ipv4, table + "-vxlan") }

    /// The input for `nft` that replaces the table.
    package func script(own: IPAddress, peers: Set<IPAddress>) -> [String] {
        let port: UInt16 = NetworkConstants.vxlanPort
        // The VNI is at byte 4 of the payload.
        let tunnel: String = "udp dport \(port) @th,96,24 \(Self.networkID)"
        let fromPods: String = "iifname \"\(HostTopology.interfacePrefix)*\""
        let hosts: String = peers.union([own]).sorted().map(\.description).joined(separator: ", ")
        // NAT would give a pod's packet, or one for a Service, the address of a host. So the
        // sending host drops those, before it masquerades them.
        return table.removal + [
            "table \(table) {",
            "set hosts { type ipv4_addr; elements = { \(hosts) }; }",
            "chain sender {",
            "ip saddr != @hosts drop",
            "ct status dnat drop",
            "meta l4proto udp ct original proto-dst != \(port) drop",
            "}",
            "chain arriving {",
            "ip daddr != \(own) drop",
            "iifname \"lo\" drop",
            "\(fromPods) drop",
            "jump sender",
            "}",
            "chain input {",
            "type filter hook input priority 0;",
            "\(tunnel) jump arriving",
            "}",
            "chain forward {",
            "type filter hook forward priority 0;",
            "\(tunnel) ip daddr @hosts \(fromPods) drop",
            "}",
            "chain postrouting {",
            "type filter hook postrouting priority 0;",
            "\(tunnel) ip daddr @hosts jump sender",
            "}",
            "}",
        ]
    }
}
