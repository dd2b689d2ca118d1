/// Whether a route is served with TLS, without it, or both ways.
enum SchemeRule: Sendable {
    case both
    case redirectsToTLS
    /// The default of ingress-nginx, for the hosts that have a certificate.
    case redirectsHostsToTLS(Set<String>)
    /// Another Ingress may serve the same path the other way.
    case only(isSecure: Bool)

    /// Traefik's usual names for the public ports, with whether they have TLS.
    private static let entryPoints: [String: Bool] = [
        "web": false, "http": false, "websecure": true, "https": true,
    ]

    /// - Parameter nginxHosts: those with a certificate, if the Ingress is meant for nginx.
    init(_ reader: inout AnnotationReader, hasTLS: Bool, nginxHosts: Set<String>) {
        // Charts set several of these, and their users change only that of ingress-nginx.
        func first(_ names: String...) -> Bool? {
            names.compactMap { reader.flag($0) }.first
        }
        let isForced: Bool? = first(
            "force-ssl-redirect", "ingress.kubernetes.io/force-ssl-redirect",
            "nginx.org/redirect-to-https", "haproxy.org/ssl-redirect", "haproxy.com/ssl-redirect")
        let isAsked: Bool? = first(
            "ssl-redirect", "ingress.kubernetes.io/ssl-redirect", "nginx.org/ssl-redirect",
            "haproxy-ingress.github.io/ssl-redirect")
        let only: Bool? = Self.traefikScheme(&reader)
        let redirects: Bool = isForced == true || isAsked == true && hasTLS
        let usual: SchemeRule =
            isAsked == nil && !nginxHosts.isEmpty ? .redirectsHostsToTLS(nginxHosts) : .both
        self = redirects && only != true ? .redirectsToTLS : only.map(Self.only) ?? usual
    }

    /// Whether the only scheme that the route takes is the secure one; nil if it takes both.
    var soleScheme: Bool? { if case .only(let isSecure) = self { isSecure } else { nil } }

    func needsTLS(host: String) -> Bool {
        switch self {
        case .both: false
        case .redirectsToTLS: true
        case .redirectsHostsToTLS(let hosts):
            hosts.contains(host) || hosts.contains("")
                || wildcard(covering: host).map(hosts.contains) == true
        case .only(let isSecure): isSecure
        }
    }

    private static func traefikScheme(_ reader: inout AnnotationReader) -> Bool? {
        let router: String = AnnotationCatalog.traefik + "router."
        let asksForTLS: Bool? = reader.read(router + "tls", expecting: "true or false") {
            $0.isEmpty ? true : Bool($0.lowercased())
        }
        let needsTLS: Bool = asksForTLS ?? reader.has(prefix: router + "tls.")
        let schemes: Set<Bool>? = reader.read(
            router + "entrypoints",
            expecting: needsTLS ? "a list with websecure" : "a list with web or websecure"
        ) { text in
            if text.isEmpty { return [false, true] }
            let named = Set(text.listItems.compactMap { entryPoints[$0] })
            return named.contains { $0 || !needsTLS } ? named : nil
        }
        if needsTLS { return true }
        return schemes?.count == 1 ? schemes?.first : nil
    }
}
