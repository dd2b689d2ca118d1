/// The annotations that ingress-nginx, Traefik, F5's NGINX controller and both controllers for
/// HAProxy document, by what is lost if one is ignored. Pure.
///
/// A name means the same under every prefix, because the controllers share the older prefix and
/// many names. An entry that ends in `*` stands for a family, and the longest entry decides.
enum AnnotationCatalog {
    enum Effect: Sendable {
        /// The same clients reach the same backends without it.
        case tuning
        /// It may keep clients from the routes of its Ingress, or those from a false backend.
        case restrictsRoute
        /// It may also keep clients from other Ingresses' routes for the same hosts.
        case restrictsHost
    }

    static let nginx: String = "nginx.ingress.kubernetes.io/"
    static let traefik: String = "traefik.ingress.kubernetes.io/"
    /// Of the controllers that also read the annotations of Services.
    static let servicePrefixes: [String] = [
        traefik, "ingress.kubernetes.io/", "haproxy.org/", "haproxy.com/",
        "haproxy-ingress.github.io/",
    ]
    static let prefixes: [String] =
        servicePrefixes + [
            nginx, "nginx.org/", "nginx.com/", "appprotect.f5.com/", "appprotectdos.f5.com/",
        ]

    private static let ofNginx: [Effect: String] = [
        .restrictsHost: "auth-tls-* server-snippet ssl-passthrough",
        .restrictsRoute: """
        allowlist-* auth-* configuration-snippet denylist-* enable-global-auth enable-modsecurity
        enable-owasp-core-rules modsecurity-* permanent-redirect proxy-ssl-verify stream-snippet
        temporal-redirect whitelist-*
        """,
        .tuning: """
        affinity* app-root auth-always-set-cookie auth-cache-* auth-keepalive* backend-protocol
        canary* client-body-buffer-size connection-proxy-header cors-* custom-headers
        custom-http-errors default-backend disable-proxy-intercept-errors enable-access-log
        enable-cors enable-opentelemetry enable-rewrite-log fastcgi-* force-ssl-redirect
        from-to-www-redirect http2-push-preload limit-* load-balance mirror-* opentelemetry-*
        permanent-redirect-code preserve-trailing-slash proxy-* relative-redirects rewrite-target
        satisfy server-alias* service-upstream session-cookie-* ssl-cipher*
        ssl-prefer-server-ciphers ssl-redirect* temporal-redirect-code upstream-*
        use-port-in-redirects use-regex x-forwarded-prefix
        """,
    ]
    private static let ofTraefik: [Effect: String] = [
        .restrictsHost: "router.tls.options",
        .restrictsRoute: """
        allowed-hosts frontend-entry-points router.entrypoints router.middlewares
        router.pathmatcher router.tls service.middlewares
        """,
        .tuning: """
        router.observability.* router.priority router.rulesyntax router.tls.certresolver
        router.tls.domains.* service.nativelb service.nodeportlb service.passhostheader
        service.serversscheme service.serverstransport service.sticky.*
        """,
    ]
    private static let ofF5: [Effect: String] = [
        .restrictsHost: "server-snippets",
        .restrictsRoute: """
        app-protect-* basic-auth-* jwt-* listen-ports* location-snippets policies
        """,
        .tuning: """
        add-header* app-protect-security-log* client-max-body-size fail-timeout grpc-services
        health-check* hsts* http-redirect-code keepalive lb-method max-conns max-fails
        mergeable-ingress-type path-regex redirect-to-https rewrites server-tokens slow-start
        ssl-services sticky-cookie-services use-cluster-ip websocket-services
        """,
    ]
    private static let ofHAProxy: [Effect: String] = [
        .restrictsHost: "client-ca frontend-config-snippet",
        .restrictsRoute: """
        allow-list backend-config-snippet bind-* blacklist config-* cr-backend deny-list
        http-frontend http-header-match* http-passthrough http-ports-local oauth* redirect-to
        request-redirect route-acl secure-verify-* server-ca tcp-service-port waf whitelist
        """,
        .tuning: """
        acme-* agent-check-* assign-backend-server-id backend-check-interval backend-server-*
        balance-algorithm blue-green-* cert-signer check check-* cookie-persistence*
        dynamic-scaling fcgi-app forwarded-for headers http-response-* initial-weight
        maxconn-server maxqueue-server path-rewrite path-type peers-table pod-maxconn rate-limit-*
        redirect-from* redirect-to-code request-* response-* scale-server-slots secure-backends
        secure-crt-secret secure-sni send-proxy-protocol server-crt server-proto server-ssl
        set-host slots-min-free source-address-intf src-ip-header ssl-always-* ssl-fingerprint-*
        ssl-options-* ssl-passthrough-http-port standalone-backend tcp-service-* timeout-* tls-alpn
        use-forwarded-proto use-proxy-protocol use-resolver var-namespace waf-mode
        """,
    ]

    /// The longest first.
    private static let entries: [(name: Substring, effect: Effect)] =
        [ofNginx, ofTraefik, ofF5, ofHAProxy].joined()
        .flatMap { effect, names in names.split(whereSeparator: \.isWhitespace).map { ($0, effect) }
        }
        .sorted { $0.name.count > $1.name.count }

    /// A name that no controller documents may be a misspelt restriction, or a newer one.
    private static let suspectWords: Set<Substring> = [
        "auth", "allowlist", "whitelist", "denylist", "blacklist", "snippet", "snippets",
        "modsecurity", "owasp", "middleware", "middlewares", "passthrough", "verify",
    ]

    /// Nil for a name that none of the controllers documents.
    static func documentedEffect(of key: String) -> Effect? {
        let name: String = name(of: key)
        return entries.first {
            $0.name.last == "*" ? name.hasPrefix($0.name.dropLast()) : $0.name == name
        }?.effect
    }

    /// What is lost by ignoring an annotation with one of the `prefixes`. A nil value is invalid.
    static func effect(of key: String, value: String?) -> Effect {
        if ["false", "off", ""].contains(value?.lowercased()) { return .tuning }
        if let effect = documentedEffect(of: key) { return effect }
        return suspectWords.isDisjoint(with: name(of: key).split { !$0.isLetter })
            ? .tuning : .restrictsRoute
    }

    /// Traefik ignores the case of names.
    private static func name(of key: String) -> String {
        key.drop { $0 != "/" }.dropFirst().lowercased()
    }
}
