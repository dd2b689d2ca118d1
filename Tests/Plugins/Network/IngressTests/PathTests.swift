import Basics
import Documents
import IngressRoutes
import NIOCore
import Objects
import Testing

/// The path that is matched is the path that is forwarded.
struct PathTests {
    private static let prefixes = ["root": "/", "admin": "/admin", "open": "/admin/open"]

    private func routes(ofGateway: Bool) -> Routes {
        Routes(
            ofGateway
                ? [gateway("g")] + Self.prefixes.map { route($0, on: "g", paths: [$1]) }
                : Self.prefixes.map { ingress($0, ["rules": [rule("h", $1, $0)]]) })
    }

    private func forwarded(_ target: String, _ routes: Routes) -> String? {
        guard let head = try? Routes.head("h", target) else { return nil }
        let text = String(buffer: routes.unambiguous(head, from: Routes.origin).text)
        return String(text.split(separator: " ")[1])
    }

    @Test(
        arguments: [
            ("/admin/..%2Fpublic?a=/../%2F", "/public?a=/../%2F"), ("/admin/%2e%2e/x", "/x"),
            ("/admin/../a%20b", "/a%20b"), ("/admin/open%2Fx", "/admin/open/x"),
            ("/admin//open", "/admin/open"), ("/admin/%6fpen", "/admin/open"),
            ("//x/admin", "/x/admin"), ("/admin\\x", "/admin%5Cx"), ("/./%252e", "/%252e"),
            ("/admin/a%2Fb", "/admin/a%2Fb"), ("/x/http://y/%7E", "/x/http://y/%7E"),
            ("/.well-known/a%c3%a9", "/.well-known/a%c3%a9"), ("/x/..;/admin", nil),
            ("/x/..\\admin", nil), ("/x/..%5Cadmin", nil),
        ] as [(String, String?)], [false, true])
    func `A path is rewritten only if a backend could read another rule in it`(
        sample: (sent: String, expected: String?), ofGateway: Bool
    ) {
        #expect(forwarded(sample.sent, routes(ofGateway: ofGateway)) == sample.expected)
    }

    @Test(arguments: [false, true])
    func `Every way to read a forwarded path gives the chosen rule`(ofGateway: Bool) throws {
        let routes = routes(ofGateway: ofGateway)
        let names = ["admin", "admin", "%61dmin", "open", "op%65n", "x", "", ".", "..", "%2e."]
        var random = SeededRandom(seed: 3)
        var checked = 0
        for _ in 0..<1000 {
            var target = "/" + names[random.below(names.count)]
            for _ in 0..<random.below(4) {
                target += (random.chance(1, in: 4) ? "%2F" : "/") + names[random.below(names.count)]
            }
            guard let sent = forwarded(target, routes) else { continue }
            let chosen = try routes.answer("h", target)
            for habits in 0..<8 {
                var path = sent
                if habits & 1 != 0 { path = path.replacing("%2F", with: "/") }
                if habits & 2 != 0 {
                    for (escape, plain) in [("%61", "a"), ("%65", "e"), ("%2e", ".")] {
                        path = path.replacing(escape, with: plain)
                    }
                }
                let parts = path.dropFirst().split(
                    separator: "/", omittingEmptySubsequences: habits & 4 != 0)
                let read =
                    parts.starts(with: ["admin", "open"])
                    ? "open" : parts.first == "admin" ? "admin" : "root"
                #expect(read == chosen && !parts.contains(".."), "\(target) as \(sent)")
            }
            checked += 1
        }
        #expect(checked > 500)
    }

    @Test func `A line feed neither evades a pattern nor passes as its end`() throws {
        let gateways = Routes([
            gateway("g"), route("open", on: "g"),
            route("guarded", on: "g", paths: ["/admin/.*"], type: "RegularExpression"),
        ])
        #expect(try gateways.answer("h", "/admin/a%0Ab") == "guarded")
        let ingresses = Routes([
            ingress("a", ["rules": [rule("h", "/admin/open$", "open")]], ["use-regex": "true"]),
            ingress(
                "b", ["rules": [rule("h", "/admin/.*", "guarded")]],
                ["allowlist-source-range": "10.0.0.0/8"]),
        ])
        #expect(try ingresses.answer("h", "/admin/open") == "open")
        #expect(try ingresses.answer("h", "/admin/open%0A") == "guarded")
    }
}
