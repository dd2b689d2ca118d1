package import Basics
import RE2

/// An address of a backend, from an EndpointSlice.
package struct Endpoint: Sendable, Hashable, CustomStringConvertible {
    package let address: IPAddress
    package let port: UInt16
    /// The ALPN name, if the endpoint expects TLS.
    var tlsProtocol: String?

    package init(address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    package var description: String {
        address.isIPv6 ? "[\(address)]:\(port)" : "\(address):\(port)"
    }
}

/// The Service port behind one route. It has no endpoints if the Service or port is missing.
package struct Backend: Sendable {
    package let name: String
    package var endpoints: [Endpoint] = []
    package var speaksHTTP2 = false
    /// Its path is a pattern that cannot be evaluated.
    package var isClosed = false
    var policy: RoutePolicy?
    var rewritePattern: RegularExpression?
    var cookiePath = "/"
    var endpointsByToken: [String: Endpoint] = [:]
    var canary: (rule: Canary, backend: Int)?

    func endpoint(_ tokens: [String]) -> Endpoint? {
        tokens.compactMap { endpointsByToken[$0] }.first
    }
}

/// Values by host pattern: a name, `*.suffix` for one more label, or the empty string for all.
struct HostTable<Value: Sendable>: Sendable {
    var values: [String: Value] = [:]

    /// The first result for the patterns that match `host`, most specific first.
    func first<Found>(matching host: String, _ find: (Value) -> Found?) -> Found? {
        if let found = values[host].flatMap(find) { return found }
        if let dot = host.utf8.firstIndex(of: UInt8(ascii: ".")), dot != host.startIndex,
            let found = values["*" + host[dot...]].flatMap(find)
        {
            return found
        }
        return values[""].flatMap(find)
    }
}

/// Chooses the backend for a host and path. Pure.
package struct Router: Sendable {
    struct Rule {
        /// A prefix has no trailing slash, so the root is empty.
        let path: Bytes
        let isExact: Bool
        let backend: Int
        var pattern: RegularExpression?
        /// Stands in for an invalid pattern. Lower case.
        var closedPrefix: Bytes?

        init(path: String, isExact: Bool, backend: Int) {
            var path = normalizedPath(Bytes(path.utf8)) ?? Bytes(path.utf8)
            if !isExact, path.last == .slash { path.removeLast() }
            self.path = path
            self.isExact = isExact
            self.backend = backend
        }

        func matches(_ request: Bytes) -> Bool {
            if let pattern { return pattern.matches(String(decoding: request, as: UTF8.self)) }
            if let closedPrefix {
                let text = String(decoding: request, as: UTF8.self).lowercased()
                return text.utf8.starts(with: closedPrefix)
            }
            guard request.starts(with: path) else { return false }
            return request.count == path.count || !isExact && request[path.count] == .slash
        }

        var precedence: Int { 2 * path.count + (isExact ? 1 : 0) }
    }

    package internal(set) var backends: [Backend] = []
    /// For redirects.
    var tlsPort: Int?
    private var rules = HostTable<[Rule]>()
    private var defaults = HostTable<Int>()

    /// The index in `backends` for a lower-case host without port and a normalized path.
    package func route(host: String, path: Bytes) -> Int? {
        let rule = rules.first(matching: host) { rules in rules.first { $0.matches(path) } }
        return rule?.backend ?? defaults.first(matching: host) { $0 }
    }

    /// Returns false if an earlier rule sends the same requests to another backend.
    mutating func add(_ rule: Rule, host: String) -> Bool {
        var list = rules.values.removeValue(forKey: host) ?? []
        defer { rules.values[host] = list }
        if let same = list.first(where: { $0.isExact == rule.isExact && $0.path == rule.path }) {
            return areAlike(same.backend, rule.backend)
        }
        list.insert(rule, at: list.firstIndex { $0.precedence < rule.precedence } ?? list.count)
        return true
    }

    /// The backend of the rule for this very host and path; without a path, the default backend.
    func backend(host: String, path: String?, isExact: Bool) -> Int? {
        guard let path else { return defaults.values[host] }
        let wanted = Rule(path: path, isExact: isExact, backend: 0)
        return rules.values[host]?.first { $0.isExact == isExact && $0.path == wanted.path }?
            .backend
    }

    private func areAlike(_ one: Int, _ other: Int) -> Bool {
        backends[one].name == backends[other].name
            && backends[one].policy === backends[other].policy
    }

    /// Returns false if the host already has another default backend.
    mutating func addDefault(_ backend: Int, host: String) -> Bool {
        if let earlier = defaults.values[host] { return areAlike(earlier, backend) }
        defaults.values[host] = backend
        return true
    }
}

/// Decodes percent escapes, merges slashes and resolves dot segments, so that a path is routed
/// as a backend will understand it. Nil for a bad escape, NUL, or a path above the root.
package func normalizedPath(_ path: Bytes) -> Bytes? {
    let (percent, dot) = (UInt8(ascii: "%"), UInt8(ascii: "."))
    var previous: UInt8 = 0
    let isNormal = path.allSatisfy { byte in
        defer { previous = byte }
        if previous == .slash, byte == .slash || byte == dot { return false }
        return byte != percent
    }
    if isNormal { return path }
    guard let decoded = PercentCoding.decodeStrictly(path), !decoded.contains(0) else { return nil }
    var segments: [ArraySlice<UInt8>] = []
    var isDirectory = true
    for segment in decoded.split(separator: .slash, omittingEmptySubsequences: false) {
        isDirectory = segment.count <= 2 && segment.allSatisfy { $0 == dot }
        if !isDirectory {
            segments.append(segment)
        } else if segment.count == 2, segments.popLast() == nil {
            return nil
        }
    }
    if isDirectory { segments.append([]) }
    var result: Bytes = [.slash]
    result.append(contentsOf: segments.joined(separator: [.slash]))
    return result
}
