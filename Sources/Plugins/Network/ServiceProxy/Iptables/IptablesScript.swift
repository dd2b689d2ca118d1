import Basics
import Crypto
import KernelState

/// Writes input for `iptables-restore --noflush`. It touches only the cluster's own chains.
struct IptablesScript: Sendable {
    private typealias Chains = [String: [String]]

    /// The `nat` table cannot refuse a packet, so it leaves one of these marks for `filter`.
    private static let dropMark: String = "0x8000/0xc000"
    private static let rejectMark: String = "0xc000/0xc000"

    let prefix: String
    private let host: HostTopology

    init(host: HostTopology) {
        // Chain names have room for four bytes.
        let base: Bytes = host.clusterRange.base.bytes
        prefix = "MT\((base.count == 4 ? base : Bytes(SHA256.hash(data: base).prefix(4))).hex)-"
        self.host = host
    }

    /// `saved` is the output of `iptables-save`.
    func replacement(_ routes: RouteSet, saved: String) -> [String] {
        let rules = IptablesRules(routes, prefix: prefix, host: host)
        let natJumps: [String] = [
            "-I PREROUTING -j \(prefix)SERVICES", "-I OUTPUT -j \(prefix)SERVICES",
            "-I POSTROUTING -j \(prefix)HAIRPIN",
        ]
        let filterJumps: [String] = ["INPUT", "FORWARD", "OUTPUT"].map {
            "-I \($0) -j \(prefix)REFUSE"
        }
        let nat: [String] = replace(
            "nat", in: saved, with: rules.chains.merging(natChains) { _, new in new },
            rules.dispatch.map { "-A " + $0 } + natJumps)
        return replace("filter", in: saved, with: filterChains, filterJumps) + nat
    }

    /// Names a chain in the output of `iptables-save` that is not as the routes need it, if any.
    func difference(of saved: String, from routes: RouteSet) -> String? {
        func content(_ lines: [String]) -> IptablesContent {
            IptablesContent(lines, prefix: prefix) {
                $0.hasPrefix("nat \(prefix)CLUSTER-") || $0 == "nat \(prefix)EXTERNAL"
            }
        }
        return content(saved.utf8.split(separator: 0x0a).compactMap { String($0) })
            .difference(from: content(replacement(routes, saved: "")))
    }

    func removal(saved: String) -> [String] {
        ["nat", "filter"].flatMap { replace($0, in: saved, with: [:], []) }
    }

    func update(from oldRoutes: RouteSet, to newRoutes: RouteSet) -> [String] {
        let old = IptablesRules(oldRoutes, prefix: prefix, host: host)
        let new = IptablesRules(newRoutes, prefix: prefix, host: host)
        var commands: [String] = old.dispatch.subtracting(new.dispatch).map { "-D " + $0 }
        commands += new.dispatch.subtracting(old.dispatch).map { "-A " + $0 }
        return transaction(
            "nat", writing: new.chains.filter { old.chains[$0.key] != $0.value }, commands,
            deleting: old.chains.keys.filter { new.chains[$0] == nil })
    }

    private func replace(
        _ table: String, in saved: String, with chains: Chains, _ commands: [String]
    ) -> [String] {
        var stale: [String] = []
        var jumps: [String] = []
        let lines: ArraySlice<Substring> = saved.split(separator: "\n").drop { $0 != "*" + table }
        for line in lines.prefix(while: { $0 != "COMMIT" }) where !line.hasPrefix("-A " + prefix) {
            let words: [Substring] = line.dropFirst().split(separator: " ")
            if line.hasPrefix(":" + prefix), chains[String(words[0])] == nil {
                stale.append(String(words[0]))
            } else if line.hasPrefix("-A "), words.last?.hasPrefix(prefix) == true {
                jumps.append("-D \(line.dropFirst(3))")
            }
        }
        return transaction(table, writing: chains, jumps + commands, deleting: stale)
    }

    private func transaction(
        _ table: String, writing chains: Chains, _ commands: [String], deleting stale: [String]
    ) -> [String] {
        // Declaring a chain creates or empties it. iptables keeps chains in a sorted list, and
        // descending order lets it insert each at the front.
        let names: [String] = (stale + chains.keys).sorted(by: >)
        var lines: [String] = names.map { ":\($0) - [0:0]" }
        for name in names { lines += chains[name, default: []].map { "-A \(name) \($0)" } }
        lines += commands
        lines += stale.map { "-X " + $0 }
        return lines.isEmpty ? [] : ["*" + table] + lines + ["COMMIT"]
    }

    /// A classic BPF program that matches when the source and destination addresses are equal.
    private var isHairpin: String {
        let (start, words): (Int, Int) = host.clusterRange.base.isIPv6 ? (8, 4) : (12, 1)
        var program: [String] = []
        for word in 0..<words {
            let source: Int = start + 4 * word
            let toMismatch: Int = 4 * (words - 1 - word) + 1
            program += ["32 0 0 \(source)", "7 0 0 0", "32 0 0 \(source + 4 * words)"]
            program.append("29 0 \(toMismatch) 0")
        }
        program += ["6 0 0 1", "6 0 0 0"]
        return "\(program.count)," + program.joined(separator: ",")
    }

    /// The address that is this number below 256.
    private func lowBits(_ number: UInt128) -> String {
        host.clusterRange.base.isIPv6 ? "::" + String(number, radix: 16) : "0.0.0.\(number)"
    }

    private var natChains: Chains {
        let foreign: String = "! -s \(host.clusterRange) -j RETURN"
        var services: [String] = [
            "-j \(prefix)EXTERNAL",
            host.ownsServiceRange ? "-i \(HostTopology.interfacePrefix)+ \(foreign)" : foreign,
            "! -d \(host.serviceRange) \(foreign)",
        ]
        var chains: Chains = [:]
        for bucket in 0..<IptablesRules.bucketCount {
            let name: String = "\(prefix)CLUSTER-\(bucket)"
            chains[name] = []
            let mask: String = lowBits(IptablesRules.bucketCount - 1)
            services.append("-d \(lowBits(bucket))/\(mask) -j \(name)")
        }
        chains[prefix + "SERVICES"] = services + ["-d \(host.serviceRange) -j \(prefix)REJECT"]
        chains[prefix + "EXTERNAL"] = []
        chains[prefix + "DROP"] = ["-j MARK --set-xmark \(Self.dropMark)", "-j ACCEPT"]
        chains[prefix + "REJECT"] = ["-j MARK --set-xmark \(Self.rejectMark)", "-j ACCEPT"]
        chains[prefix + "HAIRPIN"] = [
            "-m conntrack --ctstate DNAT -m bpf --bytecode \"\(isHairpin)\" -j MASQUERADE"
        ]
        return chains
    }

    private var filterChains: Chains {
        let rules: [String] = [
            "-m conntrack ! --ctstate NEW -j RETURN", "-m mark --mark \(Self.dropMark) -j DROP",
            "-p tcp -m mark --mark \(Self.rejectMark) -j REJECT --reject-with tcp-reset",
            "-m mark --mark \(Self.rejectMark) -j REJECT",
        ]
        return [prefix + "REFUSE": rules]
    }
}
