import Basics
import KernelState
import Kinds

/// The flows that a host's firewall blocks, and the commands of its own tool that open them.
package struct FirewallAdvice: Sendable {
    private static let firewalld: String = "firewall-cmd --permanent"

    package private(set) var blocked: [Flow] = []
    /// In the order in which to run them.
    package private(set) var commands: [String] = []

    package init(_ flows: [Flow], _ tables: [FilterTable]) {
        // The flows that the commands so far open, for each table and chain.
        var opened: [Int: [String: [Flow]]] = [:]
        for flow in flows {
            var isBlocked: Bool = false
            for (index, table) in tables.enumerated() {
                for block in table.blocks(of: flow) {
                    isBlocked = true
                    let place: String = "\(block.base) \(block.chain)"
                    if opened[index]?[place]?.contains(where: { $0.includes(flow) }) == true {
                        continue
                    }
                    opened[index, default: [:]][place, default: []].append(flow)
                    for command in Self.commands(opening: flow, in: table, at: block)
                    where !commands.contains(command) { commands.append(command) }
                }
            }
            if isBlocked { blocked.append(flow) }
        }
        if commands.contains(where: { $0.hasPrefix(Self.firewalld) }) {
            commands.append("firewall-cmd --reload")
        }
    }

    /// The line that goes before the commands. Nil if nothing is blocked.
    package var summary: String? {
        var seen: Set<String> = []
        let names = blocked.map(\.name).filter { seen.insert($0).inserted }.joined(separator: ", ")
        return blocked.isEmpty ? nil : "this host's firewall blocks \(names); run as root:"
    }

    /// Pods are let through to everywhere, because NetworkPolicies are what restricts them.
    private static func commands(
        opening flow: Flow, in table: FilterTable, at block: (base: String, chain: String)
    ) -> [String] {
        let source = flow.source.prefixLength == 0 ? nil : flow.source
        let port = flow.isFromPods ? nil : flow.port
        let destination = flow.isFromPods || port != nil ? nil : flow.destination
        let (transport, ip) = (flow.transport.rawValue, flow.family.nft)
        let words: [String?]
        if table.name == "inet firewalld" || table.chains["INPUT_ZONES"] != nil {
            return firewalldOptions(flow, chain: block.chain).map { "\(firewalld) \($0)" }
        } else if let name = table.name {
            words = [
                "nft insert rule \(name) \(block.base)", source.map { "\(ip) saddr \($0)" },
                destination.map { "\(ip) daddr \($0)" }, port.map { "\(transport) dport \($0)" },
                "accept",
            ]
        } else if table.chains["ufw-before-input"] ?? table.chains["ufw6-before-input"] != nil {
            words = [
                "ufw", flow.port == nil ? "route" : nil, "prepend allow",
                source.map { "from \($0)" }, destination.map { "to \($0)" },
                port.map { "to any port \($0) proto \(transport)" },
            ]
        } else {
            words = [
                "\(flow.family.iptables)\(table.programSuffix) -I \(block.base)",
                source.map { "-s \($0)" },
                destination.map { "-d \($0)" }, port.map { "-p \(transport) --dport \($0)" },
                "-j ACCEPT",
            ]
        }
        return [words.compactMap { $0 }.joined(separator: " ")]
    }

    private static func firewalldOptions(_ flow: Flow, chain: String) -> [String] {
        guard !flow.isFromPods else { return ["--zone=trusted --add-source=\(flow.source)"] }
        let family = flow.family.rawValue.lowercased()
        let rule = "--add-rich-rule='rule family=\(family) source address=\(flow.source)"
        guard let port = flow.port else {
            return [
                "--new-policy=martlet", "--policy=martlet --add-ingress-zone=ANY",
                "--policy=martlet --add-egress-zone=ANY",
                "--policy=martlet \(rule) destination address=\(flow.destination) accept'",
            ]
        }
        // The chain that drops the packet is named after the zone that it has come from.
        let parts = chain.trimmingPrefix("filter_").split(separator: "_")
        let name = parts.dropFirst().prefix { !["pre", "deny", "post"].contains($0) }
        let isZone = parts.first == "IN" && name.first != "policy"
        let zone = isZone ? "--zone=\(name.joined(separator: "_")) " : ""
        let transport = flow.transport.rawValue
        guard flow.source.prefixLength > 0 else {
            return ["\(zone)--add-port=\(port)/\(transport)"]
        }
        return ["\(zone)\(rule) port port=\(port) protocol=\(transport) accept'"]
    }
}
