import Basics
import Documents
import HostState
import Kinds
import Objects
import Reconciling
import ServiceProxy
import Testing

struct ServiceLimitTests {
    private func service(_ name: String, in namespace: String = "a") -> ObjectReference {
        ObjectReference(.service, namespace: namespace, name: name)
    }

    @Test func `A Service gets no port of a host, and gets it when the host lets go`() throws {
        let address = try #require(IPAddress("10.244.1.1"))
        let routes = try Samples().compile(
            [
                "type": "NodePort", "externalIPs": ["10.244.1.1"],
                "ports": [
                    ["port": 22, "nodePort": 30_001], ["port": 6443, "nodePort": 30_002],
                    ["port": 22, "protocol": "UDP"],
                ],
            ], []
        ).routes
        var taken = TakenPorts()
        taken.add(
            served: [HostPort(6443), HostPort(30_002)],
            listening: [HostPort(22), HostPort(30_001)],
            at: [address])
        func open(_ set: RouteSet) -> [String] {
            set.frontends.keys.filter { $0.destination.address == address }
                .map { "\($0.destination.port)/\($0.transport)" }.sorted()
        }
        var table = RouteTable()
        let first = table.update(["default/web": routes], taken: taken)
        #expect(open(first.new) == ["22/udp", "30001/tcp"])
        #expect(table.conflicts == ["default/web": "10.244.1.1:22/TCP is in use on its host"])
        let freed = table.update([:], taken: TakenPorts())
        #expect(open(freed.new) == ["22/tcp", "30001/tcp", "30002/tcp", "6443/tcp"])
        #expect(open(freed.old) == ["30001/tcp"] && table.conflicts.isEmpty)
    }

    @Test func `A full namespace refuses new Services and no other namespace's`() {
        var budget = ServiceBudget()
        let full = (0..<6).map { (service("s\($0)"), ServiceBudget.serviceMax) }
        let over = [(service("late"), 5), (service("huge", in: "b"), ServiceBudget.serviceMax + 1)]
        let first = budget.update(full + over + [(service("small", in: "b"), 5)])
        #expect(Set(first.refusals.keys) == Set(over.map(\.0)))
        let again = budget.update([(service("late"), 5), full[0]])
        #expect(Array(again.refusals.keys) == [service("late")])
        let freed = budget.update([(service("s0"), 0)])
        #expect(freed.readmitted == [service("late")])
    }

    @Test func `A backlog in one namespace does not hold up another`() {
        var queue = ServiceQueue()
        for name in ["a/1", "a/2", "a/3", "b/1"] {
            let entry = ServiceQueue.Entry(
                namespace: String(name.prefix(1)), cost: 50_000, service: CompiledService())
            queue.add([name: entry])
        }
        let turn = queue.take(all: false)
        #expect(turn.count == 2 && turn["b/1"] != nil)
        let rest = queue.take(all: true)
        #expect(rest.count == 2 && queue.isEmpty)
    }
}
