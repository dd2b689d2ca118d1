package import Basics
package import Documents
import GatewayKinds

package import struct HTTP.HTTPClientRequest
package import struct HTTP.HTTPHeaders

/// A `backendRef`.
package struct BackendReference: Sendable {
    let target: GatewayAPI.Reference
    let port: Int?
    /// In `GatewayRouter.backends`. Nil until it is resolved, and if it is invalid.
    package var id: Int?

    init(_ json: JSON, namespace: String) {
        target = GatewayAPI.Reference(json, kind: "Service", namespace: namespace)
        port = json.number("port")
    }
}

/// The `filters` of a rule or of one of its backends.
package struct RouteFilters: Sendable {
    package struct Mirror: Sendable {
        package var backend: BackendReference
        /// Of the requests, from 0 to 1.
        package let share: Double
    }

    package private(set) var requestHeaders: [HeaderChanges] = []
    package private(set) var responseHeaders: [HeaderChanges] = []
    package private(set) var redirect: Relocation?
    package private(set) var rewrite: Relocation?
    package private(set) var cors: CrossOriginFilter?
    package var mirrors: [Mirror] = []

    /// Nil if there are none.
    init?(_ items: [JSON], namespace: String) throws(Fault) {
        if items.isEmpty { return nil }
        for item in items {
            func part(_ key: String) throws(Fault) -> JSON {
                guard let json = item[key] else { throw .unsupported("a filter lacks \(key)") }
                return json
            }
            switch item.text("type") {
            case "RequestHeaderModifier":
                requestHeaders.append(try HeaderChanges(part("requestHeaderModifier")))
            case "ResponseHeaderModifier":
                responseHeaders.append(try HeaderChanges(part("responseHeaderModifier")))
            case "RequestRedirect": redirect = try Relocation(part("requestRedirect"))
            case "URLRewrite": rewrite = try Relocation(part("urlRewrite"))
            case "CORS": cors = try CrossOriginFilter(part("cors"))
            case "RequestMirror": mirrors.append(try Self.mirror(part("requestMirror"), namespace))
            case "ExtensionRef":
                let kind: String = try part("extensionRef").text("kind")
                throw Fault("InvalidKind", "filters of kind \(kind) are not supported")
            case let type: throw .unsupported("filters of type \(type) are not supported")
            }
        }
        guard redirect == nil || rewrite == nil else {
            throw Fault("IncompatibleFilters", "a redirect cannot be combined with a rewrite")
        }
    }

    /// Whether a rule or one of its backends has a filter that may keep clients out.
    static func hasGuard(rule: JSON) -> Bool {
        ([rule] + rule.items("backendRefs")).flatMap { $0.items("filters") }.contains {
            ["ExtensionRef", "ExternalAuth"].contains($0.text("type"))
        }
    }

    private static func mirror(_ json: JSON, _ namespace: String) -> Mirror {
        let part: Int = json["fraction"]?.number("numerator") ?? json.number("percent") ?? 100
        let whole: Int = json["fraction"]?.number("denominator") ?? 100
        return Mirror(
            backend: BackendReference(json["backendRef"] ?? [:], namespace: namespace),
            share: Double(part) / Double(max(whole, 1)))
    }
}

/// A header modifier. It can neither add a line of its own nor change how a message is framed.
package struct HeaderChanges: Sendable {
    static let reserved: Set<String> = [
        "connection", "content-length", "expect", "keep-alive", "proxy-connection", "te",
        "transfer-encoding", "upgrade",
    ]

    /// In lower case. Includes those that are set.
    private(set) var removed: Set<String> = []
    package private(set) var added: HTTPHeaders = [:]

    package init(setHost host: String) {
        removed = ["host"]
        added = ["host": host]
    }

    package init(_ json: JSON) throws(Fault) {
        for name in json.texts("remove") {
            removed.insert(try Self.checked(name, mayBeHost: false))
        }
        for (action, isSet) in [("set", true), ("add", false)] {
            var seen: Set<String> = []
            for item in json.items(action) {
                let name: String = try Self.checked(item.text("name"), mayBeHost: isSet)
                guard seen.insert(name).inserted else { continue }
                if isSet { removed.insert(name) }
                added.add(name, try Self.checked(value: item.text("value"), of: name))
            }
        }
    }

    static func checked(value: String, of name: String) throws(Fault) -> String {
        guard value.utf8.allSatisfy({ $0 >= 0x20 ? $0 != 0x7f : $0 == 0x09 }) else {
            throw .unsupported("the value for the header \(name) has a control character")
        }
        let trimmed: [UInt8] = value.utf8.reversed().drop(while: \.isBlank).reversed()
        return String(decoding: trimmed.drop(while: \.isBlank), as: UTF8.self)
    }

    static func checked(_ given: String, mayBeHost: Bool) throws(Fault) -> String {
        let name: String = given.lowercased()
        guard !given.isEmpty, given.utf8.allSatisfy(\.isToken), !reserved.contains(name),
            mayBeHost || name != "host"
        else { throw .unsupported("the header \(given) cannot be changed") }
        return name
    }
}

/// A redirect or a rewrite.
package struct Relocation: Sendable {
    package let hostname: String?
    package let status: Int
    private let scheme: String?
    private let port: Int?
    private let replacement: String?
    let replacesPrefix: Bool

    init(_ json: JSON) throws(Fault) {
        hostname = json["hostname"]?.stringValue
        scheme = json["scheme"]?.stringValue
        port = json.number("port")
        status = json.number("statusCode") ?? 302
        let type: String? = json["path"]?.text("type")
        replacesPrefix = type == "ReplacePrefixMatch"
        replacement = json["path"]?.text(replacesPrefix ? "replacePrefixMatch" : "replaceFullPath")
        guard type == nil || replacesPrefix || type == "ReplaceFullPath" else {
            throw .unsupported("unknown path modifier \(type ?? "")")
        }
        let isPath: Bool = (replacement ?? "").utf8.allSatisfy {
            (0x21...0x7e).contains($0) && !"?#".utf8.contains($0)
        }
        guard isPath else { throw .unsupported("the new path has characters that need escaping") }
        guard hostname?.isEmpty != true, (hostname ?? "").utf8.allSatisfy(\.isToken),
            [nil, "http", "https"].contains(scheme), (1...65_535).contains(port ?? 1),
            [301, 302, 303, 307, 308].contains(status)
        else { throw .unsupported("invalid hostname, scheme, port or status code") }
    }

    /// The new path with the original query. `path` is normalized, and starts with the prefix.
    package func target(_ original: String, path: Bytes, match: RouteMatch) -> String {
        guard let replacement else { return original }
        let end: String.Index = original.utf8.firstIndex(of: UInt8(ascii: "?")) ?? original.endIndex
        var new = Bytes(replacement.utf8)
        if replacesPrefix, case .prefix(let prefix) = match.path {
            let rest = Bytes(path.dropFirst(prefix.count))
            let raw = Bytes(original.utf8[..<end].dropFirst(prefix.count))
            if new.last == .slash { new.removeLast() }
            // The rest stays as it came, unless its dot segments would leave the new prefix.
            if original.utf8.starts(with: prefix), raw.first == .slash, normalizedPath(raw) == rest
            {
                new += raw
            } else {
                new +=
                    PercentCoding.encode(rest) { $0 == .slash || PercentCoding.isUnreserved($0) }
                    .utf8
            }
        }
        if new.first != .slash { new.insert(.slash, at: 0) }
        return String(decoding: new + original.utf8[end...], as: UTF8.self)
    }

    /// The URL of a redirect, for a request that came in at this origin.
    package func location(host: String, target: String, from origin: Origin) -> String {
        let scheme: String = self.scheme ?? (origin.isSecure ? "https" : "http")
        let usual: Int = scheme == "https" ? 443 : 80
        let port: Int = self.port ?? (self.scheme == nil ? origin.publicPort : usual)
        return "\(scheme)://\(hostname ?? host)\(port == usual ? "" : ":\(port)")\(target)"
    }
}

/// The filter of type CORS.
package struct CrossOriginFilter: Sendable {
    private let origins: [String]
    private let allowsCredentials: Bool
    private let methods: String
    private let headers: String
    private let exposed: String
    private let maxAge: Int

    init(_ json: JSON) throws(Fault) {
        func list(_ key: String) throws(Fault) -> String {
            let all: [String] = json.texts(key)
            return try HeaderChanges.checked(
                value: all.contains("*") ? "*" : all.joined(separator: ", "), of: key)
        }
        origins = json.texts("allowOrigins").map(Self.normalized)
        allowsCredentials = json["allowCredentials"] == true
        methods = try list("allowMethods")
        headers = try list("allowHeaders")
        exposed = try list("exposeHeaders")
        maxAge = json.number("maxAge") ?? 5
    }

    package static func isPreflight(_ request: HTTPClientRequest) -> Bool {
        request.method == "OPTIONS" && request.headers["origin"] != nil
            && request.headers["access-control-request-method"] != nil
    }

    /// A `*` is answered with what was asked for, because browsers ignore it with credentials.
    package func responseHeaders(for request: HTTPClientRequest) -> HTTPHeaders {
        var result: HTTPHeaders = ["vary": "Origin"]
        guard let origin = request.headers["origin"], allows(Self.normalized(origin)) else {
            return result
        }
        func add(_ name: String, _ value: String?) {
            if let value, !value.isEmpty { result.add("access-control-" + name, value) }
        }
        add("allow-origin", origin)
        add("allow-credentials", allowsCredentials ? "true" : nil)
        add("expose-headers", exposed == "*" && allowsCredentials ? nil : exposed)
        guard Self.isPreflight(request) else { return result }
        let asked: HTTPHeaders = request.headers
        add("allow-methods", methods == "*" ? asked["access-control-request-method"] : methods)
        add("allow-headers", headers == "*" ? asked["access-control-request-headers"] : headers)
        add("max-age", String(maxAge))
        return result
    }

    private func allows(_ origin: String) -> Bool {
        origins.contains { pattern in
            guard let star = pattern.firstIndex(of: "*") else { return pattern == origin }
            let (start, end) = (pattern[..<star], pattern[star...].dropFirst())
            guard origin.utf8.count > start.utf8.count + end.utf8.count else { return false }
            return origin.hasPrefix(start) && origin.hasSuffix(end)
        }
    }

    /// In lower case and without a default port.
    private static func normalized(_ origin: String) -> String {
        let text: String = origin.lowercased()
        let port: String = text.hasPrefix("https:") ? ":443" : ":80"
        return text.hasSuffix(port) ? String(text.dropLast(port.count)) : text
    }
}
