import Basics
package import HostState
package import KernelState
import Kinds

/// The nftables table that leads port 10250 of a local cluster's nodes to their agents. Pure.
///
/// The agents do not listen on that port themselves, because a kubelet or a joined host on the same
/// machine could then not bind it for all addresses.
package struct KubeletPortRules: Sendable {
    private static let standard: UInt16 = 10_250

    package let table: TableName
    private let host: HostTopology

    package init(table: String, host: HostTopology) {
        self.table = TableName(host.family, table + "-kubelet")
        self.host = host
    }

    /// By a node's address with port 10250, where its agent listens. The kernel translates a
    /// connection only once, so a Service must lead there itself.
    ///
    /// - Parameters:
    ///   - ports: by node, the port that its status reports.
    ///   - listening: the host's sockets, which keep their connections at the nodes' addresses.
    package func redirects(ports: [String: Int64], listening: [HostPort])
        -> [AddressPort: AddressPort]
    {
        let others: [HostPort] = listening.filter { !$0.isUDP && $0.number == Self.standard }
        var found: [AddressPort: AddressPort] = [:]
        for node in host.nodes {
            guard let own: UInt16 = ports[node.name].flatMap({ UInt16(exactly: $0) }),
                own != 0, own != Self.standard,
                !others.contains(where: { $0.isOpen(at: node.address) })
            else { continue }
            found[AddressPort(node.address, Self.standard)] = AddressPort(node.address, own)
        }
        return found
    }

    /// The input for `nft` that replaces the table with the `redirects`; nil if there are none.
    package func script(ports: [String: Int64], listening: [HostPort]) -> [String]? {
        let targets: [AddressPort] = redirects(ports: ports, listening: listening).values.sorted()
        let rules: [String] = targets.map {
            "ip daddr \($0.address) tcp dport \(Self.standard) dnat to :\($0.port)"
        }
        guard !rules.isEmpty else { return nil }
        let fromPods: [String] = rules.map { "ip saddr \(host.clusterRange) \($0)" }
        var lines: [String] = table.removal + ["table \(table) {"]
        // Services and host ports come first, at priority -100.
        for (hook, rules) in [("prerouting", fromPods), ("output", rules)] {
            lines += ["chain \(hook) {", "type nat hook \(hook) priority 90;"] + rules + ["}"]
        }
        return lines + ["}"]
    }
}
