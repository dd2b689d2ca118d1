import Basics
import Crypto

import struct HTTP.HTTPHeaders

/// Keeps a client on one endpoint with a cookie.
package struct CookieAffinity: Sendable {
    package let name: String
    private let path: String?
    private let isAlwaysSecure: Bool
    private var attributes: String = "; HttpOnly"

    init?(_ reader: inout AnnotationReader) {
        guard reader.choice("affinity", "cookie") != nil else { return nil }
        _ = reader.choice("affinity-mode", "persistent")
        name = reader.text("session-cookie-name", without: "; ,=") ?? "INGRESSCOOKIE"
        path = reader.text("session-cookie-path", without: ";")
        isAlwaysSecure = reader.flag("session-cookie-secure") == true
        let expires: Int? = reader.number("session-cookie-expires")
        if let age = reader.number("session-cookie-max-age") ?? expires {
            attributes += "; Max-Age=\(age)"
        }
        if let domain = reader.text("session-cookie-domain", without: ";") {
            attributes += "; Domain=\(domain)"
        }
        if let site = reader.choice("session-cookie-samesite", "None", "Lax", "Strict") {
            attributes += "; SameSite=\(site)"
        }
    }

    /// The same on every host.
    static func token(for endpoint: Endpoint) -> String {
        Bytes(SHA256.hash(data: Bytes(endpoint.description.utf8)).prefix(12)).hex
    }

    package func cookie(for endpoint: Endpoint, routePath: String, isTLS: Bool) -> String {
        let isPlain: Bool = routePath.utf8.allSatisfy { $0.isToken || $0 == .slash }
        return "\(name)=\(Self.token(for: endpoint)); Path=\(path ?? (isPlain ? routePath : "/"))"
            + attributes + (isTLS || isAlwaysSecure ? "; Secure" : "")
    }
}

extension HTTPHeaders {
    /// A browser sends one value for each path under which the cookie was set.
    package func cookies(_ name: String) -> [String] {
        all("cookie").flatMap { $0.split { $0 == ";" || $0 == " " } }
            .filter { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }
}
