import Basics

/// Writes the nftables table that enforces NetworkPolicies, as one atomic transaction.
package struct PolicyScript: Sendable {
    let table: String
    let host: HostTopology

    package init(table: String, host: HostTopology) {
        self.table = table
        self.host = host
    }

    var removal: [String] { ["add table ip \(table)", "delete table ip \(table)"] }

    package func replacement(_ policies: PolicyCompiler) -> [String] {
        let known: Set<IPAddress> = policies.localAddresses.union(host.nodes.map(\.address))
        let established: String = "ct state established,related accept"
        var lines: [String] = removal + ["table ip \(table) {", "chain to-pods {"]
        lines += rules(policies.ingress, pod: "ip daddr", peer: "ip saddr", known: known)
        lines += ["}", "chain from-pods {"]
        lines += rules(policies.egress, pod: "ip saddr", peer: "ip daddr", known: known)
        // At this hook every proxy mode has chosen the endpoint, and none has masqueraded yet.
        lines += [
            "}", "chain postrouting {", "type filter hook postrouting priority 0;", established,
            "fib saddr type local accept", "jump from-pods", "jump to-pods", "}",
        ]
        // The priority puts this after IPVS, so it sees only packets that are for the host itself.
        lines += [
            "chain input {", "type filter hook input priority 200;", established,
            "iifname \"lo\" accept", "ip daddr \(host.hostAddress) th dport 53 accept",
            "jump from-pods", "}", "}",
        ]
        return lines
    }

    private func rules(
        _ isolation: Isolation, pod: String, peer: String, known: Set<IPAddress>
    ) -> [String] {
        var lines: [String] = []
        for rule in isolation.rules where !rule.pods.isEmpty {
            var line: String = "\(pod) \(Self.set(rule.pods))"
            switch rule.peers {
            case .all: break
            case .pods([]): continue
            case .pods(let addresses): line += " \(peer) \(Self.set(addresses))"
            case .block(let range, let except):
                line += " \(peer) \(range)"
                if !except.isEmpty {
                    line += " \(peer) != { \(except.map(\.description).joined(separator: ", ")) }"
                }
            }
            if let (transport, range) = rule.ports {
                line += " \(transport.rawValue) dport \(range.lowerBound)"
                if range.count > 1 { line += "-\(range.upperBound)" }
            }
            lines.append(line + " return")
        }
        if !isolation.isolated.isEmpty {
            lines.append("\(pod) \(Self.set(isolation.isolated)) drop")
        }
        // A pod starts before its address is in the API, so any new address may be isolated.
        for node in host.nodes where isolation.awaitsAddress {
            lines.append("\(pod) \(node.podRange) \(pod) != \(Self.set(known)) drop")
        }
        return lines
    }

    private static func set(_ addresses: Set<IPAddress>) -> String {
        "{ \(addresses.sorted().map(\.description).joined(separator: ", ")) }"
    }
}
