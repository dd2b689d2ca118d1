import Basics
import Objects

/// What a request asks for, read from its method, path and query.
struct RequestInfo: Sendable {
    enum Target: Sendable {
        /// `/healthz`, `/version`, discovery and whatever else names no resource.
        case path
        case resource
    }

    var target: Target
    /// `get`, `list`, `watch`, `create`, …; of a plain path the method in lower case.
    var verb: String
    /// Without a trailing slash; `/` itself stays.
    var path: String
    var group = ""
    var version = ""
    var namespace = ""
    var resource = ""
    var name = ""
    var subresource = ""
    /// The path has the deprecated form `/api/v1/watch/…`.
    private(set) var hasWatchPrefix: Bool = false
    /// The path has `namespaces//`, with which some clients ask for all namespaces.
    private(set) var hasEmptyNamespace: Bool = false

    init(method: String, path: String, query: QueryParameters) {
        var trimmed = path
        while trimmed.utf8.count > 1, trimmed.hasSuffix("/") { trimmed.removeLast() }
        self.path = trimmed
        target = .path
        verb = method.lowercased()
        var parts = trimmed.fields(separator: "/").map { PercentCoding.decode($0) }[...]
        switch parts.first {
        case "api"? where parts.count >= 3:
            version = parts[1]
            parts = parts.dropFirst(2)
        case "apis"? where parts.count >= 4:
            group = parts[1]
            version = parts[2]
            parts = parts.dropFirst(3)
        default:
            return
        }
        target = .resource
        if parts.first == "watch", parts.count > 1, method == "GET" || method == "HEAD" {
            hasWatchPrefix = true
            parts = parts.dropFirst()
        }
        if parts.first == "namespaces", parts.count > 1,
            Self.hasEmptyPart(trimmed, after: parts.startIndex)
        {
            hasEmptyNamespace = true
            parts = parts.dropFirst()
        }
        readResource(Array(parts))
        if hasWatchPrefix { verb = "watch" } else { readVerb(method, query) }
    }

    /// `index` counts from 0, and only the parts that are not empty.
    private static func hasEmptyPart(_ path: String, after index: Int) -> Bool {
        let text: Span<UInt8> = path.utf8.span
        let slash = UInt8(ascii: "/")
        var (ended, position): (Int, Int) = (0, 1)
        while position + 1 < text.count {
            if text[position] == slash, text[position - 1] != slash {
                if ended == index { return text[position + 1] == slash }
                ended += 1
            }
            position += 1
        }
        return false
    }

    private mutating func readResource(_ parts: [String]) {
        var parts = parts
        if parts[0] == "namespaces", parts.count > 1, !hasEmptyNamespace {
            namespace = parts[1]
            let own = ["status", "finalize"]
            if parts.count > 2, !own.contains(parts[2]) { parts.removeFirst(2) }
        }
        resource = parts[0]
        name = parts.count > 1 ? parts[1] : ""
        subresource = parts.count > 2 ? parts[2...].joined(separator: "/") : ""
    }

    private mutating func readVerb(_ method: String, _ query: QueryParameters) {
        switch method {
        case "GET", "HEAD":
            verb = !name.isEmpty ? "get" : query.flag("watch") ? "watch" : "list"
        case "POST": verb = "create"
        case "PUT": verb = "update"
        case "PATCH": verb = "patch"
        case "DELETE": verb = name.isEmpty ? "deletecollection" : "delete"
        default: break
        }
    }
}
