import Basics
import Documents
import IngressRoutes
import Kinds
import NIOCore
import Objects
import Reconciling
import Testing

/// What annotations do to the routes of their own Ingress, and to the others of its host.
struct AnnotationTests {
    private static let nginx: String = "nginx.ingress.kubernetes.io/"
    private static let router: String = "traefik.ingress.kubernetes.io/router."

    /// For the host `h`, with a Service of its own name. Keys have their prefixes.
    private func annotated(
        _ name: String, _ path: String, _ annotations: [String: String] = [:],
        in namespace: String = "n"
    ) -> Object {
        var made = ingress(name, ["rules": [rule("h", path, name)]], in: namespace)
        for (key, value) in annotations { made.setAnnotation(key, value) }
        return made
    }

    @Test(
        arguments: [
            (router + "tls.options", "staff", true), (router + "entrypoints", "internal", true),
            (router + "entryPoints", "internal", true), (router + "pathmatcher", "Path", true),
            (router + "priority", "9", false), (router + "middlewares", "", false),
            ("nginx.org/basic-auth-secret", "s", true), ("nginx.com/jwt-key", "s", true),
            ("nginx.org/listen-ports", "81", true), ("nginx.org/hsts", "true", false),
            ("appprotect.f5.com/app-protect-enable", "True", true),
            ("appprotect.f5.com/app-protect-enable", "False", false),
            ("haproxy.org/allow-list", "10.0.0.1", true), ("haproxy.org/check", "true", false),
            ("haproxy-ingress.github.io/oauth", "x", true),
            ("ingress.kubernetes.io/waf", "x", true),
            (nginx + "limit-whitelist", "10.0.0.1", false), (nginx + "auth-cache-key", "k", false),
            (nginx + "basic-auth", "misspelt", true), (nginx + "websockets", "unknown", false),
            (nginx + "auth-url", "http://$http_x/", true),
            (nginx + "auth-url", "http://a.$host", true),
            (nginx + "auth-url", "http://a:99999/", true), (nginx + "auth-signin", "/alone", true),
            (nginx + "permanent-redirect", "/$nothing", true), (nginx + "app-root", "/", false),
        ] as [(String, String, Bool)])
    func `What is not honoured is reported, and closes the route if it restricts`(
        key: String, value: String, closes: Bool
    ) throws {
        let warning = try #require(
            makePlan([annotated("a", "/", [key: value])]).warnings("Unsupported").first)
        #expect(warning.message.contains(key) && warning.message.hasSuffix("is closed") == closes)
    }

    @Test func `A restriction on a Service takes its endpoints from Ingresses`() {
        var guarded = service("a")
        guarded.setAnnotation("traefik.ingress.kubernetes.io/service.middlewares", "staff")
        let plan = makePlan([annotated("a", "/"), guarded, slice(of: "a", port: 2)])
        #expect(plan.backend("h", "/")?.endpoints == [] && plan.warnings("Unsupported").count == 1)
    }

    @Test func `A closed route keeps the requests that its own controller would give it`() {
        let plan = makePlan([
            annotated("a", "/"), annotated("b", "/admin", [Self.router + "middlewares": "staff"]),
        ])
        #expect(["/admin.php", "/other"].map { plan.target("h", $0) } == ["b", "a"])
    }

    @Test(arguments: [nginx + "auth-tls-secret", router + "tls.options"])
    func `A restriction of a host closes its other routes, but no challenge`(key: String) {
        let challenge = "/.well-known/acme-challenge/token"
        let plan = makePlan([
            annotated("a", "/"), annotated("b", "/b", [key: "staff"]), annotated("c", challenge),
        ])
        #expect(["/", "/b", challenge].map { plan.target("h", $0) } == ["closed", "closed", "c"])
    }

    @Test(arguments: [
        ("server-snippet", "deny all;"), ("ssl-passthrough", "true"), ("app-root", "/x"),
    ])
    func `A newer namespace decides nothing for the whole host`(name: String, value: String) {
        let plan = makePlan([
            annotated("a", "/"), annotated("z", "/", [Self.nginx + name: value], in: "z"),
        ])
        #expect(plan.target("h", "/") == "a" && plan.router.passthrough(for: "h") == nil)
    }

    @Test func `No connection is passed around a password`() {
        let passing = annotated("a", "/", [Self.nginx + "ssl-passthrough": "true"])
        #expect(makePlan([passing]).router.passthrough(for: "h") != nil)
        let plan = makePlan([
            passing, annotated("b", "/admin", [Self.nginx + "auth-url": "http://sso"]),
        ])
        #expect(plan.router.passthrough(for: "h") == nil && plan.target("h", "/") == "closed")
    }

    @Test func `Each entry point can have an Ingress of its own`() throws {
        let plan = makePlan(
            ["web", "websecure"].map { annotated($0, "/", [Self.router + "entrypoints": $0]) })
        let names = try [false, true].map {
            try plan.router.route(host: "h", path: Bytes("/x".utf8), isSecure: $0)?.name
        }
        #expect(names == ["n/web:80", "n/websecure:80"] && plan.warnings("RuleConflict").isEmpty)
    }

    @Test(
        arguments: [
            ("", false), ("*", true), ("x, A.b.test", true), ("*.test", true), ("b.test", false),
            ("*.a.b.test", false), ("*.est", false),
        ])
    func `An ExternalName must be on the list of the class`(list: String, isAllowed: Bool) {
        var own = object(.ingressClass, "martlet", ["spec": ["controller": "martlet.io/ingress"]])
        own.setAnnotation("martlet.io/external-names", list)
        let named = object(
            .service, "a", ["spec": ["type": "ExternalName", "externalName": "a.b.test."]])
        #expect(makePlan([own, named, annotated("a", "/")]).warnings.isEmpty == isAllowed)
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `No request makes a template end its line`(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        func text(_ parts: [String]) -> String {
            "/a" + (0..<6).map { _ in parts[random.below(parts.count)] }.joined()
        }
        let plan = makePlan([annotated("a", "/(.*)", [Self.nginx + "use-regex": "true"])])
        let backend = try #require(plan.backend("h", "/a"))
        for _ in 0..<50 {
            let template = try #require(
                RequestTemplate(text(["$1", "$9", "${uri}", "$args", "$request_uri", "?", "/"])))
            let head = try Routes.head(
                "h", text(["%0D%0A", "%20", "%ff", "?", "/", "$uri", "%C3%A4"]))
            let filled = try template.filled(
                with: RequestTemplate.Values(head, from: Routes.origin, to: backend))
            #expect(filled.utf8.allSatisfy { (0x21...0x7e).contains($0) })
        }
    }

    @Test(arguments: [
        "SSL-Client-Verify", "ssl_client_subject_dn", "X-Forwarded-Client-Cert",
        "X-Forwarded-Tls-Client-Cert-Info", "X-SSL-Client-CN",
    ])
    func `A client cannot state its own certificate`(name: String) throws {
        let text = ByteBuffer(string: "GET / HTTP/1.1\r\nHost: h\r\n\(name): forged\r\n\r\n")
        #expect(!String(buffer: try RequestHead(text, from: Routes.origin).text).contains("forged"))
    }
}
