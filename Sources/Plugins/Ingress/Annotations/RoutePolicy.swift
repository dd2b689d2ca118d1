import Basics
import HTTP
import Kinds
import Objects
import Reconciling

/// What the annotations of an Ingress ask of its routes. See docs/guides/ingress-nginx.md.
final class RoutePolicy: Sendable {
    struct Login: Equatable {
        let secret: ObjectReference
        let isMap: Bool
        let realm: String
    }

    static var closed: Refusal {
        Refusal(503, "this route is closed; see the events of its Ingress")
    }

    let rewriteTarget: String?
    let bodyBytesMax: Int
    let connectSeconds: Int?
    let sendSeconds: Int?
    let readSeconds: Int?
    let backendProtocol: String?
    let login: Login?
    let cors: CORSPolicy?
    let affinity: CookieAffinity?
    private let usesRegex: Bool
    private let rewrites: Bool
    private let redirectsToTLS: Bool
    private let allowed: [IPNetwork]?
    private let denied: [IPNetwork]
    private let isClosed: Bool

    init(_ reader: inout AnnotationReader, namespace: String, hasTLS: Bool) {
        // Also with an invalid value: read as plain text, a pattern would lose its requests.
        usesRegex = reader.has("use-regex") && reader.flag("use-regex") != false
        rewrites = reader.has("rewrite-target")
        rewriteTarget = reader.read("rewrite-target", expecting: "a path, with $1 to $9") {
            PathRewrite.isValid($0) ? $0 : nil
        }
        let isForced: Bool = reader.flag("force-ssl-redirect") == true
        redirectsToTLS = reader.flag("ssl-redirect") == true && hasTLS || isForced
        bodyBytesMax = reader.size("proxy-body-size").flatMap { $0 == 0 ? nil : $0 } ?? .max
        connectSeconds = reader.number("proxy-connect-timeout", from: 1)
        sendSeconds = reader.number("proxy-send-timeout", from: 1)
        readSeconds = reader.number("proxy-read-timeout", from: 1)
        backendProtocol = reader.choice("backend-protocol", "HTTP", "HTTPS", "GRPC", "GRPCS")
        let older: [IPNetwork]? = reader.ranges("whitelist-source-range")
        allowed = reader.ranges("allowlist-source-range") ?? older
        denied = reader.ranges("denylist-source-range") ?? []
        login = Self.login(&reader, namespace)
        cors = CORSPolicy(&reader)
        affinity = CookieAffinity(&reader)
        isClosed = reader.closesRoute
    }

    var restrictsAccess: Bool { isClosed || login != nil || allowed != nil || !denied.isEmpty }

    func asksForPatterns(path: String) -> Bool { usesRegex || rewrites && rewriteTarget != path }

    /// The proxy's own answer to a request, before its password is looked at.
    func answer(
        to request: RequestHead, _ parsed: HTTPClientRequest, from origin: Origin, tlsPort: Int?
    ) -> Refusal? {
        if isClosed { return Self.closed }
        guard let client = origin.address, !denied.contains(where: { $0.contains(client) }),
            allowed?.contains(where: { $0.contains(client) }) ?? true
        else { return Refusal(403, "this address may not use the route") }
        if redirectsToTLS, !origin.isSecure {
            // A client that used the default port came through something that forwards 443 too.
            let namesPort: Bool =
                parsed.headers["host"]?.dropFirst(request.host.count)
                .contains(":") == true
            let port: String = (namesPort ? tlsPort : nil).map { ":\($0)" } ?? ""
            let location: String = "https://\(request.host)\(port)\(parsed.target)"
            return Refusal(308, "use HTTPS", headers: ["location": location])
        }
        if cors != nil, parsed.method == "OPTIONS" { return Refusal(204, "") }
        if case .length(let length) = request.framing, length > bodyBytesMax { return .tooLarge }
        return nil
    }

    private static func login(_ reader: inout AnnotationReader, _ namespace: String) -> Login? {
        guard reader.choice("auth-type", "basic") != nil else { return nil }
        let realm: String = reader.text("auth-realm", without: "\"\\") ?? ""
        let isMap: Bool = reader.choice("auth-secret-type", "auth-file", "auth-map") == "auth-map"
        guard let name = reader.text("auth-secret")?.trimmingPrefix(namespace + "/"),
            NameRules.dnsSubdomain(String(name)).isEmpty
        else {
            reader.reject("auth-secret", "must name a Secret in namespace \(namespace)")
            return nil
        }
        return Login(
            secret: ObjectReference(.secret, namespace: namespace, name: String(name)),
            isMap: isMap, realm: realm)
    }
}
