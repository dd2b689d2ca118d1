package import struct HTTP.HTTPHeaders

/// The response headers that let pages of other origins use a route.
package struct CORSPolicy: Sendable {
    private let origins: [String]
    private var fields: HTTPHeaders = [:]

    init?(_ reader: inout AnnotationReader) {
        guard reader.flag("enable-cors") == true else { return nil }
        // An invalid list allows no origin.
        let fallback: [String] = reader.has("cors-allow-origin") ? [] : ["*"]
        origins = reader.text("cors-allow-origin")?.lowercased().listItems ?? fallback
        let defaults: KeyValuePairs<String, String?> = [
            "allow-methods": "GET, PUT, POST, DELETE, PATCH, OPTIONS", "expose-headers": nil,
            "allow-headers": "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,"
                + "Cache-Control,Content-Type,Range,Authorization",
        ]
        for (name, standard) in defaults {
            guard let value = reader.text("cors-" + name) ?? standard else { continue }
            fields.add("access-control-" + name, value)
        }
        fields.add("access-control-max-age", String(reader.number("cors-max-age") ?? 1_728_000))
        if !reader.has("cors-allow-credentials") || reader.flag("cors-allow-credentials") == true {
            fields.add("access-control-allow-credentials", "true")
        }
    }

    package func headers(origin: String?) -> HTTPHeaders {
        var headers: HTTPHeaders = fields
        if origins.contains("*") {
            headers.add("access-control-allow-origin", "*")
        } else if let origin, origins.contains(where: { Self.matches(origin.lowercased(), $0) }) {
            headers.add("access-control-allow-origin", origin)
            headers.add("vary", "Origin")
        } else {
            headers = ["vary": "Origin"]
        }
        return headers
    }

    /// A `*` stands for one label.
    private static func matches(_ origin: String, _ pattern: String) -> Bool {
        let parts: [Substring] = pattern.split(separator: "*")
        guard parts.count == 2, parts[1].first == "." else { return origin == pattern }
        return origin.hasPrefix(parts[0])
            && origin.dropFirst(parts[0].count).drop { $0 != "." } == parts[1]
    }
}
