/// What one namespace may cost the ingress. See docs/reference/ingress.md.
package enum IngressLimits {
    /// Ingresses, rules, paths and TLS hosts together.
    package static let entries: Int = 20_000
    package static let secrets: Int = 1_000
    /// The sum of `PathPattern.size`.
    package static let patternSize: Int = 100_000
    /// Counted once for each Service port that is in use.
    package static let endpoints: Int = 100_000
    /// Regular expressions in routes of the Gateway API.
    package static let routePatterns: Int = 1_000
    /// Routes and matches of the Gateway API, counted for each hostname on each listener.
    package static let routePlacements: Int = 100_000
    /// The paths that are kept closed for guards that are not served.
    package static let closedPaths: Int = 1_000
    /// The `auth-url`s whose rules are remembered, for one namespace and for all.
    package static let pinsPerNamespace: Int = 32
    static let pins: Int = 512
    package static let listenerPorts: Int = 64
    package static let listeners: Int = 1_000

    package static let pathBytes: Int = 1_024
    package static let patternInstructions: Int = 2_000
    static let patternMemoryBytes: Int = 48 * 1024
    /// Lists of address ranges may be longer.
    package static let annotationBytes: Int = 4_096
    /// For one request: bytes compared, and a pattern's instructions times the path's length.
    package static let matchSteps: Int = 1 << 21
    static let warningsPerIngress: Int = 32
}

/// The part of a namespace's limits that Ingresses take.
struct IngressCost: Sendable {
    var entries: Int = 0
    var patternSize: Int = 0

    static func + (left: IngressCost, right: IngressCost) -> IngressCost {
        IngressCost(
            entries: left.entries + right.entries, patternSize: left.patternSize + right.patternSize
        )
    }

    /// The limit that this exceeds.
    var excess: String? {
        if entries > IngressLimits.entries {
            return "\(IngressLimits.entries) Ingresses, rules, paths and TLS hosts"
        }
        return patternSize > IngressLimits.patternSize
            ? "a total pattern size of \(IngressLimits.patternSize)" : nil
    }
}
