import Basics
import Documents
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Testing

/// What one Gateway can do to another, and to Ingresses.
struct IsolationTests {
    @Test(
        arguments: [
            ("", "", "n", true), ("a.t", "a.t", "n", true), ("", "a.t", "n", true),
            ("*.t", "a.t", "n", true), ("a.t", "ba.t", "n", false), ("*.a.t", "ba.t", "n", false),
            ("", "", "m", true), ("", "a.t", "m", true), ("*.t", "a.b.t", "m", true),
            ("a.t", "*.t", "m", true), ("*.b.t", "*.t", "m", true), ("a.t", "", "m", true),
            ("a.t", "b.t", "m", false), ("*.a.t", "a.t", "m", false), ("*.a.t", "*.t2", "m", false),
        ] as [(String, String, String, Bool)])
    func `The newer of two overlapping listeners is refused`(
        older: String, newer: String, namespace: String, isRefused: Bool
    ) {
        let (first, second) = (gateway("z", [older]), gateway("a", [newer], in: namespace))
        let plan = GatewayPlan([first, second])
        #expect(plan.reasons(first).first == "Accepted")
        #expect(plan.reasons(second).first == (isRefused ? "HostnameConflict" : "Accepted"))
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `A listener is refused exactly if it overlaps one of an older Gateway`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        func name() -> String {
            let labels = (0...1 + random.below(3)).map { _ in ["a", "b", "ab"][random.below(3)] }
            return (random.chance(1, in: 3) ? "*." : "") + labels.joined(separator: ".")
        }
        func covers(_ wide: String, _ other: String) -> Bool {
            wide == other || wide.hasPrefix("*") && other.hasSuffix(wide.dropFirst())
        }
        let lists = (0..<12).map { _ in Set((0..<6).map { _ in name() }).sorted().reversed() }
        let gateways = lists.enumerated().map { gateway("g\($0)", Array($1)) }
        let plan = GatewayPlan(gateways)
        var taken: [String] = []
        for (names, one) in zip(lists, gateways) {
            let free = names.filter { new in !taken.contains { covers($0, new) || covers(new, $0) }
            }
            let accepted = (plan.status(ObjectReference(one))?["listeners"]?.elements ?? [])
                .filter { $0["conditions"]?.elements.first?["status"] == "True" }
            #expect(accepted.map { $0["name"]?.stringValue } == free.map { "l" + $0 })
            taken += free
        }
    }

    @Test(arguments: [("*.t", "HTTP"), ("b.t", "HTTP"), ("", "TCP")])
    func `An edit of an older Gateway takes nothing from a working one`(
        hostname: String, transport: String
    ) throws {
        var objects = [gateway("old", ["a.t"], in: "m"), gateway("new", ["b.t"])]
        func answer() throws -> String {
            try Routes(objects + [route("r", on: "new")]).answer("b.t")
        }
        objects = reported(objects)
        objects[0] = objects[0].edited {
            $0.updateEach("listeners") {
                $0["hostname"] = .string(hostname)
                $0["protocol"] = .string(transport)
            }
        }
        #expect(try answer() == "r")
        objects = reported(objects)
        let reason = objects[0].status["listeners"]?.elements.first?["conditions"]?.elements.first
        #expect(reason?["reason"] == (transport == "TCP" ? "ProtocolConflict" : "HostnameConflict"))
        // It stays so whichever of them changes next.
        for index in [1, 0] {
            objects[index] = objects[index].edited { _ in }
            #expect(try answer() == "r")
            objects = reported(objects)
            #expect(try answer() == "r")
        }
        #expect(GatewayPlan([objects[0]]).reasons(objects[0]).first == "Accepted")
    }

    @Test func `Of two that both worked before an upgrade, the newer is refused`() {
        let both = [gateway("old", ["*.t"]), gateway("new", ["a.t"])].flatMap { reported([$0]) }
        #expect(GatewayPlan(both).reasons(both[1]).first == "HostnameConflict")
    }

    @Test func `A Gateway serves its own routes, whatever newer ones there are`() throws {
        let old = [gateway("public"), route("shop", on: "public", ["shop.t"])]
        let new = [
            gateway("internal"), route("admin", on: "internal", ["admin.t"]),
            gateway("empty", ["shop.t"], in: "m"),
        ]
        let hosts = ["shop.t", "admin.t"]
        #expect(try hosts.map { try Routes(old + new).answer($0) } == ["shop", "none"])
        var plan = GatewayPlan(old + new)
        plan.take([change(old[0], nil)])
        let routes = Routes(ingresses: RoutePlan().router, gateways: plan.router)
        #expect(try hosts.map { try routes.answer($0) } == ["none", "admin"])
    }

    @Test(arguments: [[], ["a.t"], ["*.t"]] as [JSON], ["", "a.t", "*.t"])
    func `No route takes a request from an Ingress`(
        hostnames: JSON, listener: String
    ) throws {
        let costly = (0..<20).map { "/\($0)/[a-z]{900}" }
        let gateways = [
            gateway("g", [listener]), route("all", on: "g", hostnames),
            route("costly", on: "g", hostnames, paths: costly, type: "RegularExpression"),
        ]
        let path = "/app/" + String(repeating: "x", count: 200)
        #expect(try Routes(gateways).answer("a.t", path) == "414")
        let specs: [JSON] = [
            ["rules": [rule("a.t", "/app", "own")]], ["rules": [rule("*.t", "/app", "own")]],
            ["rules": [rule("a.t", "/x", "x")], "defaultBackend": backend("own")],
            ["rules": [rule("", "/app", "own")]], ["defaultBackend": backend("own")],
        ]
        for spec in specs {
            #expect(try Routes(gateways + [ingress("i", spec)]).answer("a.t", path) == "own")
        }
    }

    @Test func `Routes get what Ingresses leave`() throws {
        let routes = Routes([
            gateway("g"), route("named", on: "g", ["a.t", "c.t"]), route("unnamed", on: "g"),
            ingress("i", ["rules": [rule("a.t", "/old", "old"), rule("b.t", "/old", "old")]]),
            ingress("j", ["rules": [rule("", "/any", "any")]]),
        ])
        let expected = [
            ("a.t", "/old", "old"), ("a.t", "/new", "named"), ("b.t", "/new", "none"),
            ("c.t", "/any", "any"), ("c.t", "/new", "named"), ("a.t", "/any", "any"),
            ("d.t", "/any", "any"), ("d.t", "/new", "unnamed"),
        ]
        for (host, path, name) in expected { #expect(try routes.answer(host, path) == name) }
    }

    @Test(
        arguments: [
            ("a.t", "a.t", .ingress), ("*.t", "a.t", .ingress), ("", "a.t", .ingress),
            ("b.t", "", .ingress), ("b.t", "a.t", .listener),
        ] as [(String, String, Routes.Handshake)])
    func `No connection is passed through that may be for an Ingress`(
        host: String, name: String, expected: Routes.Handshake
    ) {
        var passing = gateway("g")
        passing.spec.updateEach("listeners") {
            $0["protocol"] = "TLS"
            $0["tls"] = ["mode": "Passthrough"]
        }
        let routes = Routes([passing, ingress("i", ["rules": [rule(host, "/app", "own")]])])
        #expect(routes.handshake(for: name, onPort: 80, hasIngressCertificate: false) == expected)
        #expect(routes.handshake(for: name, onPort: 80, hasIngressCertificate: true) == .ingress)
    }

    @Test(arguments: [80, 81])
    func `A listener says that an Ingress for all hosts comes first`(ingressPort: Int) {
        var host = ListenerHost()
        host.ingressPorts = [ingressPort: false]
        var plan = GatewayPlan([gateway("g")], host: host)
        _ = plan.takeStaleStatuses()
        plan.setIngressForAnyHost(true)
        let notes = plan.takeStaleStatuses().map { stale -> Bool in
            let conditions = plan.status(stale)?["listeners"]?.elements.first?["conditions"]
            return conditions?.elements[1]["message"]?.stringValue?.contains("Ingress") == true
        }
        #expect(notes == [ingressPort == 80])
    }

    @Test func `Matches count for each listener, in their own namespace`() {
        let hostnames = (0..<64).map { "h\($0).t" }
        let paths = (0..<800).map { "/\($0)" }
        let wide = ["a", "b"].map { route($0, on: "g", paths: paths) }
        let small = route("c", on: "g")
        let foreign = route("d", on: "g", paths: paths, in: "m")
        var plan = GatewayPlan(
            [gateway("g", hostnames), gateway("g", ["other.t"], in: "m"), small, foreign] + wide)
        func accepted() -> [String?] { (wide + [small, foreign]).map { plan.reasons($0).first } }
        #expect(accepted() == ["Accepted", "LimitExceeded", "Accepted", "Accepted"])
        plan.take([change(gateway("g", hostnames), gateway("g", ["h0.t"]))])
        #expect(accepted() == ["Accepted", "Accepted", "Accepted", "Accepted"])
    }

    @Test func `The endpoints of a namespace's Services are limited`() {
        func objects(_ name: String, addresses: Int) -> [Object] {
            let numbers = (1...60).map { JSON.integer(Int64($0)) }
            let ports: JSON = .array(numbers.map { ["name": .string("p\($0)"), "port": $0] })
            var wide = slice(of: name, port: 1)
            wide.json["ports"] = ports
            wide.json["endpoints"] = .array(
                (0..<addresses).map { ["addresses": [.string("10.0.\($0 / 250).\($0 % 250)")]] })
            let backends: JSON = .array(numbers.map { ["name": .string(name), "port": $0] })
            return [
                route(name, on: "g", backends: backends), wide,
                object(.service, name, ["spec": ["ports": ports]]),
            ]
        }
        let (large, smaller) = (objects("a", addresses: 1000), objects("b", addresses: 700))
        var plan = GatewayPlan([gateway("g")] + large + smaller)
        #expect(
            [large[0], smaller[0]].map { plan.reasons($0).last } == [
                "LimitExceeded", "ResolvedRefs",
            ])
        _ = plan.takeStaleStatuses()
        plan.take([change(smaller[1], nil)])
        let stale = plan.takeStaleStatuses()
        #expect(stale.contains(ObjectReference(large[0])))
        #expect(plan.reasons(large[0]).last == "ResolvedRefs")
    }
}
