package import Basics
import ServiceProxy

/// Evaluates one host's NetworkPolicy table for new TCP connections between pods, as nftables
/// would. It knows the rules that selectors and single ports compile to.
package struct PacketFilter {
    package struct Packet {
        package let source: IPAddress
        package let destination: IPAddress
        package let port: UInt16

        package init(from source: IPAddress, to destination: IPAddress, port: UInt16) {
            (self.source, self.destination, self.port) = (source, destination, port)
        }
    }

    private struct Rule {
        var sets: [(isSource: Bool, name: String)] = []
        var port: UInt16?
        /// `accept`, `drop`, or a chain to jump to.
        var verdict: String = ""

        init(_ text: String) {
            var words: ArraySlice<Substring> = text.split(separator: " ")[...]
            while words.count >= 3 {
                let match: [Substring] = Array(words.prefix(3))
                words = words.dropFirst(3)
                if match[0] == "ip", match[2].hasPrefix("@") {
                    sets.append((match[1] == "saddr", String(match[2].dropFirst())))
                } else if match[0] == "tcp", let number = UInt16(match[2]) {
                    port = number
                } else {
                    preconditionFailure("the simulated kernel does not know the rule \(text)")
                }
            }
            verdict = String(words.last ?? "")
        }
    }

    private var written: [String: PolicyObjects] = [:]
    private var contested: Set<IPAddress> = []
    private var chains: [String: [Rule]] = [:]
    private var sets: [String: PolicyObjects.AddressSet] = [:]
    private var ingress: [IPAddress: String] = [:]
    private var egress: [IPAddress: String] = [:]

    /// Takes the compiler's output. Returns whether it differs from the last.
    mutating func write(_ compiler: PolicyCompiler) -> Bool {
        let newlyContested: Set<IPAddress> = compiler.hasPolicies ? compiler.contested : []
        guard compiler.objects != written || newlyContested != contested else { return false }
        self = PacketFilter()
        (written, contested) = (compiler.objects, newlyContested)
        for objects in written.values {
            for (name, rules) in objects.chains { chains[name] = rules.map(Rule.init) }
            sets.merge(objects.sets) { $1 }
            for (entrance, chain) in objects.entrances {
                if entrance.direction == "ingress" {
                    ingress[entrance.address] = chain
                } else {
                    egress[entrance.address] = chain
                }
            }
        }
        return true
    }

    /// Whether the host forwards the packet.
    package func allows(_ packet: Packet, crossesHosts: Bool) -> Bool {
        if crossesHosts, !contested.isDisjoint(with: [packet.source, packet.destination]) {
            return false
        }
        return [egress[packet.source], ingress[packet.destination]].allSatisfy { chain in
            chain.flatMap { verdict($0, packet) } ?? true
        }
    }

    private func verdict(_ chain: String, _ packet: Packet) -> Bool? {
        for rule in chains[chain] ?? [] where rule.port ?? packet.port == packet.port {
            let matches: Bool = rule.sets.allSatisfy {
                sets[$0.name]?.members[$0.isSource ? packet.source : packet.destination] != nil
            }
            guard matches else { continue }
            if rule.verdict == "accept" || rule.verdict == "drop" {
                return rule.verdict == "accept"
            }
            if let decided: Bool = verdict(rule.verdict, packet) { return decided }
        }
        return nil
    }
}
