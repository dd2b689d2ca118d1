import Basics
import Documents
import GatewayKinds
import IngressRoutes
import Kinds
import NIOCore
import ObjectCache
import Objects
import Pipeline
import Reconciling
import Testing

/// No broader rule answers for a guarded path, or for its authentication server.
struct GuardTests {
    private let signIn = ["auth-url": "https://$host/oauth2/auth"]

    private func site(
        _ name: String, _ host: String, _ path: String, _ annotations: [String: String] = [:],
        class className: JSON? = nil, in namespace: String = "n"
    ) -> Object {
        var made = ingress(name, ["rules": [rule(host, path, name)]], annotations, in: namespace)
        made.spec["ingressClassName"] = className
        return made
    }

    private func question(_ objects: [Object], _ url: String, about path: String) throws -> String {
        try question(Routes(objects), url, about: path)
    }

    private func question(_ routes: Routes, _ url: String, about path: String) throws -> String {
        let text = "GET http://\(url) HTTP/1.1\r\nHost: h\r\nMartlet-Guarded-Path: \(path)\r\n\r\n"
        let head = try RequestHead(ByteBuffer(string: text), from: Routes.origin)
        return routes.describe(head, from: Routes.origin)
    }

    @Test(arguments: ["h.test", "*.test", ""], ["/", "/app", "/(.*)", "/(.+)", "/app/.*"])
    func `A rule for the site answers no authentication request`(host: String, path: String) throws
    {
        let isPattern = path.contains(".")
        let front = site("front", host, path, isPattern ? ["use-regex": "true"] : [:])
        let other = route(
            "front", on: "g", host.isEmpty ? [] : [.string(host)], paths: [path],
            type: isPattern ? "RegularExpression" : "PathPrefix")
        let (login, url) = (site("login", "h.test", "/app/oauth2"), "h.test/app/oauth2/auth")
        for open in [[front], [gateway("g"), other]] {
            #expect(try question(open, url, about: "/app/admin") == "503")
            #expect(try question(open + [login], url, about: "/app/admin") == "n/login:80")
            let mayAnswer = host == "h.test" || path.hasPrefix("/app")
            #expect(try question(open, url, about: "-").hasPrefix("n/front") == mayAnswer)
        }
    }

    /// The controller, and the only object that outlives a restart.
    private struct Pins {
        var holder = object(.ingressClass, "martlet", ["spec": [:]])
        var events: [EventRecord] = []
        var controller = AuthenticationPinController()
        var seen: [Object] = []

        /// Returns the routes of a host that starts afterwards.
        mutating func move(to objects: [Object]) -> Routes {
            var dirty = DirtyKeys()
            let gone = seen.filter { old in !objects.contains { $0.key == old.key } }
            let changes =
                gone.map { change($0, nil) }
                + objects.map { new in change(seen.first { $0.key == new.key }, new) }
            for one in changes {
                controller.observe(one, in: ClusterView(kinds: []), now: .now(), dirty: &dirty)
            }
            seen = objects
            for key in dirty.keys {
                var view = ClusterView(kinds: [.ingress, .ingressClass])
                _ = view.reset(to: objects + [holder], revision: 1)
                var context = ReconcileContext(
                    view: view, now: .now(), random: SeededRandom(seed: 1))
                let plan = controller.reconcile(key, &context)
                events += plan.events
                for case .replace(_, let json) in plan.writes { holder.json = json }
            }
            var plan = makePlan(objects.filter { $0.kind == .ingress })
            plan.setPins(from: holder)
            let gateways = GatewayPlan(objects.filter { $0.kind != .ingress })
            return Routes(ingresses: plan.router, gateways: gateways.router)
        }
    }

    @Test(arguments: 0..<16 as Range<UInt64>)
    func `No fault or restart lets a sibling site answer for the server`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        func pick<Value>(_ values: Value...) -> Value { values[random.below(values.count)] }
        let (url, own) = ("w.test/app/sso/auth", pick("/app/sso", "/app/sso/", "/app/sso/auth"))
        let admin = site(
            "admin", "a.test", "/", ["auth-url": "http://" + url + pick("", "?a=$host")])
        var open = [gateway("g", ["w.test"]), route("open", on: "g", paths: [pick("/", "/app")])]
        var login = route("login", on: "g", ["w.test"], paths: [own])
        login.json["status"] = [
            "parents": [["conditions": [["type": "Accepted", "status": "True"]]]]
        ]
        if seed % 4 != 0 {
            let last: JSON = ["rules": [["host": "w.test"]], "defaultBackend": backend("open")]
            open = pick(open, [site("open", "w.test", pick("/", "/app"))], [ingress("open", last)])
            login = pick(
                site("login", "w.test", own, in: pick("m", "n")),
                site("login", "w.test", "/(app|x)/sso(/|$)", ["use-regex": "true"]))
        }
        var pins = Pins()
        for step in 0..<12 {
            let isWhole = step % 4 == 0
            let broken: [Object] = pick(
                [], [site("login", "w.test", own, class: "gone")], [site("login", "w.test", "/z")])
            let guards: [Object] = isWhole ? [admin] : pick([admin], [admin], [])
            if pick(true, false) { pins = Pins(holder: pins.holder) }
            let routes = pins.move(to: open + guards + (isWhole ? [login] : broken))
            let answer = try question(routes, url, about: "-")
            #expect(isWhole ? answer.contains("/login") : answer == "503", "step \(step)")
            #expect(routes.pinWarnings(ports: [80: false]).count == (isWhole ? 0 : guards.count))
            #expect(try routes.answer("w.test", "/app/page") == "open")
        }
    }

    @Test func `A server may have a whole host, or come to have it`() throws {
        let admin = site("admin", "a.test", "/", ["auth-url": "http://s.test/api/verify"])
        let others = [
            admin, site("icons", "s.test", "/api/icons"),
            route("unaccepted", on: "none", ["s.test"], paths: ["/api"]),
        ]
        var pins = Pins()
        for (name, path) in [("old", "/"), ("new", "/"), ("new", "/api"), ("new", "/")] {
            let routes = pins.move(to: others + [site(name, "s.test", path)])
            #expect(try question(routes, "s.test/api/verify", about: "-") == "n/\(name):80")
        }
        let expected = ["martlet.io/auth-rule-1": "s.test /api/verify 1 n n/new:80"]
        #expect(pins.holder.annotations == expected)
    }

    @Test func `A namespace at its limit is warned, and gives up only unused pins`() {
        let limit = IngressLimits.pinsPerNamespace
        func guarded(_ number: Int, in namespace: String = "n") -> Object {
            site("g\(number)", "a", "/", ["auth-url": "http://w/sso/\(number)/"], in: namespace)
        }
        let kept = (1..<limit).map { guarded($0) } + [site("login", "w", "/sso")]
        var pins = Pins()
        _ = pins.move(to: kept + [guarded(0)])
        _ = pins.move(to: kept + [guarded(0), guarded(100), guarded(101, in: "m")])
        _ = pins.move(to: kept + [guarded(102)])
        #expect(pins.events.map(\.regarding.name) == ["g100"])
        let numbers = pins.holder.annotations.values.compactMap { Int($0.split(separator: "/")[2]) }
        #expect(numbers.sorted() == Array(1..<limit) + [101, 102])
    }

    @Test func `A missing rule for the server is reported`() {
        let objects = [site("front", "h", "/"), site("admin", "h", "/admin", signIn)]
        let counts = [objects, objects + [site("login", "h", "/oauth2")]].map { all in
            makePlan(all).warnings.count { $0.message.hasPrefix("auth-url") }
        }
        #expect(counts == [1, 0])
    }

    @Test func `An unserved guard closes only broader rules, and only its own paths`() throws {
        let admin = site("admin", "h", "/admin", signIn, class: "gone")
        let objects = [admin, site("front", "h", "/", in: "m"), site("css", "h", "/admin/css")]
        let paths = ["/admin", "/admin/x", "/admin/css", "/administer", "/"]
        let plan = makePlan(objects)
        #expect(
            paths.map { plan.target("h", $0) } == ["closed", "closed", "css", "front", "front"])
        #expect(makePlan(objects + [site("new", "h", "/admin")]).target("h", "/admin") == "new")
        for (path, expected) in [("/", ""), ("/admin", "r")] {
            let routes = Routes([admin, gateway("g"), route("r", on: "g", ["h"], paths: [path])])
            #expect(try routes.answer("h", "/admin") == expected)
        }
        let passing = site("front", "h", "/", ["ssl-passthrough": "true"])
        #expect(makePlan([admin, passing]).router.passthrough(for: "h") == nil)
    }

    @Test func `A guard is left to another controller once that publishes an address`() {
        let other = object(.ingressClass, "other", ["spec": ["controller": "a.test/other"]])
        let steps: [(JSON, JSON, String)] = [
            ("martlet", [["ip": "192.0.2.1"]], "admin"), ("other", [["ip": "192.0.2.1"]], "closed"),
            ("other", [], "closed"), ("other", [["ip": "192.0.2.9"]], "front"),
            ("gone", [["ip": "192.0.2.9"]], "closed"),
        ]
        var cluster = Cluster()
        for (index, (name, addresses, expected)) in steps.enumerated() {
            var json = site("admin", "h", "/admin", signIn, class: name).json
            json["status"] = ["loadBalancer": ["ingress": addresses]]
            let admin = Object(kind: .ingress, json: json, revision: Int64(index + 1))
            cluster.move(to: [other, admin, site("front", "h", "/")])
            #expect(cluster.plan.target("h", "/admin") == expected, "step \(index)")
        }
        cluster.move(to: [site("front", "h", "/")])
        #expect(cluster.plan.target("h", "/admin") == "front")
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `No fault hands the requests of a guarded Ingress to an open rule`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        func pick<Value>(_ values: Value...) -> Value { values[random.below(values.count)] }
        let paths = ["/", "/admin", "/admin/", "/admin/x", "/Admin/x", "/admin.php", "/%61dmin/x"]
        for _ in 0..<60 {
            let path = pick("/admin", "/admin/", "/admin(/|$)(.*)", "/(admin|staff)")
            var annotations = pick(signIn, ["allowlist-source-range": "10.0.0.1"])
            annotations["use-regex"] = path.contains("(") ? "true" : pick("true", "false")
            let own = rule(
                pick("h.test", "*.test", ""), path, "admin",
                type: pick("Prefix", "Exact", "ImplementationSpecific"))
            let open: [Object] = pick(
                [site("open", pick("h.test", "*.test", ""), "/", in: pick("m", "n"))],
                [ingress("open", ["defaultBackend": backend("open")], in: "m")],
                [gateway("g"), route("open", on: "g", pick([], ["*.test"], ["h.test"]))])
            let long = rule("x", "/" + String(repeating: "a", count: 1024), "admin")
            let broken: JSON = pick(
                ["rules": [own, long]], ["rules": [own], "ingressClassName": "gone"])
            let before = Routes(open + [ingress("admin", ["rules": [own]], annotations)])
            let after = Routes(open + [ingress("admin", broken, annotations)])
            for target in paths where try before.answer("h.test", target) == "admin" {
                #expect(try after.answer("h.test", target) != "open", "\(target) of \(own)")
            }
        }
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `No fault hands the requests of a guarded HTTPRoute to an open one`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        func pick<Value>(_ values: Value...) -> Value { values[random.below(values.count)] }
        var plan = GatewayPlan([route("open", on: "g")])
        var earlier: [Object?] = [nil, nil]
        for step in 0..<60 {
            var main = gateway("g", [""])
            let own: JSON = [
                "name": pick("own", "own", "renamed"), "port": 80, "hostname": "h.test",
                "protocol": pick("HTTP", "unknown"),
            ]
            main.spec["listeners"] = [["name": "all", "port": 80, "protocol": "HTTP"], own]
            let match: JSON = pick(
                ["path": ["value": "/admin"]],
                [
                    "path": [
                        "type": "RegularExpression", "value": pick("/admin/.*", "^/admin(?!_).*"),
                    ]
                ],
                ["path": ["value": "/admin"], "headers": [["name": "a", "type": "unknown"]]])
            let filter: JSON = ["type": pick("ExternalAuth", "ExtensionRef"), "extensionRef": [:]]
            var guarded: JSON = pick(
                ["filters": [filter]], ["backendRefs": [["filters": [filter]]]])
            guarded["matches"] = [match]
            let costly: JSON = ["path": ["type": "RegularExpression", "value": "/z"]]
            let excess: JSON = ["matches": .array(Array(repeating: costly, count: 1_001))]
            var admin = route("admin", on: "g", pick([], ["h.test"]))
            admin.spec["rules"] = step % 8 == 0 ? [guarded, excess] : [guarded]
            admin.spec["parentRefs"] = [["name": "g", "sectionName": "own"]]
            let now: [Object?] = [main, step % 10 == 9 ? nil : admin]
            plan.take(zip(earlier, now).map { change($0, $1) })
            earlier = now
            let routes = Routes(ingresses: RoutePlan().router, gateways: plan.router)
            let expected = now[1] == nil ? ["open"] : ["admin", "500"]
            #expect(try expected.contains(routes.answer("h.test", "/admin/x")), "step \(step)")
            #expect(try routes.answer("h.test", "/other") == "open", "step \(step)")
        }
    }

    @Test func `A namespace that a listener does not allow closes nothing there`() throws {
        var stranger = route("stranger", on: "g", ["h"], in: "m")
        stranger.spec["parentRefs"] = [["name": "g", "namespace": "n", "sectionName": "none"]]
        stranger.spec["rules"] = [["filters": [["type": "ExternalAuth"]]]]
        #expect(try Routes([gateway("g"), route("open", on: "g"), stranger]).answer("h") == "open")
    }

    @Test(arguments: [
        ("proxy_set_header X-Forwarded-Host $http_host;\n", true), ("", true),
        ("# it's; a note\r\nproxy_set_header A 'b; $host';proxy_set_header Expect \"\";", true),
        ("# note\ndeny all;", false), ("proxy_set_header A b", false), (";", false),
        ("proxy_set_header A \"b\nC: d\";", false), ("proxy_set_header A $nothing;", false),
        ("proxy_set_header Content-Length 5;", false), ("proxy_set_header Host a;", false),
        ("proxy_set_header A \"b;", false), (#"proxy_set_header A b\;"#, false),
    ])
    func `A snippet may only set headers`(text: String, isHonoured: Bool) {
        let plan = makePlan([site("a", "h", "/", ["auth-url": "http://a.n", "auth-snippet": text])])
        let closing = plan.warnings("Unsupported").map { $0.message.hasSuffix("is closed") }
        #expect(closing == (isHonoured ? [] : [true]))
    }
}
