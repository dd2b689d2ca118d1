import Basics
import Documents
import RE2

import struct HTTP.HTTPClientRequest
import struct HTTP.HTTPHeaders

/// A request while it is being routed. Its fields are parsed only if a rule asks for them.
struct RoutedRequest {
    let head: RequestHead
    /// The work that is left. Results mean nothing once it is negative.
    var steps: Int = IngressLimits.matchSteps
    private var parsed: HTTPClientRequest?
    private var parameters: [String: String]?

    init(_ head: RequestHead) { self.head = head }

    mutating func fields() -> HTTPClientRequest {
        let known: HTTPClientRequest = parsed ?? head.http2Request
        parsed = known
        return known
    }

    /// The values of a repeated field are joined by commas.
    mutating func header(_ name: String) -> String? {
        let headers: HTTPHeaders = fields().headers
        steps -= headers.fields.count
        let values: [String] = headers.all(name)
        return values.isEmpty ? nil : values.joined(separator: ",")
    }

    /// The first value, decoded.
    mutating func parameter(_ name: String) -> String? {
        if let parameters { return parameters[name] }
        var all: [String: String] = [:]
        let query: Substring = fields().target.drop { $0 != "?" }.dropFirst()
        for pair in query.split(separator: "&").reversed() {
            let key: Substring = pair.prefix { $0 != "=" }
            all[PercentCoding.decode(key, plusIsSpace: true)] = PercentCoding.decode(
                pair[key.endIndex...].dropFirst(), plusIsSpace: true)
        }
        parameters = all
        return all[name]
    }
}

/// A whole text, given exactly or as an RE2 pattern.
enum TextMatch: Sendable {
    case exact(String)
    case pattern(RegularExpression)
    /// Stands in for a pattern that is not compiled. It is in lower case, and case is ignored.
    case start(String)

    init(_ text: String, type: String) throws(Fault) {
        guard type != "Exact" else {
            self = .exact(text)
            return
        }
        guard type == "RegularExpression" else { throw .unsupported("unknown match type \(type)") }
        // Three bytes name a table of several kilobytes.
        guard !text.contains("\\p"), !text.contains("\\P") else {
            throw .unsupported("the pattern \(text) uses a Unicode class")
        }
        guard !PathPattern.repeatsTooMuch(text) else {
            throw .unsupported("the pattern \(text) is too large")
        }
        let compiled: RegularExpression
        do {
            // By itself first: `a)|(b` is valid only inside the group, which it would leave.
            _ = try RegularExpression(text, memoryBytes: IngressLimits.patternMemoryBytes)
            // A dot matches a line feed too, which an escape can put into a path or a parameter.
            compiled = try RegularExpression(
                "^(?s:\(text))$", memoryBytes: IngressLimits.patternMemoryBytes)
        } catch {
            throw .unsupported("the pattern \(text) is not valid RE2: \(error)")
        }
        guard compiled.instructions <= IngressLimits.patternInstructions else {
            throw .unsupported("the pattern \(text) is too large")
        }
        self = .pattern(compiled)
    }

    func matches(_ text: String?, steps: inout Int) -> Bool {
        guard let text else { return false }
        switch self {
        case .exact(let wanted):
            steps -= min(text.utf8.count, wanted.utf8.count)
            return wanted.hasSameBytes(as: text)
        case .start(let start):
            steps -= min(text.utf8.count, start.utf8.count)
            return text.utf8.starts(with: start.utf8) { $0.lowered == $1 }
        case .pattern(let expression):
            steps -= expression.instructions * text.utf8.count
            return steps >= 0 && expression.matches(text)
        }
    }
}

/// One item of a rule's `matches`.
package struct RouteMatch: Sendable {
    enum Path: Sendable {
        case exact(Bytes)
        case pattern(TextMatch)
        /// Without a trailing slash, so that the root is empty.
        case prefix(Bytes)
    }

    private(set) var path: Path = .prefix([])
    /// Among matches for the same path, the greater one wins.
    private(set) var rank: [Int] = []
    private var method: String?
    private var headers: [(name: String, value: TextMatch)] = []
    private var parameters: [(name: String, value: TextMatch)] = []
    private var call: (service: TextMatch?, method: TextMatch?)?
    private var isPathOnly: Bool = false

    /// Matches everything.
    init() { isPathOnly = true }

    init(http json: JSON) throws(Fault) {
        let text: String = json["path"]?.text("value", or: "/") ?? "/"
        let type: String = json["path"]?.text("type", or: "PathPrefix") ?? "PathPrefix"
        if type == "Exact" || type == "PathPrefix" {
            guard text.hasPrefix("/"), text.utf8.count <= IngressLimits.pathBytes,
                let whole = normalizedPath(Bytes(text.utf8))
            else { throw .unsupported("invalid path \(text)") }
            path =
                type == "Exact"
                ? .exact(whole) : .prefix(whole.dropLast(whole.last == .slash ? 1 : 0))
        } else {
            path = .pattern(try TextMatch(text, type: type))
        }
        method = json["method"]?.stringValue
        headers = try Self.named(json.items("headers")) { $0.lowercased() }
        parameters = try Self.named(json.items("queryParams")) { $0 }
        isPathOnly = method == nil && headers.isEmpty && parameters.isEmpty
        let length: Int = type == "RegularExpression" ? text.utf8.count : 0
        rank = [length, 0, method == nil ? 0 : 1, headers.count, parameters.count]
    }

    init(grpc json: JSON) throws(Fault) {
        let given: JSON = json["method"] ?? [:]
        let (service, name) = (given.text("service"), given.text("method"))
        let type: String = given.text("type", or: "Exact")
        call = (
            service.isEmpty ? nil : try TextMatch(service, type: type),
            name.isEmpty ? nil : try TextMatch(name, type: type)
        )
        if type == "Exact", !service.isEmpty {
            path =
                name.isEmpty
                ? .prefix(Bytes("/\(service)".utf8)) : .exact(Bytes("/\(service)/\(name)".utf8))
        }
        headers = try Self.named(json.items("headers")) { $0.lowercased() }
        // Beside an HTTPRoute that asks for no more, gRPC requests are meant for this one.
        rank = [service.utf8.count, name.utf8.count, 1, headers.count, 0]
    }

    /// Matches all requests that an item might match, even if it is invalid. It compiles nothing.
    init(around json: JSON) {
        isPathOnly = true
        let text: String = json["path"]?.text("value", or: "/") ?? "/"
        let isPattern: Bool = json["path"]?.text("type") == "RegularExpression"
        if let call = json["method"], call.objectValue != nil {
            let plain: JSON = call.text("type", or: "Exact") == "Exact" ? ["method": call] : [:]
            self = (try? RouteMatch(grpc: plain)) ?? self
        } else if !isPattern, let plain = try? RouteMatch(http: ["path": json["path"] ?? [:]]) {
            path = plain.path
        } else {
            let start: String = literalPrefix(ofPattern: String(text.trimmingPrefix("^")))
            path = .pattern(.start(String(start.prefix(IngressLimits.pathBytes))))
        }
        if call == nil { rank = [isPattern ? text.utf8.count : 0, 0, 0, 0, 0] }
        rank[2...] = [
            json["method"] == nil ? 0 : 1, json.items("headers").count,
            json.items("queryParams").count,
        ]
    }

    /// That of the path or pattern as it was written.
    var pathLength: Int {
        switch path {
        case .exact(let bytes), .prefix(let bytes): bytes.count
        case .pattern: rank.first ?? 0
        }
    }

    /// Whether a request for this normalized path can match.
    func covers(_ other: Bytes) -> Bool {
        switch path {
        case .exact(let whole): return other == whole
        case .prefix(let prefix): return (other + [.slash]).starts(with: prefix + [.slash])
        case .pattern(let pattern):
            var steps: Int = IngressLimits.matchSteps
            return pattern.matches(String(decoding: other, as: UTF8.self), steps: &steps)
                || steps < 0
        }
    }

    /// Only the first item with a name counts.
    private static func named(_ items: [JSON], _ fold: (String) -> String) throws(Fault)
        -> [(name: String, value: TextMatch)]
    {
        var seen: Set<String> = []
        var all: [(name: String, value: TextMatch)] = []
        for item in items where seen.insert(fold(item.text("name"))).inserted {
            let value = try TextMatch(item.text("value"), type: item.text("type", or: "Exact"))
            all.append((fold(item.text("name")), value))
        }
        return all
    }

    /// Checks everything but an exact path or a prefix, which `RuleTable` looks up.
    func matches(_ request: inout RoutedRequest) -> Bool {
        request.steps -= 1
        if case .pattern(let pattern) = path {
            let text = String(decoding: request.head.path, as: UTF8.self)
            guard pattern.matches(text, steps: &request.steps) else { return false }
        }
        if isPathOnly { return true }
        if let method, request.fields().method != method { return false }
        for (name, wanted) in headers {
            let value: String? = request.header(name)
            guard wanted.matches(value, steps: &request.steps) else { return false }
        }
        for (name, wanted) in parameters {
            let value: String? = request.parameter(name)
            guard wanted.matches(value, steps: &request.steps) else { return false }
        }
        guard let call else { return true }
        guard request.header("content-type")?.hasPrefix("application/grpc") == true else {
            return false
        }
        request.steps -= request.head.path.count
        let parts: [String] = request.head.path.split(separator: .slash, maxSplits: 1).map {
            String(decoding: $0, as: UTF8.self)
        }
        return parts.count == 2 && call.service?.matches(parts[0], steps: &request.steps) != false
            && call.method?.matches(parts[1], steps: &request.steps) != false
    }
}
