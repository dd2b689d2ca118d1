package import Basics

/// The pattern `*.suffix` that matches a host.
func wildcard(covering host: String) -> String? {
    guard let dot = host.utf8.firstIndex(of: UInt8(ascii: ".")), dot != host.startIndex else {
        return nil
    }
    return "*" + host[dot...]
}

/// Values by host pattern: a name, `*.suffix` for one more label, or the empty string for all.
struct HostTable<Value: Sendable>: Sendable {
    var values: [String: Value] = [:]

    /// Whether a pattern other than the one for all matches.
    func names(_ host: String) -> Bool {
        !values.isEmpty && !host.isEmpty
            && (values[host] != nil || wildcard(covering: host).flatMap { values[$0] } != nil)
    }

    /// The first result for the patterns that match `host`, most specific first.
    func first<Found>(matching host: String, _ find: (Value) -> Found?) -> Found? {
        values[host].flatMap(find) ?? wildcard(covering: host).flatMap { values[$0] }.flatMap(find)
            ?? values[""].flatMap(find)
    }
}

/// Chooses the backend for a host and path. Pure.
package struct Router: Sendable {
    /// For redirects.
    var tlsPort: Int?
    var hosts: HostTable<HostRoutes> = HostTable()
    var lastResort: Backend?
    /// Of all backends, by namespace.
    var endpoints: [String: Set<Endpoint>] = [:]

    /// The backend for a lower-case host without port and a normalized path.
    package func route(host: String, path: Bytes) throws(Refusal) -> Backend? {
        var steps: Int = IngressLimits.matchSteps
        let found: Backend? = hosts.first(matching: host) { $0.backend(for: path, steps: &steps) }
        guard steps >= 0 else { throw Refusal(414, "the path is too long for this host's rules") }
        return found ?? hosts.first(matching: host) { $0.defaultBackend } ?? lastResort
    }

    func names(_ host: String) -> Bool { hosts.names(host) }

    func routes(to endpoint: Endpoint) -> Bool {
        endpoints.values.contains { $0.contains(endpoint) }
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
