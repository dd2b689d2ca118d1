import ServiceProxy
import Testing

struct LoopbackGuardTests {
    private let rules: [String] = [
        "-s 127.0.0.0/8 -i mt+", "-d 127.0.0.0/8 -i mt+", "! -s 127.0.0.0/8 -d 127.0.0.0/8 ! -i lo",
    ].map { " PREROUTING \($0) -m comment --comment t-loopback -j DROP" }

    private func commands(_ present: [String]) throws -> [String] {
        let others: [Substring] = ["-P PREROUTING ACCEPT", "-A PREROUTING -j MARK --set-mark 1"]
        let host: HostTopology = try Samples().host
        return try #require(LoopbackGuard(table: "t", host: host))
            .commands(for: others + present.map { Substring("-A" + $0) })
            .map { $0.joined(separator: " ") }
    }

    @Test func `Missing rules are put first, and present ones are left alone`() throws {
        #expect(try commands([]) == rules.map { "-I" + $0 })
        #expect(try commands(rules.reversed()).isEmpty)
    }

    @Test func `An altered rule goes only after the right one is there`() throws {
        let altered: String = rules[1].replacing("DROP", with: "ACCEPT")
        #expect(try commands([rules[0], altered, rules[2]]) == ["-I" + rules[1], "-D" + altered])
    }
}
