import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Testing

/// TCP and UDP listeners, and their routes.
struct RawRouteTests {
    /// One listener on port 80 for each protocol.
    private func raw(_ name: String, _ protocols: [String]) -> Object {
        var made = gateway(name)
        made.spec["listeners"] = .array(
            protocols.map { ["name": .string($0), "port": 80, "protocol": .string($0)] })
        return made
    }

    @Test(
        arguments: [
            ("TCP", "UDP", "Accepted"), ("HTTP", "UDP", "Accepted"),
            ("HTTP", "TCP", "ProtocolConflict"),
            ("TCP", "HTTP", "ProtocolConflict"), ("UDP", "UDP", "HostnameConflict"),
        ])
    func `A TCP or UDP listener has its port to itself`(
        older: String, newer: String, reason: String
    ) {
        let second = raw("b", [newer])
        let plan = GatewayPlan([raw("a", [older]), second])
        #expect(plan.reasons(second).first == reason)
        #expect(plan.wantedPorts.count == (reason == "Accepted" ? 2 : 1))
    }

    @Test func `A wide range of node ports takes only those that Services hold`() {
        var host = ListenerHost()
        host.nodePorts = 80...32_767
        let (tcp, udp) = (raw("a", ["TCP"]), raw("b", ["UDP"]))
        let port: JSON = ["port": 1, "nodePort": 80, "protocol": "TCP"]
        let holder = object(.service, "holder", ["spec": ["ports": [port]]])
        #expect(GatewayPlan([tcp], host: host).reasons(tcp).first == "Accepted")
        #expect(GatewayPlan([tcp, holder], host: host).reasons(tcp).first == "PortUnavailable")
        #expect(GatewayPlan([udp, holder], host: host).reasons(udp).first == "Accepted")
    }

    @Test func `The ports of the ingress and of Martlet count by transport`() {
        var host = ListenerHost()
        host.ingressPorts[80] = false
        let (tcp, udp) = (raw("a", ["TCP"]), raw("b", ["UDP"]))
        func reasons() -> [String?] {
            [tcp, udp].map { GatewayPlan([$0], host: host).reasons($0).first }
        }
        #expect(reasons() == ["PortUnavailable", "Accepted"])
        host.reservedUDPPorts = [80]
        #expect(reasons() == ["PortUnavailable", "PortUnavailable"])
    }

    @Test(
        arguments: [
            (true, "UDP", "UDP", ["Accepted", "ResolvedRefs"]),
            (true, "UDP", "TCP", ["Accepted", "BackendNotFound"]),
            (false, "TCP", "TCP", ["Accepted", "ResolvedRefs"]),
            (false, "TCP", "UDP", ["Accepted", "BackendNotFound"]),
            (false, "HTTP", "TCP", ["NotAllowedByListeners", "ResolvedRefs"]),
        ])
    func `A route needs a listener and a Service port of its transport`(
        isUDP: Bool, listener: String, transport: String, reasons: [String]
    ) {
        let spec: JSON = [
            "parentRefs": [["name": "g"]], "rules": [["backendRefs": [["name": "s", "port": 53]]]],
        ]
        let route = object(isUDP ? GatewayAPI.udpRoute : GatewayAPI.tcpRoute, "r", ["spec": spec])
        let ports: JSON = [["port": 53, "protocol": .string(transport)]]
        let service = object(.service, "s", ["spec": ["ports": ports]])
        #expect(GatewayPlan([raw("g", [listener]), route, service]).reasons(route) == reasons)
    }

    @Test func `No datagram is relayed to the port of the hosts' tunnel`() {
        let spec: JSON = [
            "parentRefs": [["name": "g"]], "rules": [["backendRefs": [["name": "s", "port": 53]]]],
        ]
        let ports: JSON = [["name": "web", "port": 53, "protocol": "UDP"]]
        let plan = GatewayPlan([
            raw("g", ["UDP"]), object(GatewayAPI.udpRoute, "r", ["spec": spec]),
            object(.service, "s", ["spec": ["ports": ports]]), slice(of: "s", port: 8_472),
            slice(of: "s", port: 53),
        ])
        #expect(plan.router.backends.values.flatMap(\.endpoints).map(\.port) == [53])
    }
}
