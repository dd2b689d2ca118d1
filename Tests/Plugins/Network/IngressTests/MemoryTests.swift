import Basics
import Documents
import Ingress
import IngressRoutes
import Kinds
import NetworkBudget
import Objects
import Reconciling
import Streams
import Testing

struct MemoryTests {
    @Test(arguments: [(50, true, 16 << 20), (50, false, 256 << 10), (2_000, true, 256 << 10)])
    func `A window grows only for a fast sender, and with a grant`(
        millisecondsPerWindow: Int, isGranted: Bool, expected: Int
    ) {
        var window = GrowingWindow(256 << 10)
        var (now, granted) = (MonotonicTime(nanoseconds: 0), 0)
        for _ in 0..<40 {
            now = now.advanced(milliseconds: UInt64(millisecondsPerWindow / 10))
            _ = window.pass(window.bytes / 10, now: now) { bytes in
                if isGranted { granted += bytes }
                return isGranted
            }
        }
        #expect(window.bytes == expected && window.grantedBytes == granted)
    }

    @Test func `Shedding frees enough, and spares a namespace within its share`() {
        var random = SeededRandom(seed: 75)
        for _ in 0..<200 {
            var (before, freed) = ([0, 0, 0], [0, 0, 0])
            let workers: [[Holding]] = (0..<3).map { _ in
                (0..<random.below(12)).map { _ in
                    let (owner, bytes) = (random.below(3), 1 + random.below(100))
                    before[owner] += bytes
                    return Holding(namespace: "\(owner)", bytes: bytes) { freed[owner] += bytes }
                }
            }
            let allowances = Holding.allowances(workers.map(Holding.usage), within: 600)
            for (own, allowance) in zip(workers, allowances) {
                _ = Holding.shed(own, to: allowance)
            }
            let total = before.reduce(0, +)
            #expect(freed.reduce(total, -) <= 600)
            for owner in 0..<3 where before[owner] <= 200 || total <= 600 {
                #expect(freed[owner] == 0)
            }
        }
    }

    @Test func `What an Ingress over the budget restricts is closed`() {
        let rules = (0..<20).map { rule("h", "/\($0)/.*", "guarded") }
        let objects = [
            ingress("a", ["rules": [rule("h", "/", "open"), rule("other", "/", "open")]]),
            ingress("b", ["rules": .array(rules)], ["allowlist-source-range": "10.0.0.0/8"]),
        ]
        var view = ClusterView(kinds: NamespaceObjects.kinds)
        _ = view.reset(to: objects, revision: 1)
        var plan = RoutePlan()
        plan.update(
            NamespaceRoutes(
                NamespaceObjects(view, namespace: "n"), after: nil, rule: .unrestricted,
                memory: RouteAccounts(SharedBudget(limitBytes: 1 << 20))))
        #expect(["h", "other"].map { plan.target($0, "/1/x") } == ["closed", "open"])
    }

    @Test(arguments: [true, false])
    func `A displaced route returns, and other hosts keep their say`(isOnlyHost: Bool) throws {
        let budget = SharedBudget(limitBytes: 1 << 20)
        var host = ListenerHost()
        host.isOnlyHost = isOnlyHost
        let wide = route("r", on: "g", paths: (0..<250).map { "/\($0)" })
        let stored = reported([gateway("g"), wide], host: host)
        var plan = GatewayPlan(stored, host: host, memory: budget)
        let rival = budget.account(.rules, ifRefused: "")
        let claim = MemoryClaim(250 << 10, for: gateway("g", in: "m"))
        for isDisplaced in [true, false] {
            rival.claim(isDisplaced ? [claim] : [], replacing: [claim.object])
            plan.take([])
            let routes = Routes(ingresses: RoutePlan().router, gateways: plan.router)
            #expect(try routes.answer("h", "/1") == (isDisplaced ? "none" : "r"))
            let rewritten = stored.count { plan.status(ObjectReference($0)) != nil }
            #expect(rewritten == (isDisplaced && isOnlyHost ? 2 : 0))
        }
    }
}
