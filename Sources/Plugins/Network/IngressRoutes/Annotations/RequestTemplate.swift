import Basics

package import struct HTTP.HTTPClientRequest

/// The value of an annotation with nginx's variables, such as `https://$host$request_uri`. Pure.
package struct RequestTemplate: Sendable {
    /// What the variables stand for.
    package struct Values {
        package let head: RequestHead
        package let parsed: HTTPClientRequest
        let origin: Origin
        package let backend: Backend

        package init(_ head: RequestHead, from origin: Origin, to backend: Backend) {
            (self.head, self.origin, self.backend) = (head, origin, backend)
            parsed = head.http2Request
        }

        var scheme: String { origin.isSecure ? "https" : "http" }
        var authority: String { parsed.headers["host"] ?? head.host }
        fileprivate var query: String {
            String(
                decoding: parsed.target.utf8.drop { $0 != UInt8(ascii: "?") }.dropFirst(),
                as: UTF8.self)
        }
    }

    private enum Variable: String {
        case scheme, host, uri, args, namespace
        case accessScheme = "pass_access_scheme"
        case serverName = "server_name"
        case authority = "http_host"
        case bestAuthority = "best_http_host"
        case portMark = "is_request_port"
        case requestPort = "request_port"
        case serverPort = "server_port"
        case target = "request_uri"
        case escapedTarget = "escaped_request_uri"
        case method = "request_method"
        case queryMark = "is_args"
        case query = "query_string"
        case client = "remote_addr"
        case ingress = "ingress_name"
        case service = "service_name"
        case servicePort = "service_port"
    }

    static let bytesMax: Int = 65_536

    let text: String

    /// Nil if the text is empty, or has a space or an unknown variable.
    package init?(_ text: String) {
        let isKnown: Bool = Self.pieces(of: text).allSatisfy {
            $0.name.count == 1 && Int($0.name) != nil || Variable(rawValue: $0.name) != nil
        }
        guard isKnown, !text.isEmpty, !text.contains(" ") else { return nil }
        self.text = text
    }

    /// Whatever the request is, the result can stand in a header or a request line.
    package func filled(with values: Values) throws(Refusal) -> String {
        var result = String(text.prefix { $0 != "$" })
        var groups: [Range<Int>?]?
        for (name, rest) in Self.pieces(of: text) {
            if let variable = Variable(rawValue: name) {
                result += Self.value(of: variable, values)
            } else if let number = Int(name) {
                let path: Bytes = values.head.path
                groups =
                    groups ?? String(validating: path, as: UTF8.self).flatMap {
                        values.backend.rewritePattern?.groups(in: $0)
                    } ?? []
                if case let range?? = groups?.dropFirst(number).first {
                    result += PathRewrite.escaped(path[range], inQuery: result.contains("?"))
                }
            }
            result += rest
            guard result.utf8.count <= Self.bytesMax else {
                throw Refusal(414, "the path is too long")
            }
        }
        return result
    }

    /// Each variable with the plain text that follows it.
    private static func pieces(of text: String) -> [(name: String, rest: Substring)] {
        text.split(separator: "$", omittingEmptySubsequences: false).dropFirst().map { part in
            if part.first == "{", let end = part.firstIndex(of: "}") {
                return (String(part[..<end].dropFirst()), part[end...].dropFirst())
            }
            let name: Substring =
                part.first?.isNumber == true
                ? part.prefix(1) : part.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            return (String(name), part[name.endIndex...])
        }
    }

    private static func value(of variable: Variable, _ values: Values) -> String {
        var port: Substring {
            values.authority.dropFirst(values.head.host.count).drop { $0 != ":" }
        }
        return switch variable {
        case .scheme, .accessScheme: values.scheme
        case .host, .serverName: values.head.host
        case .authority, .bestAuthority: values.authority
        case .portMark: String(port.prefix(1))
        case .requestPort: String(port.dropFirst())
        case .serverPort: String(values.origin.publicPort)
        case .target: values.parsed.target
        case .escapedTarget: PercentCoding.encode(values.parsed.target)
        case .method: values.parsed.method
        case .uri: RequestPath.encoded(values.head.path)
        case .queryMark: values.query.isEmpty ? "" : "?"
        case .args, .query: values.query
        case .client: values.origin.address?.description ?? "unknown"
        case .namespace: values.backend.route.namespace
        case .ingress: values.backend.route.ingress
        case .service: values.backend.route.service
        case .servicePort: String(values.backend.name.drop { $0 != ":" }.dropFirst())
        }
    }
}
