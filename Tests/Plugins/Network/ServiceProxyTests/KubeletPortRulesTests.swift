import Basics
import Documents
import HostState
import Kinds
import Objects
import Reconciling
import ServiceProxy
import Testing

struct KubeletPortRulesTests {
    private func rules(_ ports: [String: Int64], _ listening: [HostPort] = []) throws -> [String]? {
        try KubeletPortRules(table: "t", host: Samples().host)
            .script(ports: ports, listening: listening)?.filter { $0.contains("dnat") }
    }

    @Test func podsAndTheHostReachEachNodesOwnPort() throws {
        let own = [
            "ip daddr 10.244.1.1 tcp dport 10250 dnat to :40001",
            "ip daddr 10.244.2.1 tcp dport 10250 dnat to :40002",
        ]
        #expect(
            try rules(["node-1": 40_001, "node-2": 40_002, "foreign": 40_003])
                == own.map { "ip saddr 10.244.0.0/16 " + $0 } + own)
    }

    @Test(arguments: [0, -1, 10_250, 65_536, Int64.max])
    func aPortThatIsClosedStandardOrInvalidGetsNoRule(port: Int64) throws {
        #expect(try rules(["node-1": port]) == nil)
    }

    @Test func anotherProgramKeepsItsPort() throws {
        let ports: [String: Int64] = ["node-1": 40_001, "node-2": 40_002]
        #expect(try rules(ports, [HostPort(10_250)]) == nil)
        let left = try #require(try rules(ports, [HostPort(10_250, at: IPAddress("10.244.1.1"))]))
        #expect(left.count == 2 && left.allSatisfy { $0.hasSuffix(":40002") })
        #expect(try rules(ports, [HostPort(10_250, isUDP: true)])?.count == 4)
    }

    @Test func anEgressRuleForTheStandardPortAllowsTheOwnOne() throws {
        let redirects = try KubeletPortRules(table: "t", host: Samples().host)
            .redirects(ports: ["node-1": 40_001, "node-2": 40_002], listening: [])
        var compiler = PolicyCompiler(nodes: ["node-1"])
        var pod = PodIdentity(uid: "1", namespace: "a", name: "p")
        pod.labels = [:]
        let record = PodRecord(pod, address: try #require(IPAddress("10.244.1.2")), token: "")
        compiler.apply(records: ["node-1": [record]])
        let rule: JSON = [
            "to": [["ipBlock": ["cidr": "10.244.2.1/32"]]], "ports": [["port": 10_250]],
        ]
        let spec: JSON = ["podSelector": [:], "policyTypes": ["Egress"], "egress": [rule]]
        let json: JSON = ["metadata": ["namespace": "a", "name": "p"], "spec": spec]
        compiler.apply([Change(old: nil, new: Object(kind: .networkPolicy, json: json))])
        compiler.compile()
        compiler.apply(redirects: redirects)
        compiler.compile()
        let all: [String] = compiler.objects.values.flatMap(\.chains).flatMap(\.value)
        #expect(
            all.filter { $0.contains("dport 4000") }
                == ["ip daddr 10.244.2.1 tcp dport 40002 accept"])
    }
}
