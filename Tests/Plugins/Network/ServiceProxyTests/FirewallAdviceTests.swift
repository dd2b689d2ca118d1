import Basics
import Kinds
import ServiceProxy
import Testing

struct FirewallAdviceTests {
    private func blocksDNS(_ rules: [String]) throws -> Bool {
        let flow = Flow(
            "DNS", from: try #require(IPNetwork("10.244.0.0/16")),
            to: try #require(IPNetwork("10.244.0.1/32")), port: 53, .udp)
        let listing = (["-P INPUT DROP"] + rules.map { "-A " + $0 }).joined(separator: "\n")
        return FirewallAdvice([flow], [FilterTable(iptables: listing, family: .ipv4)]).summary
            != nil
    }

    @Test(arguments: [
        "-i mt+", "-i mt12345678", "! -i eth0", "-s 10.0.0.0/8", "-s 10.244.1.0/24",
        "-p udp -m multiport --dports 22,50:60", "-m set --match-set friends src",
    ])
    func `A rule that may accept the flow ends the warning`(match: String) throws {
        #expect(try !blocksDNS(["INPUT \(match) -j ACCEPT"]))
    }

    @Test(arguments: [
        "-i lo", "! -i mt+", "-s 192.0.2.0/24", "-p tcp -m tcp --dport 53",
        "-m conntrack --ctstate RELATED,ESTABLISHED", "-m comment --comment \"a -j ACCEPT\" -i lo",
    ])
    func `A rule for other packets does not`(match: String) throws {
        #expect(try blocksDNS(["INPUT \(match) -j ACCEPT"]))
    }

    @Test func `A jump comes back, and a goto does not`() throws {
        let rest = ["INPUT -j ACCEPT", "a -j LOG", "a -j RETURN", "a -j DROP"]
        #expect(try !blocksDNS(["INPUT -j a"] + rest))
        #expect(try blocksDNS(["INPUT -g a"] + rest))
    }

    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `A flow is blocked if it is so however the unknown matches go`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let targets = ["-j ACCEPT", "-j DROP", "-j RETURN", "-j a", "-g a"]
        let rules = (0..<6).map { index in
            (index < 3 ? "INPUT" : "a", targets[Int(random.next() % (index < 3 ? 5 : 3))])
        }
        let unknown = (0..<6).filter { _ in random.next() % 2 == 0 }
        func blocks(_ match: (Int) -> String) throws -> Bool {
            try blocksDNS(
                rules.enumerated().map { index, rule in
                    "\(rule.0) \(unknown.firstIndex(of: index).map(match) ?? "") \(rule.1)"
                })
        }
        let always = try (0..<1 << unknown.count).allSatisfy { bits in
            try blocks { bits >> $0 & 1 == 1 ? "-p udp" : "-p tcp" }
        }
        #expect(try blocks { _ in "-m mark --mark 1" } == always)
    }
}
