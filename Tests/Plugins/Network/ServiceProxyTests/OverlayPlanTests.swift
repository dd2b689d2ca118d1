import Basics
import Documents
import PluginParameters
import ServiceProxy
import Testing
import Views

struct OverlayPlanTests {
    @Test func aNodeCannotDivertOtherTraffic() throws {
        let own = OverlayPlan.Peer(
            podRange: try #require(IPNetwork("10.244.1.0/24")),
            address: try #require(IPAddress("192.0.2.1")))
        let plan = OverlayPlan(
            own: own, clusterRange: try #require(IPNetwork("10.244.0.0/16")), mode: .vxlan)
        func peer(_ range: String, _ address: String) -> OverlayPlan.Peer? {
            let entry: JSON = ["type": "InternalIP", "address": .string(address)]
            let node: JSON = [
                "spec": ["podCIDR": .string(range)], "status": ["addresses": [entry]],
            ]
            return plan.peer(CoreV1.Node(node))
        }
        #expect(peer("10.244.2.0/24", "192.0.2.2")?.address == IPAddress("192.0.2.2"))
        for range in ["", "10.244.0.0/24", "10.244.1.0/24", "10.244.2.0/23", "192.0.2.0/24"] {
            #expect(peer(range, "192.0.2.2") == nil)
        }
        for address in ["192.0.2.1", "127.0.0.1", "10.244.3.1", "2001:db8::1", "192.0.2.2 dev x"] {
            #expect(peer("10.244.2.0/24", address) == nil)
        }
    }
}
