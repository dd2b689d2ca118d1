import Basics
import Documents
import HostState
import KernelState
import Kinds
import Objects
import Reconciling
import ServiceProxy
import Testing

struct HostGuardTests {
    private let samples: Samples
    private let pool = PoolAddresses()
    private let address = IPAddress(v4: 0xc000_0270)

    init() throws { samples = try Samples() }

    /// The guard's rules about the address, once a Service has it in this state.
    private func rules(_ state: String, isOnHost: Bool = false) -> [String] {
        let condition: JSON = [
            "type": "martlet.io/IPv4Address", "status": "True", "reason": .string(state),
            "message": "192.0.2.112 is",
        ]
        let json: JSON = [
            "metadata": ["namespace": "n", "name": "web"], "spec": ["ports": [["port": 7000]]],
            "status": ["conditions": [condition]],
        ]
        _ = pool.observe([Change(old: nil, new: Object(kind: .service, json: json))]) {
            isOnHost ? [address] : []
        }
        return script.filter { $0.contains("192.0.2.112") }
    }

    private var script: [String] {
        HostGuard(table: "t", host: samples.host, kernel: KernelReconciler()).script(
            servers: [], pool: pool.uses(in: .ipv4))
    }

    @Test func `Without a pool only the loopback is filtered`() {
        #expect(
            script.filter { $0.hasPrefix("chain") } == [
                "chain prerouting {", "chain output {", "chain localnet {",
            ])
    }

    @Test func `Only the owner's ports answer at an address of the pool`() {
        pool.setListeners([HostPort(53, isUDP: true, at: address)])
        let nat = [
            "ip daddr . meta l4proto . th dport { 192.0.2.112 . tcp . 7000 } return",
            "ip daddr { 192.0.2.112 } dnat to ip daddr",
        ]
        let input = [
            "ip daddr . meta l4proto . th dport { 192.0.2.112 . udp . 53 } return",
            "ip daddr { 192.0.2.112 } meta l4proto tcp reject with tcp reset",
            "ip daddr { 192.0.2.112 } meta l4proto { udp, sctp } reject",
        ]
        #expect(rules("Assigned") == nat + nat + input)
        for state in ["Assigned", "Announced", "Unannounced"] {
            #expect(rules(state, isOnHost: true) == nat + nat + input)
        }
    }

    @Test(arguments: ["Assigned", "AddressInUse", "Local"])
    func `An address that the host had before stays open`(state: String) {
        #expect(rules(state, isOnHost: true).allSatisfy { $0.hasSuffix("return") })
    }

    @Test func `A Service's ports at an address of the pool come before host ports`() {
        var samples = samples
        samples.host.poolAddresses = [address]
        let compiled = samples.compile(
            ["type": "LoadBalancer"], [samples.endpoint(node: 1, 2)],
            ingress: [["ip": "192.0.2.112"]])
        var table = RouteTable()
        _ = table.update(["default/web": compiled.routes])
        let lines = NftablesScript(table: "t", host: samples.host).replacement(table.all)
        #expect(lines.contains { $0.hasPrefix("add element ip t pool-ips { 192.0.2.112 . tcp") })
    }
}
