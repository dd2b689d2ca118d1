import Basics
import Documents
import GatewayKinds
import NetworkBudget
import Objects

/// The rules of one version of a route of any kind, whatever the other objects are.
package struct CompiledRoute: Sendable {
    package struct Target: Sendable {
        package var backend: BackendReference
        let weight: Int
        package var filters: RouteFilters?
    }

    package struct Rule: Sendable {
        var matches: [RouteMatch] = []
        package var filters: RouteFilters?
        /// Without any, requests get 500.
        package var targets: [Target] = []
        /// In milliseconds; 0 for none.
        package var requestTimeout: Int64?
        package var backendTimeout: Int64?
        package var retry: Retry?
    }

    /// When a request is sent again: after a lost connection, a backend's timeout or one of these
    /// status codes.
    package struct Retry: Sendable {
        package let codes: Set<Int>
        /// Beside the first.
        package let attempts: Int
        package let backoffMilliseconds: Int64
    }

    private static let weights: ClosedRange<Int> = 0...1_000_000
    private static let retryAttempts: ClosedRange<Int> = 0...32

    private(set) var rules: [Rule] = []
    /// Of the first rule that is invalid.
    private(set) var invalid: Fault?
    /// A filter of an unknown kind.
    private(set) var unresolved: Fault?
    private(set) var hasValidRule: Bool = false

    /// A rule with an invalid filter keeps its requests, so that they do not pass unfiltered.
    init(_ object: Object) {
        let items: [JSON] = object.spec.items("rules")
        for (index, json) in (items.isEmpty ? [[:]] : items).enumerated() {
            var rule = Rule()
            do {
                rule.matches = try Self.matches(json.items("matches"), object.kind)
                rule = try Self.completed(rule, json, of: object)
                hasValidRule = true
            } catch {
                let place: String = "spec.rules[\(index)]: \(error.message)"
                if error.reason == "InvalidKind" {
                    unresolved = unresolved ?? Fault(error.reason, place)
                    hasValidRule = true
                } else {
                    invalid = invalid ?? Fault(error.reason, place)
                }
            }
            rules.append(rule)
        }
    }

    private static func matches(_ items: [JSON], _ kind: ResourceKind) throws(Fault) -> [RouteMatch]
    {
        guard kind == GatewayAPI.httpRoute || kind == GatewayAPI.grpcRoute else {
            return [RouteMatch()]
        }
        var all: [RouteMatch] = []
        for item in items.isEmpty ? [[:]] : items {
            all.append(
                kind == GatewayAPI.grpcRoute
                    ? try RouteMatch(grpc: item) : try RouteMatch(http: item))
        }
        return all
    }

    private static func completed(_ begun: Rule, _ json: JSON, of route: Object) throws(Fault)
        -> Rule
    {
        var rule: Rule = begun
        let namespace: String = route.namespace
        var known: Set<String> = ["name", "matches", "filters", "backendRefs", "timeouts"]
        if route.kind == GatewayAPI.httpRoute { known.insert("retry") }
        if let other = json.objectValue?.keys.first(where: { !known.contains($0) }) {
            throw .unsupported("\(other) is not supported")
        }
        rule.filters = try RouteFilters(json.items("filters"), namespace: namespace)
        for item in json.items("backendRefs") {
            let weight: Int = item.number("weight") ?? 1
            guard weights.contains(weight) else { throw .unsupported("invalid weight \(weight)") }
            rule.targets.append(
                Target(
                    backend: BackendReference(item, namespace: namespace), weight: weight,
                    filters: try RouteFilters(item.items("filters"), namespace: namespace)))
        }
        let needsPrefix: Bool = ([rule.filters] + rule.targets.map(\.filters)).contains {
            ($0?.redirect ?? $0?.rewrite)?.replacesPrefix == true
        }
        for match in rule.matches where needsPrefix {
            guard case .prefix = match.path else {
                throw .unsupported("ReplacePrefixMatch needs matches of type PathPrefix")
            }
        }
        rule.requestTimeout = try milliseconds(json.path("timeouts", "request"))
        rule.backendTimeout = try milliseconds(json.path("timeouts", "backendRequest"))
        if let given = json["retry"] { rule.retry = try retry(given) }
        return rule
    }

    private static func retry(_ json: JSON) throws(Fault) -> Retry {
        let codes: [Int] = json.items("codes").map { Int(clamping: $0.intValue ?? 0) }
        guard codes.allSatisfy((400...599).contains) else {
            throw .unsupported("retry.codes must be from 400 to 599")
        }
        let attempts: Int = json.number("attempts") ?? 1
        guard retryAttempts.contains(attempts) else {
            throw .unsupported("retry.attempts must be from 0 to \(retryAttempts.upperBound)")
        }
        return Retry(
            codes: Set(codes), attempts: attempts,
            backoffMilliseconds: try milliseconds(json["backoff"]) ?? 25)
    }

    /// Up to four parts such as `1m30s`, each of up to five digits.
    private static func milliseconds(_ json: JSON?) throws(Fault) -> Int64? {
        guard let text = json?.stringValue else { return nil }
        let numbers: [Substring] = text.split { "hms".contains($0) }
        guard numbers.count <= 4,
            numbers.allSatisfy({ $0.count <= 5 && $0.allSatisfy(\.isNumber) }),
            text != "0", let timeout = Duration(parsing: text)
        else { throw .unsupported("invalid duration \(json ?? "")") }
        return timeout.wholeMilliseconds
    }
}

/// The part of a namespace's limits that routes take. It is known without compiling them.
struct RouteCost: Sendable, Equatable {
    var entries: Int = 0
    var patterns: Int = 0
    /// The route and its matches, counted for each hostname on each listener.
    var placements: Int = 0
    /// The memory of one route. The budget keeps the sums.
    var bytes: Int = 0

    init() {}

    init(_ spec: JSON) {
        var count: Int = 1
        for rule in spec.items("rules") {
            count += max(1, rule.items("matches").count)
            for match in rule.items("matches") {
                let parts: [JSON?] =
                    [match["path"], match["method"], match["method"]] + match.items("headers")
                    + match.items("queryParams")
                patterns += parts.count { $0?["type"] == "RegularExpression" }
            }
        }
        entries = count * max(1, spec.items("hostnames").count)
        placements = count
        bytes = 2 * CompiledSize.entry + spec.compiledBytes + CompiledSize.pattern * patterns
    }

    mutating func add(_ other: RouteCost, times: Int = 1) {
        entries += other.entries * times
        patterns += other.patterns * times
        placements += other.placements * times
    }

    var isWithinLimits: Bool {
        entries <= IngressLimits.entries && patterns <= IngressLimits.routePatterns
            && placements <= IngressLimits.routePlacements
    }
}
