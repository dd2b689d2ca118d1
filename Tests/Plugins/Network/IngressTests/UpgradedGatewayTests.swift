import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Testing

/// Gateways that already have a status.
struct UpgradedGatewayTests {
    private var localHost: ListenerHost {
        var host = ListenerHost()
        (host.hasLocalPool, host.isOnlyHost, host.statusAddresses) = (true, true, ["127.0.0.1"])
        return host
    }

    private func conditions(_ reason: String, _ message: String = "") -> JSON {
        let accepted: JSON = [
            "type": "Accepted", "reason": .string(reason), "message": .string(message),
            "observedGeneration": 0,
        ]
        return [accepted, ["type": "Programmed", "reason": "Invalid", "observedGeneration": 0]]
    }

    private func listeners(_ reason: String, _ message: String = "") -> JSON {
        [["name": "l", "conditions": conditions(reason, message)]]
    }

    /// The ports that are open after the upgrade, after a restart with the status that was written
    /// then, and after a change of the first object.
    private func ports(_ objects: [Object], host: ListenerHost = ListenerHost()) -> [[Int]] {
        func numbers(_ plan: GatewayPlan) -> [Int] { plan.wantedPorts.map(\.port).sorted() }
        let upgraded = GatewayPlan(objects, host: host)
        var stored = objects[0]
        stored.status = upgraded.status(ObjectReference(stored)) ?? stored.status
        var plan = GatewayPlan([stored] + objects.dropFirst(), host: host)
        let restarted = numbers(plan)
        var changed = stored
        changed.metadata["generation"] = 1
        plan.take([change(stored, changed)])
        return [numbers(upgraded), restarted, numbers(plan)]
    }

    @Test func `A listener that an earlier release refused is served`() {
        var old = gateway("g")
        old.spec["listeners"] = [["name": "l", "port": 80, "protocol": "TCP"]]
        old.status["conditions"] = conditions("ListenersNotValid")
        old.status["listeners"] = listeners(
            "UnsupportedProtocol", "the protocol must be HTTP, HTTPS or TLS")
        #expect(ports([old]) == [[80], [80], [80]])
    }

    @Test func `A served Gateway keeps the host's address`() {
        var old = gateway("g")
        old.spec["infrastructure"] = ["labels": ["a": "1"]]
        old.status["conditions"] = conditions("Accepted")
        old.status["addresses"] = [["type": "IPAddress", "value": "127.0.0.1"]]
        #expect(ports([old], host: localHost) == [[80], [80], [80]])
    }

    @Test func `The newer kinds are needed only by a Gateway that takes them or is named`() {
        var old = gateway("g")
        let routes = ["g", "theirs"].map {
            object(GatewayAPI.tcpRoute, $0, ["spec": ["parentRefs": [["name": .string($0)]]]])
        }
        #expect(routes.map { GatewayAPI.needNewerKinds([old], among: [$0]) } == [true, false])
        old.spec["listeners"] = [["name": "l", "port": 80, "protocol": "TCP"]]
        #expect(GatewayAPI.needNewerKinds([old], among: []))
    }

    @Test func `A Gateway that lost a conflict gets no address of its own`() {
        var loser = gateway("new")
        loser.status["conditions"] = conditions("ListenersNotValid")
        loser.status["listeners"] = listeners("HostnameConflict")
        let plan = GatewayPlan([gateway("old"), loser], host: localHost)
        #expect(plan.reasons(loser).first == "HostnameConflict")
    }
}
