import Basics
import Documents
import Kinds
import Objects
import Views

/// A path of an Ingress or HTTPRoute that could be an authentication server's own rule. Pure.
struct PinnableRule: Sendable, Equatable {
    private enum Match { case exact, segments, pattern }

    private static let depthMax: Int = 8

    /// See `AuthenticationPin.backend`.
    let backend: String?
    private let text: String
    private let match: Match

    /// By host. The empty host stands for the hostnames of an HTTPRoute's listeners.
    static func all(of object: Object) -> [String: [PinnableRule]] {
        (object.kind == .ingress ? all(ofIngress: object) : all(ofRoute: object))
            .filter { !$0.value.isEmpty }
    }

    /// An Ingress counts even if it is not served, because its class may be wrong from the start.
    private static func all(ofIngress object: Object) -> [String: [PinnableRule]] {
        let ingress = CompiledIngress(object)
        guard ingress.canary == nil else { return [:] }
        let isPlain: Bool = ingress.policy?.altersQuestions != true
        var all: [String: [PinnableRule]] = [:]
        for rule in NetworkingV1.Ingress(object.json).spec.rules where !rule.host.isEmpty {
            for path in rule.http.paths where isNarrow(path.path) {
                let target = CompiledIngress.Target(path.backend)
                let name: String = "\(object.namespace)/\(target.service):\(target.port)"
                var match: Match = path.pathType == "Exact" ? .exact : .segments
                if PathPattern.needsCompiling(path.path)
                    || ingress.policy?.asksForPatterns(path: path.path) == true
                {
                    match = .pattern
                }
                all[rule.host, default: []].append(
                    PinnableRule(backend: isPlain ? name : nil, text: path.path, match: match))
            }
        }
        return all
    }

    /// A route counts once it is accepted, so a namespace that no listener allows pins nothing.
    private static func all(ofRoute object: Object) -> [String: [PinnableRule]] {
        let conditions: [JSON] = object.status.items("parents").flatMap { $0.items("conditions") }
        guard conditions.contains(where: { $0["type"] == "Accepted" && $0["status"] == "True" })
        else { return [:] }
        let kinds: [String: Match] = ["Exact": .exact, "RegularExpression": .pattern]
        var rules: [PinnableRule] = []
        for item in object.spec.items("rules").flatMap({ $0.items("matches") }) {
            guard let path = item["path"], isNarrow(path.text("value")),
                item.items("headers").isEmpty, item.items("queryParams").isEmpty,
                item.text("method", or: "GET") == "GET"
            else { continue }
            let match: Match = kinds[path.text("type")] ?? .segments
            let text: String = path.text("value") + (match == .pattern ? "$" : "")
            rules.append(PinnableRule(backend: nil, text: text, match: match))
        }
        let hosts: [String] = object.spec.texts("hostnames")
        return (hosts.isEmpty ? [""] : hosts).reduce(into: [:]) { $0[$1] = rules }
    }

    private static func isNarrow(_ path: String) -> Bool {
        (2...IngressLimits.pathBytes).contains(path.utf8.count)
    }

    /// How many of the path's segments the rule names; 0 if it matches all paths, or not this
    /// one. Takes the work from `steps`. The result means nothing once they are negative.
    func depth(for target: AuthenticationPin.Target, steps: inout Int) -> Int {
        steps -= 32 + text.utf8.count
        let segments: [ArraySlice<UInt8>] = target.path.split(separator: .slash)
        guard match == .pattern else {
            let whole: Bytes = normalizedPath(Bytes(text.utf8)) ?? []
            let own: [ArraySlice<UInt8>] = whole.split(separator: .slash)
            let matches: Bool = match == .exact ? whole == target.path : segments.starts(with: own)
            return matches ? min(own.count, Self.depthMax) : 0
        }
        guard target.path.map(\.lowered).starts(with: literalPrefix(ofPattern: text).utf8) else {
            return 0
        }
        let pattern = PathPattern(text)
        steps -= 64 * pattern.size
        guard pattern.matches(target.path, isBroad: false, steps: &steps) else { return 0 }
        var depth: Int = 0
        while depth < min(segments.count, Self.depthMax),
            !pattern.matches(target.strayPath(below: depth), isBroad: false, steps: &steps)
        {
            depth += 1
        }
        return depth
    }
}
