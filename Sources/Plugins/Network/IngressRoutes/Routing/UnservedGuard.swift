import Basics
import Documents
import NetworkBudget
import Objects
import Views

/// How narrow a rule is. The host counts before the path, as it does in routing.
struct Specificity: Sendable, Comparable {
    enum Host: Comparable { case any, wildcard, exact }

    static let defaultBackend: Specificity = Specificity(host: .any, pathLength: -1)

    let host: Host
    /// Without a final slash, so that it is 0 for the root.
    let pathLength: Int
    var isExact: Bool = false

    static func < (left: Specificity, right: Specificity) -> Bool {
        (left.host, left.pathLength, left.isExact ? 1 : 0) < (
            right.host, right.pathLength, right.isExact ? 1 : 0
        )
    }
}

extension Specificity {
    init(hostPattern: String, path: String, isExact: Bool) {
        self.isExact = isExact
        host = hostPattern.isEmpty ? .any : hostPattern.first == "*" ? .wildcard : .exact
        pathLength = path.utf8.count - (path.last == "/" ? 1 : 0)
    }
}

/// A path of an Ingress that restricts access and is not served. No broader rule may answer for it.
///
/// The Ingress may be over the limits, so no pattern is compiled. A pattern covers all paths that
/// start as it does.
struct UnservedGuard: Sendable {
    private enum Match { case exact, segments, text }

    private static let startBytesMax: Int = 256

    let host: String
    let specificity: Specificity
    /// In lower case, because another Ingress can make the host's paths ignore case.
    private let start: Bytes
    private let match: Match

    static func all(of object: Object, policy: RoutePolicy) -> [UnservedGuard] {
        let spec: NetworkingV1.IngressSpec = NetworkingV1.Ingress(object.json).spec
        var all: [UnservedGuard] = []
        for rule in spec.rules {
            for path in rule.http.paths {
                all.append(UnservedGuard(host: rule.host, path: path.path, path.pathType, policy))
            }
            if spec.defaultBackend.exists { all.append(UnservedGuard(defaultFor: rule.host)) }
        }
        return spec.rules.isEmpty ? [UnservedGuard(defaultFor: "")] : all
    }

    /// Without its Ingress, the path may be of any type.
    init(_ place: MissingGuard.Place) {
        host = place.host
        specificity = Specificity(hostPattern: host, path: place.path, isExact: false)
        let text: String =
            PathPattern.needsCompiling(place.path)
            ? literalPrefix(ofPattern: place.path) : place.path
        let whole: Bytes = normalizedPath(Bytes(text.utf8)) ?? Bytes(text.utf8)
        (start, match) = (whole.dropLast(whole.last == .slash ? 1 : 0).map(\.lowered), .text)
    }

    /// It gives way to every rule with a path, and to no other default backend.
    private init(defaultFor host: String) {
        self.host = host
        specificity = Specificity(host: .any, pathLength: 0)
        (start, match) = ([], .text)
    }

    private init(host: String, path: String, _ type: String?, _ policy: RoutePolicy) {
        self.host = host
        specificity = Specificity(hostPattern: host, path: path, isExact: type == "Exact")
        var whole: Bytes = normalizedPath(Bytes(path.utf8)) ?? Bytes(path.utf8)
        var match: Match = .text
        if PathPattern.needsCompiling(path) {
            whole = Bytes(literalPrefix(ofPattern: path).utf8)
        } else if policy.asksForPatterns(path: path) {
            match = .text
        } else if whole.last == .slash {
            // In nginx, a rule for a directory also gets its name without the slash.
            (whole, match) = (Bytes(whole.dropLast()), type == "Exact" ? .exact : .segments)
        } else if type == "Exact" {
            match = .exact
        } else if type == "Prefix", !policy.closesTextPrefixes {
            match = .segments
        }
        start = whole.prefix(Self.startBytesMax).map(\.lowered)
        self.match = whole.count > Self.startBytesMax ? .text : match
    }

    /// Takes the work from `steps`.
    func covers(_ path: Bytes, steps: inout Int) -> Bool {
        steps -= 1 + min(start.count, path.count)
        guard path.starts(with: start, by: { $0.lowered == $1 }) else { return false }
        return match == .text || path.count == start.count
            || path[start.count] == .slash && (match == .segments || path.count == start.count + 1)
    }
}
