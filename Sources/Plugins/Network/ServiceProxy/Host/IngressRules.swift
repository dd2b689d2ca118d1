import Basics
package import HostState
package import KernelState
import Kinds

/// The nftables table that leads pods and published ports to a local cluster's ingress. Pure.
package struct IngressRules: Sendable {
    package let table: TableName
    private let host: HostTopology

    package init(table: String, host: HostTopology) {
        self.table = TableName(host.family, table + "-ingress")
        self.host = host
    }

    /// The input for `nft` that replaces the table.
    ///
    /// - Parameters:
    ///   - ports: the ingress's ports, by the standard port that each stands in for.
    ///   - listening: the host's sockets, which keep their connections at the nodes' addresses.
    ///   - mark: that of connections which go to the ingress before any Service or host port.
    package func script(ports: [Int: Int], listening: [HostPort], mark: String?) -> [String] {
        var (fromPods, first, closed): ([String], [String], [String]) = ([], [], [])
        let pods: String = "iifname \"\(HostTopology.interfacePrefix)*\""
        for (standard, own) in ports.sorted(by: <) {
            let others: [HostPort] = listening.filter { !$0.isUDP && Int($0.number) == standard }
            let free: [IPAddress] = ([host.hostAddress] + host.nodes.map(\.address))
                .filter { address in !others.contains { $0.isOpen(at: address) } }
            fromPods += free.map {
                "ip saddr \(host.clusterRange) ip daddr \($0) tcp dport \(standard)"
                    + " dnat to \(host.hostAddress):\(own)"
            }
            if let mark {
                first.append("meta mark & \(mark) != 0 tcp dport \(standard) redirect to :\(own)")
            }
            let listener: String = "ip daddr \(host.hostAddress) tcp dport \(own)"
            closed += [
                "\(listener) ip saddr \(host.clusterRange) \(pods) return",
                "\(listener) iifname != \"lo\" reject with tcp reset",
            ]
        }
        // Services and host ports translate at priority -100.
        let chains: [(name: String, type: String, priority: Int, rules: [String])] = [
            ("prerouting", "nat", 90, fromPods), ("output", "nat", -140, first),
            ("input", "filter", 0, closed),
        ]
        var lines: [String] = table.removal + ["table \(table) {"]
        for (name, type, priority, rules) in chains {
            lines += ["chain \(name) {", "type \(type) hook \(name) priority \(priority);"]
            lines += rules + ["}"]
        }
        return lines + ["}"]
    }
}
