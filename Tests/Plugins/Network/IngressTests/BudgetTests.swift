import Basics
import Documents
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Streams
import Testing

struct BudgetTests {
    private let regex = ["use-regex": "true"]

    /// Takes more than half of a namespace's room for patterns.
    private func heavy(_ name: String, host: String, _ more: [String: String] = [:]) -> Object {
        let rules = (0..<60).map { rule(host, "/\($0)/a{1000}", name) }
        return ingress(name, ["rules": .array(rules)], regex.merging(more) { first, _ in first })
    }

    @Test func `An Ingress past the limit is refused, and the others are served`() {
        var foreign = heavy("foreign", host: "f")
        foreign.metadata["namespace"] = "m"
        let small = ingress("c", ["rules": [rule("b", "/(.*)", "small")]], regex)
        let plan = makePlan([heavy("a", host: "a"), heavy("b", host: "b"), small, foreign])
        let path = "/7/" + String(repeating: "a", count: 1000)
        #expect(["a", "b", "f"].map { plan.target($0, path) } == ["a", "small", "foreign"])
        #expect(plan.warnings("LimitExceeded").map(\.regarding.name) == ["b"])
    }

    @Test func `What a refused Ingress restricts does not fall to an open rule`() {
        let guarded = heavy("b", host: "h.test", ["allowlist-source-range": "10.0.0.0/8"])
        let rules = ["h.test", "*.test", "", "other.test"].map { rule($0, "/\($0.count)", "open") }
        let open = ingress("c", ["rules": .array(rules), "defaultBackend": backend("open")])
        let foreign = ingress("d", ["rules": [rule("h.test", "/d", "foreign")]], in: "m")
        let plan = makePlan([heavy("a", host: "a"), guarded, open, foreign])
        for path in ["/6", "/0", "/x"] { #expect(plan.target("h.test", path) == "closed") }
        #expect(plan.target("h.test", "/d") == "foreign")
        #expect(plan.target("other.test", "/10") == "open")
    }

    @Test func `Each limit is named`() {
        func refusal(_ spec: JSON) -> String {
            makePlan([ingress("i", spec)]).warnings("LimitExceeded").map(\.message).joined()
        }
        func tls(secrets: Int, hosts: Int) -> JSON {
            let names: JSON = .array(Array(repeating: "h", count: hosts))
            return [
                "tls": .array(
                    (0..<secrets).map { ["secretName": .string("s\($0)"), "hosts": names] })
            ]
        }
        #expect(refusal(tls(secrets: 1000, hosts: 1)) == "")
        #expect(refusal(tls(secrets: 1001, hosts: 1)).hasSuffix("1000 Secrets"))
        #expect(refusal(tls(secrets: 1, hosts: 19_999)) == "")
        #expect(refusal(tls(secrets: 1, hosts: 20_000)).hasSuffix("paths and TLS hosts"))
        let long = String(repeating: "a", count: 1023)
        #expect(refusal(["rules": [rule("h", "/" + long, "s")]]) == "")
        #expect(refusal(["rules": [rule("h", "/a" + long, "s")]]).hasSuffix("1024 bytes"))
    }

    @Test(arguments: ["/x/a{1000}b{1000}c{1000}", "/x/.{1000}.{1000}", #"/x/\pL{0}"#])
    func `A costly pattern is closed`(text: String) {
        let plan = makePlan([ingress("i", ["rules": [rule("h", text, "s")]], regex)])
        #expect(plan.target("h", "/x/y") == "closed")
        #expect(plan.warnings("Unsupported").count == 1)
    }

    @Test func `A long annotation is not read`() {
        let origins = String(repeating: "http://a.test,", count: 300)
        let annotations = ["enable-cors": "true", "cors-allow-origin": origins]
        let plan = makePlan([ingress("i", ["defaultBackend": backend("s")], annotations)])
        #expect(plan.warnings("Unsupported").first?.message.hasSuffix("4096 bytes long") == true)
    }

    @Test func `A request has a budget for matching`() throws {
        let rules = (0..<20).map { rule("h", "/.*\($0)a{1000}", "s") }
        let router = makePlan([ingress("i", ["rules": .array(rules)], regex)]).router
        #expect(try router.route(host: "h", path: Bytes("/short".utf8)) == nil)
        let refusal = #expect(throws: Refusal.self) {
            try router.route(host: "h", path: Bytes(repeating: 0x2f, count: 1000))
        }
        #expect(refusal?.status == 414)
    }

    @Test func `Ports times addresses are limited`() {
        let numbers = (1...101).map { JSON.integer(Int64($0)) }
        let ports: JSON = .array(
            (1...101).map { ["name": .string("p\($0)"), "port": numbers[$0 - 1]] })
        var wide = slice(of: "s", port: 1)
        wide.json["ports"] = ports
        wide.json["endpoints"] = .array(
            (0..<1000).map { ["addresses": [.string("10.0.\($0 / 250).\($0 % 250)")]] })
        let paths: [JSON] = (1...101).map {
            ["path": .string("/\($0)"), "backend": backend("s", port: ["number": numbers[$0 - 1]])]
        }
        let plan = makePlan([
            ingress("i", ["rules": [["http": ["paths": .array(paths)]]]]), wide,
            object(.service, "s", ["spec": ["ports": ports]]),
        ])
        #expect(plan.backend("h", "/100")?.endpoints.count == 1000)
        #expect(plan.backend("h", "/101")?.endpoints == [])
        #expect(plan.warnings("LimitExceeded").count == 1)
    }

    @Test func `An Ingress is compiled once, also if it is refused`() {
        var objects = [heavy("a", host: "a"), heavy("b", host: "b")]
        var cluster = Cluster()
        #expect(cluster.move(to: objects).map(\.compilations) == [2])
        objects[0].status = ["loadBalancer": ["ingress": [["ip": "192.0.2.1"]]]]
        objects += [service("a"), slice(of: "a", port: 1)]
        #expect(cluster.move(to: objects).map(\.compilations) == [0])
        objects.removeFirst()
        #expect(cluster.move(to: objects).map(\.servedNames) == [["b"]])
    }

    @Test func `Changes one by one give the routes of a new start`() {
        var random = SeededRandom(seed: 40)
        func pick<Value>(_ values: Value...) -> Value { values[random.below(values.count)] }
        var (objects, cluster) = ([ObjectReference: Object](), Cluster())
        for _ in 0..<300 {
            var spec: JSON = [
                "rules": [
                    rule(
                        pick("a.t", "*.t", ""), pick("/", "/x", "/x/", "/[xy]"), pick("s", "t"),
                        type: pick("Exact", "Prefix", "ImplementationSpecific"))
                ]
            ]
            if random.chance(1, in: 4) { spec["defaultBackend"] = backend("t") }
            let annotations: [String: String] = pick([:], [:], regex, ["canary": "true"])
            var new: Object = pick(
                ingress(pick("i", "j", "k"), spec, annotations), service(pick("s", "t")),
                ingress(pick("i", "j", "k"), spec), slice(of: pick("s", "t"), port: pick(1, 2)))
            new.metadata["namespace"] = pick("n", "m")
            objects[ObjectReference(new)] = random.chance(1, in: 3) ? nil : new
            cluster.move(to: Array(objects.values))
            let fresh = makePlan(Array(objects.values))
            #expect(Set(cluster.plan.warnings) == Set(fresh.warnings))
            for host in ["a.t", "b.t", "c"] {
                for path in ["/", "/x", "/X", "/xy", "/x/y", "/y"] {
                    let (one, other) = (cluster.plan.backend(host, path), fresh.backend(host, path))
                    #expect(one?.name == other?.name && one?.endpoints == other?.endpoints)
                }
            }
        }
    }
}
