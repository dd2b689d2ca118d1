import Basics
import KernelState
import Kinds

/// Writes input for `nft -f`. Each script is one atomic transaction on the cluster's own table.
public struct NftablesScript: Sendable {
    private let table: String
    private let host: HostTopology

    public init(table: String, host: HostTopology) {
        self.table = "\(host.family.nft) \(table)"
        self.host = host
    }

    /// Adding the table first lets this succeed when it does not exist.
    public var removal: [String] { ["add table \(table)", "delete table \(table)"] }

    public func replacement(_ routes: RouteSet) -> [String] {
        var lines: [String] = removal
        lines += forwarding
        lines += dispatch
        return lines + update(from: RouteSet(), to: routes)
    }

    /// Only what pods need to reach other networks, for a cluster that brings its own proxy.
    public var replacementWithoutServices: [String] { removal + forwarding }

    public func update(from oldRoutes: RouteSet, to newRoutes: RouteSet) -> [String] {
        let old = NftablesObjects(oldRoutes, host: host)
        let new = NftablesObjects(newRoutes, host: host)
        var lines: [String] = []
        for (name, declaration) in new.sets where old.sets[name] == nil {
            lines.append("add set \(table) \(name) \(declaration)")
        }
        for (name, rules) in new.chains where old.chains[name] != rules {
            lines.append("\(old.chains[name] == nil ? "add" : "flush") chain \(table) \(name)")
            for rule in rules { lines.append("add rule \(table) \(name) \(rule)") }
        }
        for (element, value) in old.elements where new.elements[element] != value {
            lines.append("delete element \(table) \(element.set) { \(element.key) }")
        }
        for (element, value) in new.elements where old.elements[element] != value {
            lines.append("add element \(table) \(element.set) { \(element.key)\(value) }")
        }
        for name in old.chains.keys where new.chains[name] == nil {
            lines += ["flush chain \(table) \(name)", "delete chain \(table) \(name)"]
        }
        for name in old.sets.keys where new.sets[name] == nil {
            lines.append("delete set \(table) \(name)")
        }
        return lines
    }

    private var ip: String { host.family.nft }
    private var type: String { host.family.nftType }
    private var podInterfaces: String { "\"\(HostTopology.interfacePrefix)*\"" }

    private var forwarding: [String] {
        let pods: IPNetwork = host.clusterRange
        let mark: String = NftablesObjects.masqueradeMark
        let onLink: String = host.family == .ipv4 ? "224.0.0.0/4" : "{ fe80::/10, ff00::/8 }"
        let outbound: String = "\(ip) saddr \(pods) \(ip) daddr != \(pods) \(ip) daddr != \(onLink)"
        var lines: [String] = [
            "add table \(table)", "add set \(table) hairpins { type \(type) . \(type); }",
        ]
        lines += chain(
            "postrouting", hook: "nat hook postrouting priority 100",
            [
                "meta mark & \(mark) != 0 meta mark set meta mark ^ \(mark) masquerade random",
                "oifname != \"lo\" \(ip) saddr . \(ip) daddr @hairpins masquerade random",
                "\(outbound) oifname != \"lo\" masquerade random",
            ])
        // The DNS server and the API relay are for this host and its pods, not for its neighbours.
        let stranger: String =
            host.hasForeignPodInterfaces ? "\(ip) saddr != \(pods)" : "iifname != \(podInterfaces)"
        lines += chain(
            "input", hook: "filter hook input priority 0",
            ["\(ip) daddr \(host.hostAddress) iifname != \"lo\" \(stranger) drop"])
        return lines + probeTranslation
    }

    /// All hosts' probes have one address, so between joined hosts their pings use address 1 of
    /// each node's range.
    private var probeTranslation: [String] {
        let pods = host.clusterRange
        guard host.family == .ipv4, host.apiRelay != nil, !host.hasForeignPodInterfaces,
            let own = host.nodes.first?.podRange.address(at: 1)
        else { return [] }
        let probe = HostTopology.probeAddress(in: pods)
        let anyNode = IPAddress(v4: ~UInt32(truncatingIfNeeded: pods.hostMask) | 255)
        let fromProbe = "ip saddr & \(anyNode) == \(host.hostAddress)"
        let ping = "icmp type echo-request"
        return ["add rule \(table) postrouting ip saddr \(probe) \(ping) snat to \(own)"]
            + chain(
                "probes", hook: "nat hook prerouting priority -120",
                ["ip daddr \(own) \(fromProbe) \(ping) dnat to \(probe)"])
    }

    private var dispatch: [String] {
        let key: String = "\(ip) daddr . meta l4proto . th dport"
        let foreign: String = "\(ip) saddr != \(host.clusterRange) return"
        var lines: [String] = ["cluster-ips", "external-ips", "pool-ips"].map {
            "add map \(table) \($0) { type \(type) . inet_proto . inet_service : verdict; }"
        }
        lines += chain("refuse", ["meta l4proto tcp reject with tcp reset", "reject"])
        lines += chain(
            "services",
            [
                "\(key) vmap @external-ips",
                // Pods of another cluster may mean a Service of their own by the same address.
                host.ownsServiceRange ? "iifname \(podInterfaces) \(foreign)" : foreign,
                // A restored cluster may have Services outside its range, and in another's.
                "\(ip) daddr != \(host.serviceRange) \(foreign)",
                "\(key) vmap @cluster-ips", "\(ip) daddr \(host.serviceRange) goto refuse",
            ])
        for hook in ["prerouting", "output"] {
            lines += chain(hook, hook: "nat hook \(hook) priority -100", ["jump services"])
            // Host ports have the priority -100 too.
            lines += chain(
                "pool-" + hook, hook: "nat hook \(hook) priority -110", ["\(key) vmap @pool-ips"])
        }
        return lines
    }

    private func chain(_ name: String, hook: String? = nil, _ rules: [String]) -> [String] {
        let declaration: String = hook.map { " { type \($0); }" } ?? ""
        let body: [String] = rules.map { "add rule \(table) \(name) \($0)" }
        return ["add chain \(table) \(name)\(declaration)"] + body
    }
}
