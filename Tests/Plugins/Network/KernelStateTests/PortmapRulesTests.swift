import Basics
import KernelState
import Kinds
import Testing

struct PortmapRulesTests {
    private func removal(_ range: String, _ targets: [String]) throws -> [String] {
        var chains = [("OUTPUT", "jump CNI-HOSTPORT-DNAT"), ("mine", "dnat to 10.244.1.6:80")]
        for (index, target) in targets.enumerated() {
            chains.append(("CNI-HOSTPORT-DNAT", "jump CNI-DN-\(index)"))
            chains.append(("CNI-DN-\(index)", "dnat to \(target):80"))
        }
        let listing = chains.map { "\tchain \($0) { # handle 1\n\t\t\($1) # handle 7\n\t}\n" }
        return PortmapRules.removal(from: listing.joined(), into: try #require(IPNetwork(range)))
            .filter { $0.hasPrefix("delete") }
    }

    @Test(arguments: [("10.244.1.0/24", "ip", 0), ("fd00:1::/64", "ip6", 2)])
    func `Only the saved host ports of this node's pods are closed`(
        range: String, family: String, own: Int
    ) throws {
        let expected = [
            "delete rule \(family) nat CNI-HOSTPORT-DNAT handle 7",
            "delete chain \(family) nat CNI-DN-\(own)",
        ]
        #expect(try removal(range, ["10.244.1.6", "10.88.0.2", "[fd00:1::6]"]) == expected)
        #expect(try removal(range, ["10.88.0.2"]).isEmpty)
    }

    @Test func `The shared chains go with their last user`() throws {
        let expected = [
            "delete rule ip nat OUTPUT handle 7", "delete chain ip nat CNI-DN-0",
            "delete chain ip nat CNI-HOSTPORT-DNAT",
        ]
        #expect(try removal("10.244.1.0/24", ["10.244.1.6"]) == expected)
    }

    @Test func `A sandbox's chain is deleted once, after all its jumps`() {
        let rules = ["tcp", "udp"].map {
            #"CNI-HOSTPORT-DNAT -p \#($0) --comment "dnat name: \"mt1\" id: \"ab\"" -j CNI-DN-a"#
        }
        let jumps = PortmapRules.jumps(in: "-N X\n-A \(rules[0])\n-A \(rules[1])\n")
        #expect(jumps.map { "\($0.network) \($0.sandbox)" } == ["mt1 ab", "mt1 ab"])
        let expected = [
            "*nat", "-D \(rules[0])", "-D \(rules[1])", "-F CNI-DN-a", "-X CNI-DN-a", "COMMIT",
        ]
        #expect(PortmapRules.removal(of: jumps) == expected)
    }
}
