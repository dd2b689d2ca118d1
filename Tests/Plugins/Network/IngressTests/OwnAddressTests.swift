import AddressRecords
import Basics
import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import Objects
import Pipeline
import Reconciling
import Testing

/// Gateways with addresses of the pool.
struct OwnAddressTests {
    private let address = IPAddress(v4: 0xc000_0264)
    private let pool = ObjectReference(.configMap, namespace: "kube-system", name: AddressPool.name)

    private var localHost: ListenerHost {
        var host = ListenerHost()
        (host.hasLocalPool, host.isOnlyHost, host.statusAddresses) = (true, true, ["127.0.0.1"])
        return host
    }

    private func joinedPlan(_ objects: [Object], node: String, hasPool: Bool = true) -> GatewayPlan
    {
        var host = ListenerHost()
        (host.nodeName, host.ingressPorts) = (node, [80: false])
        var plan = GatewayPlan(objects, host: host)
        plan.load(found: hasPool ? object(.configMap, pool.name, [:]) : nil, as: pool)
        plan.take([])
        return plan
    }

    /// What the controller writes for a Gateway that has the status of this plan.
    private func writes(for gateway: Object, _ plan: GatewayPlan, old: Object? = nil)
        -> [ObjectWrite]
    {
        var waiting = gateway
        waiting.json["status"] = plan.status(ObjectReference(gateway))
        var view = ClusterView(kinds: [
            .service, .configMap, GatewayAPI.gateway, GatewayAPI.gatewayClass,
        ])
        let objects = [
            waiting, object(GatewayAPI.gatewayClass, "martlet", GatewayAPI.ownClass), old,
        ]
        view.fill(with: objects.compactMap { $0 })
        var context = ReconcileContext(
            view: view, now: WallTime(seconds: 0), random: SeededRandom(seed: 0))
        let source = PoolSource.local(services: AddressPool([]), gateways: AddressPool([]))
        return GatewayServiceController(source).reconcile(ObjectReference(gateway), &context).writes
    }

    private func service(of gateway: Object, _ plan: GatewayPlan, _ record: ServiceAddress) throws
        -> Object
    {
        var service = try #require(writes(for: gateway, plan).first).subject
        service.json = ServiceAddress.recording([record], in: service, now: WallTime(seconds: 0))
        return service
    }

    private func answer(_ plan: GatewayPlan, _ host: String, at address: IPAddress?) throws
        -> String
    {
        let origin = Origin(
            Origin.Client("192.0.2.1"), local: "::1", port: 80, isTLS: false,
            gatewayAddress: address)
        let ingresses = makePlan([ingress("i", ["rules": [rule("old.t", "/", "old")]])]).router
        let text = Routes(ingresses: ingresses, gateways: plan.router)
            .describe(try Routes.head(host, "/"), from: origin)
        return String(text.prefix { !": ".contains($0) })
    }

    @Test func `With a local pool, a Gateway that can share the host's address stays there`() {
        var new = gateway("new", ["a.t"])
        new.spec["infrastructure"] = ["labels": ["a": "1"]]
        new.spec["allowedListeners"] = ["namespaces": ["from": "All"]]
        let plan = GatewayPlan([gateway("old", ["b.t"]), new], host: localHost)
        let listed: JSON = [["type": "IPAddress", "value": "127.0.0.1"]]
        #expect(plan.status(ObjectReference(new))?["addresses"] == listed)
        let made = writes(for: new, plan).first?.subject
        #expect(made?.spec["clusterIP"] == "None" && made?.label("a") == "1")
        // Once it conflicts, that Service makes way for one with an address.
        new.spec["listeners"] = gateway("new").spec["listeners"]
        let moving = GatewayPlan([gateway("old"), new], host: localHost)
        guard case .delete? = writes(for: new, moving, old: made).first else {
            Issue.record("the headless Service stays")
            return
        }
        #expect(writes(for: new, moving).first?.subject.spec["type"] == "LoadBalancer")
    }

    @Test func `With a local pool, the newer of two conflicting Gateways moves`() throws {
        let (old, new) = (gateway("public"), gateway("internal"))
        let routes = [route("shop", on: "public"), route("admin", on: "internal", ["admin.t"])]
        var plan = GatewayPlan([old, new] + routes, host: localHost)
        #expect(writes(for: old, plan).isEmpty)
        #expect(plan.ownReasons(new) == ["Accepted", "AddressNotAssigned"])
        #expect(plan.status(ObjectReference(new))?["addresses"] == nil)
        plan.take([change(nil, try service(of: new, plan, ServiceAddress(address, .local, "")))])
        let listed: JSON = [["type": "IPAddress", "value": "192.0.2.100"]]
        #expect(plan.status(ObjectReference(new))?["addresses"] == listed)
        #expect(Set(plan.wantedPorts.map(\.address)) == [nil, address])
        #expect(try answer(plan, "admin.t", at: nil) == "n/shop")
        #expect(
            try ["admin.t", "shop.t", "old.t"].map { try answer(plan, $0, at: address) } == [
                "n/admin", "none", "none",
            ])
        plan.take([change(old, nil)])
        #expect(plan.wantedPorts.map(\.address) == [address])
    }

    @Test func `With a local pool, the Gateway that is edited into a conflict moves`() throws {
        var both = reported([gateway("old", ["a.t"]), gateway("new", ["b.t"])], host: localHost)
        both[0] = both[0].edited { $0.updateEach("listeners") { $0["hostname"] = "*.t" } }
        for objects in [both, reported(both, host: localHost)] {
            let plan = GatewayPlan(objects + [route("r", on: "new")], host: localHost)
            #expect(try answer(plan, "b.t", at: nil) == "n/r")
        }
        let plan = GatewayPlan(both, host: localHost)
        #expect(plan.ownReasons(both[0]) == ["Accepted", "AddressNotAssigned"])
    }

    @Test(arguments: [
        ("10.0.0.0/8", true), ("junk", true), ("::/0, 0.0.0.0/0", false), ("", false),
    ])
    func `A Gateway with source ranges is refused`(ranges: String, isRefused: Bool) throws {
        let key = "service.beta.kubernetes.io/load-balancer-source-ranges"
        var open = gateway("g")
        open.spec["addresses"] = [["value": "192.0.2.100"]]
        let held = try service(
            of: open, GatewayPlan([open], host: localHost), ServiceAddress(address, .local, ""))
        var (annotated, marked, patched) = (open, held, held)
        annotated.json.set(.string(ranges), at: "spec", "infrastructure", "annotations", key)
        marked.setAnnotation(key, ranges)
        patched.spec["loadBalancerSourceRanges"] = [.string(ranges)]
        for (old, new) in [(open, annotated), (held, marked), (held, patched)] {
            var plan = GatewayPlan([open, held, route("r", on: "g")], host: localHost)
            plan.take([change(old, new)])
            #expect(plan.ownReasons(open).first == (isRefused ? "Invalid" : "Accepted"))
            #expect(try answer(plan, "a.t", at: address) == (isRefused ? "none" : "n/r"))
            plan.take([change(new, old)])
            #expect(try answer(plan, "a.t", at: address) == "n/r")
        }
    }

    @Test func `A wish that is not granted leaves a Gateway at its address`() throws {
        var fixed = gateway("g")
        fixed.spec["addresses"] = [["value": "192.0.2.1o0"]]
        let record = ServiceAddress(address, .local, "").kept(because: "a typo")
        let held = try service(of: fixed, GatewayPlan([fixed], host: localHost), record)
        let plan = GatewayPlan([fixed, held, route("r", on: "g")], host: localHost)
        #expect(plan.ownReasons(fixed) == ["Accepted", "AddressNotUsable"])
        #expect(try answer(plan, "a.t", at: address) == "n/r")
    }

    @Test func `With a stored pool, the host that announces a Gateway writes its status`() throws {
        let only = gateway("g")
        let objects = [only, route("r", on: "g")]
        let waiting = joinedPlan(objects, node: "s1")
        #expect(try answer(waiting, "a.t", at: nil) == "none")
        let held = try service(of: only, waiting, ServiceAddress(address, announcedBy: "s2"))
        let plans = ["s1", "s2"].map { joinedPlan(objects + [held], node: $0) }
        #expect(plans.map { $0.ownReasons(only) } == [[], ["Accepted", "Programmed"]])
        for plan in plans {
            #expect(try answer(plan, "a.t", at: address) == "n/r" && plan.wantedPorts.isEmpty)
        }
        let without = joinedPlan(objects + [held], node: "s1", hasPool: false)
        #expect(try [nil, address].map { try answer(without, "a.t", at: $0) } == ["n/r", "none"])
    }

    @Test func `A working Gateway leaves the hosts only for an address that is announced`() throws {
        var working = gateway("g")
        let waiting = joinedPlan([working], node: "s1")
        working.json["status"] = joinedPlan([working], node: "s1", hasPool: false)
            .status(ObjectReference(working))
        func plan(_ record: ServiceAddress) throws -> GatewayPlan {
            let held = try service(of: gateway("g"), waiting, record)
            return joinedPlan([working, route("r", on: "g"), held], node: "s1")
        }
        let (bad, late) = (
            ServiceAddress(.ipv4, lacking: .invalidPool, ""),
            ServiceAddress(address, .neverAnnounced, "")
        )
        for record in [bad, late] { #expect(try answer(plan(record), "a.t", at: nil) == "n/r") }
        let moved = try plan(ServiceAddress(address, announcedBy: "s1"))
        #expect(try [nil, address].map { try answer(moved, "a.t", at: $0) } == ["none", "n/r"])
        #expect(moved.ownPorts.map(\.port) == [80])
        // It does not come back when the address loses its host.
        working.json["status"] = moved.status(ObjectReference(working))
        #expect(
            try answer(plan(ServiceAddress(address, .unannounced, "")), "a.t", at: nil) == "none")
    }

    @Test(arguments: [(53, "Accepted"), (6443, "PortUnavailable")])
    func `A port that Martlet binds at one address is free at a Gateway's`(
        port: Int64, reason: String
    ) {
        var host = ListenerHost()
        (host.nodeName, host.reservedPorts, host.singleAddressPorts) = ("s1", [53, 6443], [53])
        var fixed = gateway("g")
        fixed.spec["addresses"] = [["value": "192.0.2.100"]]
        fixed.spec.updateEach("listeners") { $0["port"] = .integer(port) }
        #expect(GatewayPlan([fixed], host: host).reasons(fixed).first == reason)
    }

    @Test func `A static address is reported only once the Service has that very one`() throws {
        var fixed = gateway("g")
        fixed.spec["addresses"] = [["value": "192.0.2.100"]]
        let first = GatewayPlan([fixed], host: localHost)
        let records = [
            ServiceAddress(.ipv4, lacking: .notUsable, "no"): "AddressNotUsable",
            ServiceAddress(address, .inUse, "no"): "AddressNotUsable",
            ServiceAddress(IPAddress(v4: 0xc000_0265), .local, ""): "AddressNotAssigned",
            ServiceAddress(address, .local, ""): "Programmed",
        ]
        for (record, reason) in records {
            let held = try service(of: fixed, first, record)
            #expect(ServiceAddress.wishes(of: held) == ["192.0.2.100"])
            #expect(
                GatewayPlan([fixed, held], host: localHost).ownReasons(fixed) == [
                    "Accepted", reason,
                ])
        }
        fixed.spec["addresses"] = [["type": "Hostname", "value": "a.t"]]
        #expect(GatewayPlan([fixed]).ownReasons(fixed) == ["UnsupportedAddress", "Invalid"])
    }

    @Test func `The Service follows the Gateway's labels and keeps those of others`() throws {
        var labelled = gateway("g")
        labelled.spec["infrastructure"] = [
            "labels": ["a": "1", "b": "2"], "annotations": ["c": "3"],
        ]
        let plan = GatewayPlan([labelled], host: localHost)
        var made = try #require(writes(for: labelled, plan).first).subject
        #expect(made.label("gateway.networking.k8s.io/gateway-name") == "g")
        #expect([made.label("a"), made.label("b"), made.annotation("c")] == ["1", "2", "3"])
        made.setLabel("theirs", "4")
        #expect(writes(for: labelled, plan, old: made).isEmpty)
        labelled.spec["infrastructure"] = ["labels": ["a": "5"]]
        guard case .replace(_, let json)? = writes(for: labelled, plan, old: made).first else {
            Issue.record("the Service is not updated")
            return
        }
        made.json = json
        #expect(
            ["a", "b", "theirs"].map(made.label) == ["5", nil, "4"] && made.annotation("c") == nil)
    }
}
