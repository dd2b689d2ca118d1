import Basics
import KernelState
import Kinds

/// Writes the nftables table that enforces NetworkPolicies. Each script is one atomic transaction.
package struct PolicyScript: Sendable {
    /// What the table holds beside its base chains.
    package struct Content: Equatable {
        var namespaces: [String: PolicyObjects] = [:]
        var contested: Set<IPAddress> = []
        var proxies: Set<IPAddress> = []

        init() {}

        package init(_ compiler: PolicyCompiler) {
            namespaces = compiler.objects
            contested = compiler.contested
            proxies = compiler.proxyAddresses
        }

        /// The namespaces with isolated pods whose rules are not those in `other`.
        package func namespaces(differingFrom other: Content?) -> Set<String> {
            Set(namespaces.filter { other?.namespaces[$0.key] != $0.value }.keys)
        }

        /// The same, except that the policies of these namespaces allow nothing.
        package func closing(_ names: some Sequence<String>) -> Content {
            var content: Content = self
            for name in names {
                guard let entrances = namespaces[name]?.entrances else { continue }
                let chains = Dictionary(entrances.values.map { ($0, ["drop"]) }) { same, _ in same }
                content.namespaces[name] = PolicyObjects(chains: chains, entrances: entrances)
            }
            return content
        }

        func isolated(_ direction: Direction, in names: Set<String>) -> Set<IPAddress> {
            let entrances = names.compactMap { namespaces[$0] }.flatMap(\.entrances.keys)
            return Set(entrances.filter { $0.direction == direction.rawValue }.map(\.address))
        }
    }

    let table: String
    let host: HostTopology

    package init(table: String, host: HostTopology) {
        self.table = table
        self.host = host
    }

    /// The table with its family.
    var place: String { "\(family.nft) \(table)" }
    private var family: IPFamily { host.family }

    package func replacement(_ content: Content) -> [String] {
        let established: String = "ct state established,related accept"
        var lines: [String] =
            TableName(family, table).removal + [
                "table \(place) {", "set contested { type \(family.nftType); }",
            ]
        lines.append("set \(ProxySources.set) { type \(family.nftType); }")
        lines += Direction.allCases.map {
            "map \($0.rawValue) { type \(family.nftType) : verdict; }"
        }
        // At this hook every proxy mode has chosen the endpoint, and none has masqueraded yet.
        // Each direction has a base chain, because `accept` ends only one of them.
        for (priority, direction) in [Direction.egress, .ingress].enumerated() {
            lines += [
                "chain postrouting-\(direction.rawValue) {",
                "type filter hook postrouting priority \(priority);", established,
            ]
            if direction == .ingress {
                // Of the host's own packets, only the proxy's are subject to policies.
                lines.append(
                    ProxySources.localMatch(family)
                        + "meta l4proto { tcp, udp } \(direction.pod(family)) vmap @ingress")
            }
            lines.append("fib saddr type local accept")
            lines += linkRules("oifname", ["saddr", "daddr"])
            let (pod, peer): (String, String) = (direction.pod(family), direction.peer(family))
            // A host with several nodes is the only one.
            if host.nodes.count == 1 {
                lines.append(
                    "\(pod) @contested \(peer) \(host.clusterRange) "
                        + "\(peer) != \(host.nodes[0].podRange) drop")
            }
            lines += ["\(pod) vmap @\(direction.rawValue)", "}"]
        }
        // The priority puts this after IPVS, so it sees only packets that are for the host itself.
        lines += [
            "chain input {", "type filter hook input priority 200;", established,
            "iifname \"lo\" accept",
        ]
        if family == .ipv4 { lines.append("ip daddr \(host.hostAddress) th dport 53 accept") }
        lines += linkRules("iifname", ["saddr"])
        lines += ["\(family.nft) saddr vmap @egress", "}", "}"]
        return lines + update(from: Content(), to: content)
    }

    /// Lets IPv6 neighbours find each other. Every pod also has a link-local address, which no
    /// policy names, so nothing else may use those on the pods' bridges.
    private func linkRules(_ interface: String, _ sides: [String]) -> [String] {
        guard family == .ipv6 else { return [] }
        let bridges: String = "\(interface) \"\(HostTopology.interfacePrefix)*\""
        return ["icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } ip6 hoplimit 255 accept"]
            + sides.map { "\(bridges) ip6 \($0) fe80::/10 drop" }
    }

    /// Mentions only what differs.
    package func update(from before: Content, to after: Content) -> [String] {
        var (old, new) = (PolicyObjects(), PolicyObjects())
        for name in Set(before.namespaces.keys).union(after.namespaces.keys)
        where before.namespaces[name] != after.namespaces[name] {
            old.merge(before.namespaces[name] ?? PolicyObjects())
            new.merge(after.namespaces[name] ?? PolicyObjects())
        }
        old.sets["contested"] = PolicyObjects.AddressSet(before.contested)
        new.sets["contested"] = PolicyObjects.AddressSet(after.contested)
        if before.proxies != after.proxies {
            old.sets[ProxySources.set] = PolicyObjects.AddressSet(before.proxies)
            new.sets[ProxySources.set] = PolicyObjects.AddressSet(after.proxies)
        }
        var lines: [String] = []
        for (name, set) in new.sets where old.sets[name] != set {
            if old.sets[name] == nil {
                let type: String = family.nftType + (set.hasPorts ? " . inet_service" : "")
                lines.append("add set \(place) \(name) { type \(type); }")
            }
            lines += elements("delete", name, of: old.sets[name], without: set)
            lines += elements("add", name, of: set, without: old.sets[name])
        }
        for (name, rules) in old.chains where new.chains[name] != rules {
            lines.append("flush chain \(place) \(name)")
        }
        for name in new.chains.keys where old.chains[name] == nil {
            lines.append("add chain \(place) \(name)")
        }
        for (name, rules) in new.chains where old.chains[name] != rules {
            lines += rules.map { "add rule \(place) \(name) \($0)" }
        }
        for (key, chain) in old.entrances where new.entrances[key] != chain {
            lines.append("delete element \(place) \(key.direction) { \(key.address) }")
        }
        for (key, chain) in new.entrances where old.entrances[key] != chain {
            lines.append("add element \(place) \(key.direction) { \(key.address) : goto \(chain) }")
        }
        for name in old.chains.keys where new.chains[name] == nil {
            lines.append("delete chain \(place) \(name)")
        }
        for name in old.sets.keys where new.sets[name] == nil {
            lines.append("delete set \(place) \(name)")
        }
        return lines
    }

    private func elements(
        _ verb: String, _ name: String, of set: PolicyObjects.AddressSet?,
        without other: PolicyObjects.AddressSet?
    ) -> [String] {
        guard let set else { return [] }
        let items: [String] = set.members.compactMap { address, port in
            guard other?.members[address] != port else { return nil }
            return set.hasPorts ? "\(address) . \(port)" : address.description
        }
        let list: String = items.joined(separator: ", ")
        return items.isEmpty ? [] : ["\(verb) element \(place) \(name) { \(list) }"]
    }
}
