package import Basics
import Kinds
import Objects
package import Reconciling

import struct HTTP.HTTPHeaders

/// What the annotations of an Ingress ask of its routes. See docs/reference/ingress-nginx.md.
package final class RoutePolicy: Sendable {
    package struct Login: Equatable {
        package let secret: ObjectReference
        let isMap: Bool
        let realm: String

        package var challenge: Refusal {
            Refusal(
                401, "a user name and password are required",
                headers: ["www-authenticate": "Basic realm=\"\(realm)\""])
        }
    }

    package static var closed: Refusal {
        Refusal(503, "this route is closed; see the events of its Ingress")
    }

    package let rewriteTarget: String?
    package let bodyBytesMax: Int
    /// Nil leaves it to the kind of body.
    package let buffersRequests: Bool?
    package let connectSeconds: Int?
    package let sendSeconds: Int?
    package let readSeconds: Int?
    let backendProtocol: String?
    package let login: Login?
    package let authentication: ForwardAuthentication?
    /// Whether one of a listed address, the password and the authentication server is enough.
    package let satisfiesAny: Bool
    package let backendHost: RequestTemplate?
    let appRoot: Redirect?
    let redirectsFromWWW: Bool
    let passesThrough: Bool
    let schemes: SchemeRule
    /// Whether a restriction of all routes for its hosts cannot be honoured.
    let closesHosts: Bool
    /// Whether a restriction of a controller whose prefixes are plain text cannot be honoured.
    let closesTextPrefixes: Bool
    package let cors: CORSPolicy?
    package let affinity: CookieAffinity?
    private let usesRegex: Bool
    private let rewrites: Bool
    private let redirect: Redirect?
    private let allowed: [IPNetwork]?
    private let denied: [IPNetwork]
    package let isClosed: Bool

    init(_ reader: inout AnnotationReader, namespace: String, hasTLS: Bool, nginxHosts: Set<String>)
    {
        // Also with an invalid value: read as plain text, a pattern would lose its requests.
        let asksForRegex: Bool = reader.has("use-regex") && reader.flag("use-regex") != false
        rewrites = reader.has("rewrite-target")
        redirect = Redirect.ofRoute(&reader)
        rewriteTarget = reader.read("rewrite-target", expecting: "a path, with $1 to $9") {
            PathRewrite.isValid($0) ? $0 : nil
        }
        schemes = SchemeRule(&reader, hasTLS: hasTLS, nginxHosts: nginxHosts)
        appRoot = Redirect.appRoot(&reader)
        redirectsFromWWW = reader.flag("from-to-www-redirect") == true
        backendHost = reader.read(
            "upstream-vhost", expecting: "a host with supported variables", RequestTemplate.init)
        bodyBytesMax = reader.size("proxy-body-size").flatMap { $0 == 0 ? nil : $0 } ?? .max
        buffersRequests = reader.choice("proxy-request-buffering", "on", "off").map { $0 == "on" }
        connectSeconds = reader.number("proxy-connect-timeout", from: 1)
        sendSeconds = reader.number("proxy-send-timeout", from: 1)
        readSeconds = reader.number("proxy-read-timeout", from: 1)
        backendProtocol = reader.choice("backend-protocol", "HTTP", "HTTPS", "GRPC", "GRPCS")
        let older: [IPNetwork]? = reader.ranges("whitelist-source-range")
        allowed = reader.ranges("allowlist-source-range") ?? older
        denied = reader.ranges("denylist-source-range") ?? []
        let asksForSignIn: Bool = reader.has("auth-type") || reader.has("auth-url")
        login = Self.login(&reader, namespace)
        cors = CORSPolicy(&reader)
        affinity = CookieAffinity(&reader)
        authentication = ForwardAuthentication(&reader)
        satisfiesAny = reader.choice("satisfy", "all", "any") == "any" && asksForSignIn
        passesThrough = reader.flag("ssl-passthrough") == true
        if passesThrough, asksForSignIn {
            reader.reject("ssl-passthrough", "would bypass the route's authentication")
        }
        let matcher: String = AnnotationCatalog.traefik + "router.pathmatcher"
        let hasForeignPatterns: Bool =
            reader.peek(matcher) == "PathRegexp" || reader.has("nginx.org/path-regex")
            || reader.peek("haproxy-ingress.github.io/path-type") == "regex"
        if reader.hasValue(matcher) { _ = reader.choice(matcher, "PathPrefix") }
        let lost: [String: AnnotationCatalog.Effect] = reader.lostRestrictions
        isClosed = !lost.isEmpty
        // With F5, the other Ingresses of a host inherit from its master.
        let isMaster: Bool = reader.peek("nginx.org/mergeable-ingress-type") == "master"
        closesHosts = lost.values.contains(.restrictsHost) || isMaster && !lost.isEmpty
        closesTextPrefixes = lost.keys.contains { !$0.hasPrefix(AnnotationCatalog.nginx) }
        usesRegex = asksForRegex || hasForeignPatterns && !lost.isEmpty
    }

    var restrictsAccess: Bool {
        isClosed || login != nil || authentication != nil || allowed != nil || !denied.isEmpty
    }

    /// Whether the route is open to this address.
    package func admits(_ address: IPAddress?) -> Bool {
        guard !isClosed, let address else { return false }
        return !denied.covers(address) && allowed?.covers(address) != false
    }

    /// Whether this address needs no sign-in. Being absent from a denylist is not enough.
    package func exempts(_ address: IPAddress?) -> Bool {
        satisfiesAny && allowed != nil && admits(address)
    }

    func asksForPatterns(path: String) -> Bool { usesRegex || rewrites && rewriteTarget != path }

    /// The proxy's own answer to a request, before its password is looked at.
    package func answer(_ values: RequestTemplate.Values, tlsPort: Int?) throws(Refusal) -> Refusal?
    {
        let (request, parsed, origin) = (values.head, values.parsed, values.origin)
        if isClosed { return Self.closed }
        if schemes.soleScheme == false, origin.isSecure {
            return Refusal(404, "this route's entry points do not include HTTPS")
        }
        if let redirect, cors == nil || parsed.method != "OPTIONS" {
            return try redirect.answer(values)
        }
        guard satisfiesAny || admits(origin.address) else {
            return Refusal(403, "this address may not use the route")
        }
        if !origin.isSecure, schemes.needsTLS(host: request.host),
            !values.backend.answersChallenge(request.path)
        {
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
