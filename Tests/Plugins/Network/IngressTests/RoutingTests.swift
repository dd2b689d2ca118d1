import Basics
import Documents
import IngressRoutes
import Kinds
import Objects
import Reconciling
import Streams
import Testing

struct RoutingTests {
    @Test(
        arguments: [
            ("a.test", "/foo", "exact"), ("a.test", "/foo/", "foo"), ("a.test", "/foo/x", "foo"),
            ("a.test", "/foo/bar", "bar"), ("a.test", "/foo/barx", "foo"),
            ("a.test", "/foobar", "wild"), ("a.test", "/FOO", "wild"), ("b.test", "/foo", "wild"),
            ("x.b.test", "/", nil), ("test", "/", nil), (".test", "/", nil),
            ("other", "/any/x", "any"), ("other", "/dir/", "dir"), ("other", "/dir", nil),
        ] as [(String, String, String?)])
    func `The most specific host and path win`(host: String, path: String, expected: String?) {
        let rules = [
            rule("", "/any", "any", type: "ImplementationSpecific"), rule("*.test", "/", "wild"),
            rule("a.test", "/foo", "foo"), rule("a.test", "/foo/bar/", "bar"),
            rule("a.test", "/foo", "exact", type: "Exact"), rule("", "/dir/", "dir", type: "Exact"),
        ]
        for order in [rules, rules.reversed()] {
            let plan = makePlan([ingress("i", ["rules": .array(order)])])
            #expect(plan.target(host, path) == expected)
        }
    }

    @Test func `A default backend serves its own hosts, and others if nobody else does`() {
        let own = ingress("a", ["rules": [rule("a", "/x", "x")], "defaultBackend": backend("own")])
        #expect(makePlan([own]).target("b", "/") == "own")
        let plan = makePlan([own, ingress("b", ["defaultBackend": backend("all")])])
        #expect(plan.target("a", "/x") == "x")
        #expect(plan.target("a", "/") == "own")
        #expect(plan.target("b", "/") == "all")
    }

    @Test func `The older Ingress wins a conflict`() {
        var new = ingress("a", ["rules": [rule("h", "/x/", "new")]])
        new.metadata["creationTimestamp"] = "2026-01-01T00:00:00Z"
        let plan = makePlan([new, ingress("b", ["rules": [rule("h", "/x", "old")]])])
        #expect(plan.target("h", "/x") == "old")
        #expect(plan.warnings.filter { $0.reason == "RuleConflict" }.map(\.regarding.name) == ["a"])
    }

    @Test func `Ingresses of other controllers are left alone`() {
        var annotated = ingress("annotated", [:])
        annotated.setAnnotation("kubernetes.io/ingress.class", "nginx")
        var objects = [
            object(.ingressClass, "alias", ["spec": ["controller": "martlet.io/ingress"]]),
            object(.ingressClass, "foreign", ["spec": ["controller": "example.com/other"]]),
            ingress("none", [:]), annotated,
        ]
        for name in ["alias", "foreign", "martlet", "unknown"] {
            objects.append(ingress(name, ["ingressClassName": .string(name)]))
        }
        var cluster = Cluster()
        #expect(cluster.move(to: objects).map(\.servedNames) == [["alias", "martlet", "none"]])
    }

    @Test func `Terminating endpoints serve only when none is ready`() {
        let ending: JSON = ["ready": false, "serving": true, "terminating": true]
        var objects = [
            ingress("i", ["defaultBackend": backend("s", port: ["name": "web"])]), service("s"),
            slice(of: "s", port: 2, conditions: ["ready": false]), slice(of: "s", port: 70_000),
            slice(of: "s", port: 3, conditions: ending), slice(of: "t", port: 5),
        ]
        #expect(makePlan(objects).backend("h", "/")?.endpoints.map(\.port) == [3])
        objects.append(slice(of: "s", port: 4))
        #expect(makePlan(objects).backend("h", "/")?.endpoints.map(\.port) == [4])
    }

    @Test func `Loopback endpoints and slices of names are not used`() {
        let objects = [ingress("i", ["defaultBackend": backend("s")]), service("s")]
        var local = slice(of: "s", port: 2)
        let plan = makePlan(objects + [local], rule: DialRule(exempt: []))
        #expect(plan.backend("h", "/")?.endpoints == [])
        #expect(plan.warnings.map(\.reason) == ["ForbiddenEndpoint"])
        local.json["addressType"] = "FQDN"
        #expect(makePlan(objects + [local]).backend("h", "/")?.endpoints == [])
    }

    @Test func `Each problem is named`() {
        let rules: JSON = [rule("a", "/", "gone"), rule("b", "/", "s"), rule("c", "/", "tls")]
        var broken = ingress(
            "i", ["rules": rules, "defaultBackend": backend("s", port: ["number": 81])])
        broken.setAnnotation("nginx.ingress.kubernetes.io/limit-rps", "5")
        let plan = makePlan([broken, service("s"), service("tls", appProtocol: "https")])
        let expected = [
            "annotation nginx.ingress.kubernetes.io/limit-rps has no effect",
            "Service \"gone\" not found", "Service \"s\" has no ready endpoints for port 80",
            "Service \"tls\" has no ready endpoints for port 80",
            "Service \"s\" has no TCP port 81",
        ]
        #expect(plan.warnings.map(\.message) == expected)
    }

    @Test(
        arguments: [
            ("/admin/(?!open)", "/ADMIN/x", true), ("/admin/(?!open)", "/other", false),
            ("/admins?(?!x)", "/admin", true), ("/a(?!x)|/b", "/b", true),
            ("/a(/|$)(?!x)", "/b", false), ("/a[(](?!x)|/b", "/b", true), ("/(", "/b", true),
        ] as [(String, String, Bool)])
    func `An invalid pattern closes what it might match`(
        pattern: String, path: String, isClosed: Bool
    ) throws {
        var guarded = ingress("a", ["rules": [rule("h", pattern, "guarded")]])
        guarded.setAnnotation("nginx.ingress.kubernetes.io/use-regex", "true")
        let plan = makePlan([guarded, ingress("b", ["rules": [rule("h", "/", "open")]])])
        #expect(try #require(plan.backend("h", path)).isClosed == isClosed)
    }

    @Test(arguments: ["use-regex", "rewrite-target"])
    func `A pattern stays one beside an invalid annotation`(name: String) {
        var guarded = ingress("a", ["rules": [rule("h", "/a/(.*)", "guarded")]])
        guarded.setAnnotation("nginx.ingress.kubernetes.io/" + name, "$bad value")
        #expect(makePlan([guarded]).target("h", "/a/b") == "guarded")
    }

    @Test func `Only changes to backends need a new plan`() {
        var cluster = Cluster()
        let plan = cluster.move(to: [ingress("i", ["defaultBackend": backend("s")])])[0]
        let (used, unused) = (slice(of: "s", port: 2), slice(of: "t", port: 2))
        #expect(plan.isAffected(by: Change(old: nil, new: service("s"))))
        #expect(plan.isAffected(by: Change(old: used, new: unused)))
        #expect(!plan.isAffected(by: Change(old: nil, new: service("t"))))
        #expect(!plan.isAffected(by: Change(old: unused, new: nil)))
    }

    @Test(
        arguments: [
            ("/a//b/./c/", "/a/b/c/"), ("/public/%2e%2E/admin", "/admin"), ("/a/..", "/"),
            ("/a%2fb", "/a/b"), ("/.well-known/...", "/.well-known/..."), ("/%252e", "/%2e"),
            ("/..", nil), ("/%", nil), ("/%zz", nil), ("/%00", nil),
        ] as [(String, String?)])
    func `Paths are normalized`(path: String, expected: String?) {
        #expect(normalizedPath(Bytes(path.utf8)) == expected.map { Bytes($0.utf8) })
    }
}
