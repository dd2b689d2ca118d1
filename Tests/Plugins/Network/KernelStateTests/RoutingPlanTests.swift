import Basics
import KernelState
import Testing

struct RoutingPlanTests {
    private var plan = RoutingPlan()
    private let range: IPNetwork
    private let route = "10.244.2.0/24 proto 3 metric 0 dev"

    init() throws {
        range = try #require(IPNetwork("10.244.2.0/24"))
        plan.wanted.links = [.init("v", .vxlan(id: 1, local: nil, port: 8_472, learns: false))]
        plan.wanted.links[0].mtu = 1_450
        plan.wanted.addresses = [.init(range.base, on: "v")]
        plan.wanted.routes = [.init(range, device: "v")]
        plan.wanted.neighbours = [.init(range.base, mac: [1, 2], on: "v", isForwarding: true)]
        plan.ownsRoute = { $0.device == "v" }
    }

    private func repair(_ damage: (inout RoutingState) -> Void) -> [String] {
        var actual = plan.wanted
        damage(&actual)
        return plan.commands(from: actual).map(\.line)
    }

    @Test func `What belongs to others needs no command`() {
        let commands = repair {
            $0.links[0].mac = [9]
            $0.links.append(.init("eth0", .other))
            $0.addresses.append(.init(range.base, on: "eth0"))
            $0.routes.append(.init(range, device: "eth0"))
            $0.neighbours.append(.init(range.base, mac: [3], on: "eth0", isForwarding: false))
        }
        #expect(commands.isEmpty)
    }

    @Test func `Each edit is undone by its own commands`() {
        #expect(repair { $0.links[0].isUp = false } == ["link set v up"])
        #expect(repair { $0.links[0].mtu = 600 } == ["link set v mtu 1450"])
        #expect(repair { $0.links[0].kind = .bridge }.first == "link delete v")
        #expect(repair { $0.addresses = [] } == ["address replace 10.244.2.0/32 dev v"])
        #expect(repair { $0.routes[0].kind = .other } == ["route replace \(route) v"])
        #expect(repair { $0.routes[0].gateway = range.base } == ["route replace \(route) v"])
        #expect(repair { $0.routes[0].metric = 5 }.count == 2)
        #expect(
            repair { $0.routes.insert(.init(range, device: "x"), at: 0) } == [
                "route delete \(route) x"
            ])
        #expect(
            repair { $0.neighbours = [] } == [
                "fdb replace 01:02 dev v dst 10.244.2.0 self permanent"
            ])
    }

    @Test func `A link comes before what needs it`() {
        let kinds = repair { $0 = RoutingState() }.map { String($0.prefix { $0 != " " }) }
        #expect(kinds == ["link", "link", "link", "address", "fdb", "route"])
    }
}
