import Basics
import Documents
import IngressRoutes
import Reconciling
import Testing

/// A restricted rule must get every request that it gets in ingress-nginx.
struct NginxMatchingTests {
    private static let any = "ImplementationSpecific"
    private let office = ["allowlist-source-range": "203.0.113.0/24"]

    @Test(
        arguments: [
            ("/admin", any, "/admin.php", true), ("/admin", any, "/Admin", false),
            ("/admin/", any, "/admin", true), ("/admin/", any, "/admin.php", false),
            ("/admin", "Prefix", "/admin.php", false), ("/admin", "Prefix", "/admin/x", true),
            ("/admin/", "Exact", "/admin", true), ("/admin", "Exact", "/admin/x", false),
            ("/v[0-9]", any, "/v1", false),
        ] as [(String, String, String, Bool)])
    func `Without patterns, a path of no particular type is a string prefix`(
        text: String, type: String, path: String, isGuarded: Bool
    ) {
        let plan = makePlan([
            ingress("a", ["rules": [rule("h", "/", "open")]]),
            ingress("b", ["rules": [rule("h", text, "guarded", type: type)]], office),
        ])
        #expect(plan.target("h", path) == (isGuarded ? "guarded" : "open"))
    }

    @Test(
        arguments: [
            ("/admin", any, "/Admin/page"), ("/admin", "Prefix", "/ADMIN.php"),
            ("/admin", "Exact", "/admin/x"), ("/api/v[0-9]+/internal", any, "/api/v1/internal"),
            ("/a.php", "Prefix", "/a/php"), ("/admin$", any, "/admin\n"),
        ] as [(String, String, String)], [["rewrite-target": "/$1"], ["use-regex": "true"]])
    func `One Ingress makes patterns of all paths of its host`(
        sample: (text: String, type: String, path: String), annotations: [String: String]
    ) {
        let open = ingress("a", ["rules": [rule("h", "/(.*)", "open")]], annotations)
        let rules = ["h", "other"].map { rule($0, sample.text, "guarded", type: sample.type) }
        for namespace in ["n", "m"] {
            let plan = makePlan([
                open, ingress("b", ["rules": .array(rules)], office, in: namespace),
            ])
            #expect(plan.target("h", sample.path) == "guarded")
            #expect(plan.target("h", "/index.html") == "open")
            #expect(plan.target("other", sample.path) == nil)
        }
    }

    @Test func `A rewrite to the path itself makes no patterns`() {
        let plan = makePlan([
            ingress("a", ["rules": [rule("h", "/", "root")]], ["rewrite-target": "/"]),
            ingress("b", ["rules": [rule("h", "/app", "app")]]),
        ])
        #expect(plan.target("h", "/apple") == "root")
    }

    @Test func `An Exact rule keeps its path beside an older Prefix rule`() {
        let plan = makePlan([
            ingress("a", ["rules": [rule("h", "/x", "below")]]),
            ingress("b", ["rules": [rule("h", "/x", "exact", type: "Exact")]], office),
            ingress("c", ["rules": [rule("h", "/y", "y")]], ["use-regex": "true"]),
        ])
        #expect(
            ["/x", "/X.php", "/x/1"].map { plan.target("h", $0) } == ["exact", "exact", "below"])
    }

    @Test func `A path that is no valid pattern closes only on a host with patterns`() {
        let plain = ingress("a", ["rules": [rule("h", "/a/(b", "plain")]])
        #expect(makePlan([plain]).target("h", "/a/(b") == "plain")
        let plan = makePlan([
            plain, ingress("b", ["rules": [rule("h", "/", "open")]], ["use-regex": "true"]),
        ])
        #expect(plan.target("h", "/a/c") == "closed")
        #expect(plan.warnings("Unsupported").map(\.regarding.name) == ["a"])
    }
}
