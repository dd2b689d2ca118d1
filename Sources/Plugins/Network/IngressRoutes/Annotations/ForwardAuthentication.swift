package import Basics

package import struct HTTP.HTTPHeaders
import struct NIOCore.ByteBuffer
package import struct Streams.ServerURL

/// The server that `auth-url` asks about each request, and what its answers mean. Pure.
package final class ForwardAuthentication: Sendable {
    package struct Server {
        /// Nil for the host of the request. The client chooses that, so it is never looked up.
        package let url: ServerURL?
        /// Nil for the scheme of the request.
        package let isSecure: Bool?
        let target: RequestTemplate

        /// The host of `url` as rules name it, which is without a final dot.
        package var hostName: String? {
            url.map { String($0.host.dropLast($0.host.last == "." ? 1 : 0)) }
        }
        /// The path of `target`, with its variables as they are.
        package var path: Bytes { Bytes(target.text.prefix { $0 != "?" }.utf8) }

        init?(_ text: String) {
            guard let mark = text.firstRange(of: "://") else { return nil }
            let (scheme, rest) = (String(text[..<mark.lowerBound]), text[mark.upperBound...])
            let authority = String(rest.prefix { $0 != "/" && $0 != "?" })
            let path: Substring = rest.dropFirst(authority.count)
            guard ["http", "https", "$scheme"].contains(scheme), !path.contains("#"),
                let target = RequestTemplate((path.first == "/" ? "" : "/") + String(path))
            else { return nil }
            self.target = target
            isSecure = scheme == "$scheme" ? nil : scheme == "https"
            if ["$host", "$http_host", "$best_http_host", "$server_name"].contains(authority) {
                url = nil
            } else {
                url = ServerURL(authority.lowercased(), defaultScheme: scheme)
                if url == nil || authority.contains(where: { "$@#%".contains($0) }) { return nil }
            }
        }
    }

    private static let headersMax: Int = 64
    /// Those about the body or connection, and those by which a server may learn the URL.
    private static let withheld: Set<String> = HeaderChanges.reserved.union([
        "x-forwarded-uri", "x-forwarded-method",
    ])
    private static let cookieStatuses: Set<Int> = [
        200, 201, 204, 206, 301, 302, 303, 304, 307, 308,
    ]

    package let server: Server
    private let method: String
    private let signIn: Redirect?
    private let returnURL: RequestTemplate?
    private let passedHeaders: [String]
    private let alwaysSetsCookies: Bool
    private let snippet: HeaderSnippet?

    init?(_ reader: inout AnnotationReader) {
        let expected: String = "an HTTP or HTTPS URL with supported variables"
        guard let server = reader.read("auth-url", expecting: expected, Server.init) else {
            return nil
        }
        self.server = server
        method = reader.choice("auth-method", "GET", "HEAD", "POST", "PUT", "OPTIONS") ?? "GET"
        let parameter: String = reader.text("auth-signin-redirect-param", without: " &=#$") ?? "rd"
        signIn = reader.read("auth-signin", expecting: expected) {
            Redirect.signIn($0, parameter: parameter)
        }
        returnURL = reader.read("auth-request-redirect", expecting: expected, RequestTemplate.init)
        alwaysSetsCookies = reader.flag("auth-always-set-cookie") == true
        // The route's own server replaces a global one.
        _ = reader.flag("enable-global-auth")
        let list: String = "at most \(Self.headersMax) names of headers that do not frame a request"
        passedHeaders = reader.read("auth-response-headers", expecting: list, Self.names) ?? []
        // The reader joins lines, but a comment ends with its line.
        let lines: String = reader.peek("auth-snippet") ?? ""
        snippet = reader.read(
            "auth-snippet",
            expecting: "only `proxy_set_header NAME VALUE;` with supported names and variables"
        ) { _ in HeaderSnippet(lines) }
    }

    private static func names(_ text: String) -> [String]? {
        let names: [String]? = try? text.listItems.map {
            try HeaderChanges.checked($0, mayBeHost: false)
        }
        return names.flatMap { $0.count <= headersMax ? Set($0).sorted() : nil }
    }

    /// The request to the server: the client's headers without its body, and what it asks for.
    package func question(about values: RequestTemplate.Values, subject: AuthenticationSubject)
        throws(Refusal) -> RequestHead
    {
        let target: String = try server.target.filled(with: values)
        let host: String =
            server.url.map { $0.host.contains(":") ? "[\($0.host)]" : $0.host } ?? values.head.host
        let asked: String = values.parsed.target
        let own: HTTPHeaders = [
            "host": host, "x-original-url": "\(values.scheme)://\(values.authority)\(asked)",
            "x-original-uri": asked, "x-original-method": values.parsed.method,
            "x-auth-request-redirect": try returnURL?.filled(with: values) ?? asked,
            "x-scheme": values.scheme, "x-sent-from": "nginx-ingress-controller",
            AuthenticationSubject.header: subject.headerValue,
        ]
        var text = ByteBuffer(string: "\(method) \(target) HTTP/1.1\r\n")
        text.writeFields(values.parsed.headers)
        text.removeFields(alike: Self.withheld.union(own.map(\.name)))
        text.writeFields(own)
        if method == "POST" || method == "PUT" { text.writeStaticString("Content-Length: 0\r\n") }
        guard var head = try? RequestHead(text, from: values.origin) else {
            throw Refusal(400, "invalid path")
        }
        head.replace(["x-forwarded-host"], with: ["x-forwarded-host": values.authority])
        try snippet?.apply(to: &head, values)
        return head
    }

    /// Throws the client's answer unless the server's lets it in.
    package func judge(status: Int, _ headers: HTTPHeaders, about values: RequestTemplate.Values)
        throws(Refusal)
    {
        switch status {
        case 200..<300: return
        case 401:
            if let signIn { throw try signIn.answer(values) }
            var refusal = Refusal(401, "authentication is required")
            refusal.headers["www-authenticate"] = headers.joined("www-authenticate")
            throw refusal
        case 403: throw Refusal(403, "the authentication server refuses this request")
        default: throw Refusal(500, "the request to the authentication server ended with \(status)")
        }
    }

    /// The client's own values of these headers are removed even if the server sent none.
    package func pass(_ answer: HTTPHeaders, into request: inout RequestHead) {
        var passed = HTTPHeaders()
        for name in passedHeaders { passed[name] = answer.joined(name) }
        request.replace(passedHeaders, with: passed)
    }

    /// Whether a response with this status carries the server's cookies.
    package func setsCookies(with status: Int) -> Bool {
        alwaysSetsCookies || Self.cookieStatuses.contains(status)
    }
}

extension HTTPHeaders {
    fileprivate func joined(_ name: String) -> String? {
        let values: [String] = all(name).filter { !$0.isEmpty }
        return values.isEmpty ? nil : values.joined(separator: ", ")
    }
}
